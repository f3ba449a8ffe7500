/** Adapts the loggers of pino and winston. pino drops fields that follow the message, and both write an `Error` in a field as `{}`. */
import { isError } from '../job/errors.ts';
import type { LogFields, Logger } from './log.ts';

/** Errors within errors that are written out. A cause may refer to itself. */
const DEPTH_MAX = 5;

type ObjectFirst = Record<keyof Logger, (line: object, message?: string) => void>;

/** Returns any other logger as it is. */
export function adapted(logger: Logger): Logger {
  const library = logger as unknown as ObjectFirst;
  // pino publishes this symbol, and its children inherit it.
  if (Symbol.for('pino.serializers') in Object(logger))
    return loggerOf((level, message, fields) => library[level](forPino(fields), message));
  // With a message of its own that holds a token such as %s, winston would drop the fields.
  if (isWinston(Object(logger))) return loggerOf((level, message, fields) => library[level]({ ...withPlainErrors(fields), message }));
  return logger;
}

function isWinston(logger: object): boolean {
  return 'transports' in logger && 'exceptions' in logger && 'startTimer' in logger;
}

function loggerOf(write: (level: keyof Logger, message: string, fields: LogFields) => void): Logger {
  const at =
    (level: keyof Logger): Logger['info'] =>
    (message, fields) =>
      write(level, message, fields ?? {});
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** The serializers and redactions of an application expect the error as `err`. */
function forPino(fields: LogFields): LogFields {
  const { [isError(fields['error']) && !('err' in fields) ? 'error' : 'err']: err, ...others } = fields;
  return err === undefined ? withPlainErrors(others) : { ...withPlainErrors(others), err };
}

function withPlainErrors(fields: LogFields): LogFields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, plain(value, DEPTH_MAX)]));
}

function plain(value: unknown, depth: number): unknown {
  if (!isError(value)) return value;
  const { name, message, stack, cause, errors, toJSON } = value as Error & { readonly errors?: unknown; readonly toJSON?: unknown };
  // With `toJSON`, the error's author has chosen what may be logged. An HTTP client, for example, may leave out the request.
  if (typeof toJSON === 'function') return value;
  if (depth === 0) return { name, message };
  const inner = Array.isArray(errors) ? errors.map((one) => plain(one, depth - 1)) : errors;
  return Object.assign({}, value, { name, message, stack, cause: plain(cause, depth - 1), errors: inner });
}
