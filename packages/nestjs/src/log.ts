/** Writes the log of the worker to Nest's logger, which takes a text and a stack, but no fields. */
import { inspect, types } from 'node:util';
import type { LogFields, Logger } from '@millrace/worker';
import { Logger as NestLogger } from '@nestjs/common';

/** Of an error only the stack: that of an HTTP client holds the request with its credentials. */
function lineOf(message: string, fields: LogFields = {}): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const words = given.filter(([, value]) => !types.isNativeError(value) && !(value instanceof Error));
  const stacks = given.filter((field) => !words.includes(field)).map(([, error]) => (error as Error).stack);
  const pairs = words.map(([name, value]) => `${name}=${inspect(value, { breakLength: Number.POSITIVE_INFINITY })}`);
  return [[message, ...pairs].join(' '), ...stacks].join('\n');
}

export function nestLogger(): Logger {
  const logger = new NestLogger('Millrace');
  return {
    debug: (message, fields) => logger.debug(lineOf(message, fields)),
    info: (message, fields) => logger.log(lineOf(message, fields)),
    warn: (message, fields) => logger.warn(lineOf(message, fields)),
    error: (message, fields) => logger.error(lineOf(message, fields)),
  };
}
