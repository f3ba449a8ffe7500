/** How the worker logs: fixed messages, stable codes, and everything else as fields. */
import { inspect } from 'node:util';
import { isError, shortened } from '../job/errors.ts';

/** Fields of a log line. */
export type LogFields = Readonly<Record<string, unknown>>;

/** A logger that takes the message first. The option `log` also takes those of pino and winston as they are. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
}

const nothing = () => {};

/** Says nothing. */
export const silentLogger: Logger = { debug: nothing, info: nothing, warn: nothing, error: nothing };

/**
 * Warnings and errors on standard error: text with stack traces on a terminal, one JSON line each
 * elsewhere. The default.
 */
export const consoleLogger: Logger = {
  debug: nothing,
  info: nothing,
  warn: (message, fields) => console.warn(lineOf('warn', message, fields)),
  error: (message, fields) => console.error(lineOf('error', message, fields)),
};

function lineOf(level: string, message: string, fields: LogFields = {}): string {
  return process.stderr.isTTY ? textLine(level, message, fields) : jsonLine(level, message, fields);
}

function jsonLine(level: string, message: string, fields: LogFields): string {
  const plain = (_: string, value: unknown) => {
    if (typeof value === 'bigint') return String(value);
    if (typeof value === 'string') return shortened(value);
    return isError(value)
      ? Object.assign({}, value, { name: value.name, message: value.message, stack: value.stack, cause: value.cause })
      : value;
  };
  try {
    return JSON.stringify({ level, message, ...fields }, plain);
  } catch {
    // An object that refers to itself, such as the response in the error of an HTTP client.
    const texts = Object.entries(fields).map(([name, value]) => [name, typeof value === 'object' ? shortened(inspect(value)) : value]);
    return JSON.stringify({ level, message, ...Object.fromEntries(texts) }, plain);
  }
}

function textLine(level: string, message: string, fields: LogFields): string {
  const words: string[] = [];
  const blocks: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    if (isError(value)) blocks.push(shortened(inspect(value)));
    else words.push(`${name}=${shortened(typeof value === 'string' ? value : inspect(value, { breakLength: Number.POSITIVE_INFINITY }))}`);
  }
  return [`${level}: ${message} (${words.join(', ')})`, ...blocks].join('\n');
}

/** The same logger with fields added to each line. */
export function withFields(logger: Logger, added: LogFields): Logger {
  return {
    debug: (message, fields) => logger.debug(message, { ...added, ...fields }),
    info: (message, fields) => logger.info(message, { ...added, ...fields }),
    warn: (message, fields) => logger.warn(message, { ...added, ...fields }),
    error: (message, fields) => logger.error(message, { ...added, ...fields }),
  };
}

/** The same logger, whose own failures cannot hurt the caller. */
export function guarded(logger: Logger): Logger {
  const guard =
    (level: keyof Logger): Logger['info'] =>
    (message, fields) => {
      try {
        logger[level](message, fields);
      } catch {
        // A logger that throws must not cost a job its slot, and there is nowhere left to tell.
      }
    };
  return { debug: guard('debug'), info: guard('info'), warn: guard('warn'), error: guard('error') };
}
