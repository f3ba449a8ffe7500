/**
 * Preserves integers beyond 2^53 in the arguments of an MCP tool call. The MCP SDK reads a message with JSON.parse, which rounds them. So
 * the original JSON of such arguments is copied into the message's `_meta` before the SDK sees it, and is read from there.
 */
import { Transform } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { parseJson, stringifyJson } from '@millrace/client/internal';

type Members = Readonly<Record<string, unknown>>;

const EXACT_ARGUMENTS = 'millrace/exact-arguments';
const MANY_DIGITS = /\d{16}/;
/** The SDK refuses a longer message on standard input. */
const LINE_BYTES_MAX = 10 * 1024 * 1024;
const NEWLINE = 0x0a;

/** Adds the exact arguments to a JSON-RPC message or batch. Invalid JSON is passed on unchanged, for the SDK to answer. */
export function withExactArguments(text: string): string {
  if (!MANY_DIGITS.test(text)) return text;
  try {
    const message = parseJson(text);
    const messages: readonly unknown[] = Array.isArray(message) ? message : [message];
    const all = messages.map(annotated);
    if (all.every((one, at) => one === messages[at])) return text;
    return stringifyJson(Array.isArray(message) ? all : all[0]) ?? text;
  } catch (error) {
    if (error instanceof SyntaxError) return text;
    throw error;
  }
}

function annotated(message: unknown): unknown {
  if (!isObject(message) || message['method'] !== 'tools/call' || !isObject(message['params'])) return message;
  const { arguments: given = {}, _meta: meta = {} } = message['params'];
  const exact = stringifyJson(given) ?? '{}';
  if (!isObject(meta) || stringifyJson(JSON.parse(exact)) === exact) return message;
  return { ...message, params: { ...message['params'], _meta: { ...meta, [EXACT_ARGUMENTS]: exact } } };
}

/** The arguments of a call, with bigint for long integers. A caller can write `_meta` too, so it must agree with what was checked. */
export function exactArguments(checked: Members, meta: Members | undefined): Members {
  const exact = meta?.[EXACT_ARGUMENTS];
  if (typeof exact !== 'string') return checked;
  if (isDeepStrictEqual(JSON.parse(exact), checked)) return parseJson(exact) as Members;
  throw new Error(`Expected a call without '${EXACT_ARGUMENTS}' in _meta, but it has it: the server sets that itself`);
}

/** Applies `withExactArguments` to each line of a stream. */
export function exactLines(): Transform {
  let held: Buffer[] = [];
  let heldBytes = 0;
  const take = (last: Buffer): Buffer => {
    const line = Buffer.concat([...held, last]);
    [held, heldBytes] = [[], 0];
    return line;
  };
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      let rest = chunk;
      try {
        for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
          this.push(`${withExactArguments(take(rest.subarray(0, end)).toString())}\n`);
          rest = rest.subarray(end + 1);
        }
      } catch (error) {
        return done(error as Error);
      }
      if (heldBytes + rest.length > LINE_BYTES_MAX) return done(null, take(rest));
      held.push(rest);
      heldBytes += rest.length;
      return done();
    },
  });
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
