/** Writes the log of the worker to Nest's logger, which takes a text and a stack, but no fields. */
import { inspect, types } from 'node:util';
import type { LogFields, Logger } from '@millrace/worker';
import { Logger as NestLogger } from '@nestjs/common';

/** Most errors that are shown of one, with its causes. */
const ERRORS_MAX = 10;

const isError = (value: unknown): value is Error => types.isNativeError(value) || value instanceof Error;

/** Only stacks, messages and codes: the error of an HTTP client also holds the request with its credentials. */
function traceOf(error: Error): string {
  const chain = new Set<unknown>([error]);
  const texts: string[] = [];
  for (const one of chain) {
    const { stack, message, code, cause, errors } = Object(one) as Readonly<Record<string, unknown>>;
    const said = [stack, message, code, one].filter((part) => typeof part === 'string' || typeof part === 'number').map(String);
    texts.push(said.reduce((text, part) => (text.includes(part) ? text : `${text}\n${part}`.trimStart()), ''));
    // A connection to a host with several addresses fails with an AggregateError that has no message.
    const inner: readonly unknown[] = Array.isArray(errors) ? errors.filter(isError) : [];
    for (const next of [cause, ...inner]) if (next !== undefined && chain.size < ERRORS_MAX) chain.add(next);
  }
  return texts.filter((text) => text !== '').join('\nCaused by: ');
}

function lineOf(message: string, fields: LogFields = {}): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const words = given.filter(([, value]) => !isError(value));
  const stacks = Object.values(fields).filter(isError).map(traceOf);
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
