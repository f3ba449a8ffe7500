/** The stack trace that a failure sends to the broker, for its web page. */
import { isError, shortened } from './errors.ts';

/** Errors of a chain of causes whose stacks are sent, at most. */
const ERRORS_MAX = 6;

/** Returns the stack of what was thrown, and those of its causes; undefined if none has one. */
export function stackTraceOf(thrown: unknown, redact = (stack: string): string => stack): string | undefined {
  const errors = new Set<Error>();
  for (let error = thrown; isError(error) && !errors.has(error) && errors.size < ERRORS_MAX; error = error.cause) errors.add(error);
  const stacks = [...errors].map(({ stack }) => stack).filter((stack) => typeof stack === 'string' && stack !== '');
  return stacks.length === 0 ? undefined : shortened(stacks.map((stack = '') => withShortMessage(redact(stack))).join('\nCaused by: '));
}

/** The most characters kept before a stack's first frame. The failure already has the full message, and the frames must fit the limit. */
const HEAD_LENGTH_MAX = 500;

function withShortMessage(stack: string): string {
  const frames = stack.indexOf('\n    at ');
  return frames > HEAD_LENGTH_MAX ? `${stack.slice(0, HEAD_LENGTH_MAX)}...${stack.slice(frames)}` : stack;
}
