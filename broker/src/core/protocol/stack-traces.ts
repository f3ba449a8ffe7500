/** Stack traces of failed jobs. They only explain, so they are cut or dropped rather than cost a worker its outcome. */
import type { AnyCommand } from './record.ts';

/** Longest stack trace that is kept, in characters. */
const STACK_TRACE_MAX = 10_000;

/** Returns as much of a stack trace as is kept. */
export function keptStackTrace(text: string): string {
  return text.length > STACK_TRACE_MAX ? `${text.slice(0, STACK_TRACE_MAX)}...` : text;
}

/** Returns the command for a feature level that has no stack traces; undefined if it has no trace to drop. */
export function withoutStackTrace(command: AnyCommand): AnyCommand | undefined {
  if (command.valueType !== 'JOB' || command.value.stackTrace === '') return undefined;
  return { ...command, value: { ...command.value, stackTrace: '' } };
}
