/** The column `options`, which programs in other languages write too. */
import { checkNames } from '@millrace/client';
import { invalid } from './table.ts';

/** Times are milliseconds. */
export interface RowOptions {
  readonly tenantId?: string | undefined;
  /** Of a job or a message. Default: that of the row. */
  readonly id?: string | undefined;
  /** How long the broker keeps that id. */
  readonly keepMs?: number | undefined;
  readonly attempts?: number | undefined;
  readonly priority?: number | undefined;
  readonly backoffFromMs?: number | undefined;
  readonly backoffToMs?: number | undefined;
  readonly delayMs?: number | undefined;
  readonly version?: number | undefined;
  readonly businessId?: string | undefined;
  readonly correlationKey?: string | undefined;
}

export const KEEP_MS_DEFAULT = 24 * 3_600_000;
/** Leaves time for a few tries. */
const KEEP_MS_MIN = 600_000;

const [TEXT, NUMBER] = ['string', 'number'];
const COMMON = { tenantId: TEXT };
const KEPT = { ...COMMON, id: TEXT, keepMs: NUMBER };
const TYPES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  job: { ...KEPT, attempts: NUMBER, priority: NUMBER, backoffFromMs: NUMBER, backoffToMs: NUMBER, delayMs: NUMBER },
  instance: { ...COMMON, version: NUMBER, businessId: TEXT },
  message: { ...KEPT, correlationKey: TEXT },
};

/** Throws INVALID_ARGUMENT for options that a row of this kind cannot have. */
export function checkedOptions(kind: string, options: unknown): RowOptions {
  const types = TYPES[kind];
  if (types === undefined || typeof options !== 'object' || options === null || Array.isArray(options))
    throw invalid('Expected a job, an instance or a message, with an object of options');
  checkNames(`options of the ${kind}`, options, types);
  for (const [name, value] of Object.entries(options)) {
    const isRight = types[name] === TEXT ? typeof value === TEXT : Number.isSafeInteger(value);
    if (!isRight && value !== undefined) throw invalid(`Expected ${name} to be a ${types[name] === TEXT ? 'text' : 'whole number'}`);
  }
  const { id, keepMs = KEEP_MS_DEFAULT } = options as RowOptions;
  if (id === '') throw invalid('Expected an id that is not empty, or none');
  if (keepMs < KEEP_MS_MIN) throw invalid(`Expected the id to be kept for at least 10 minutes, to detect a repeat, but got ${keepMs} ms`);
  checkRanges(options);
  return options;
}

/** The broker would refuse these only after the commit. */
function checkRanges({ attempts = 1, priority = 0, backoffFromMs = 0, backoffToMs }: RowOptions): void {
  if (attempts < 1) throw invalid(`Expected at least 1 attempt, but there are ${attempts}`);
  for (const [name, value] of Object.entries({ attempts, priority }))
    if ((value | 0) !== value) throw invalid(`Expected ${name} to be a whole number of 32 bits, but got ${value}`);
  if (backoffToMs && backoffToMs < backoffFromMs)
    throw invalid(`Expected a backoff that rises, but it goes from ${backoffFromMs} ms to ${backoffToMs} ms`);
}
