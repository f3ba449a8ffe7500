/**
 * The id of a job, which is its idempotency key. Every installation issues the same keys, so the id has two parts: the job's first
 * key, and a random salt. Jobs from below {@link JOB_ID_SALT_LEVEL} have no salt.
 */
import { wireKey } from './key.ts';
import type { Value } from './value-types.ts';
import { JOB_ID_HEADER } from './values/job.ts';

export const JOB_ID_SALT_LEVEL = 6;
/** Salts are below this number. */
export const JOB_ID_SALTS = 2 ** 40;

const SEPARATOR = '-';
const SALT_RADIX = 36;

type IdParts = Pick<Value<'JOB'>, 'customHeaders' | 'idSalt'>;

/** The jobs that one batch of commands creates share their salt. */
let lastSuffix = { idSalt: 0, text: '' };

/** `key` is the job's counter in the partition with the number `partition`. */
export function jobIdOf(partition: number, key: number, { customHeaders, idSalt }: IdParts): string {
  if (idSalt !== lastSuffix.idSalt) lastSuffix = { idSalt, text: idSalt === 0 ? '' : SEPARATOR + idSalt.toString(SALT_RADIX) };
  return `${customHeaders[JOB_ID_HEADER] ?? wireKey(partition, key)}${lastSuffix.text}`;
}

/** The members that give a new job the id of an earlier one. Below the level of salts, the header has all of it. */
export function partsOfJobId(id: string, level: number): IdParts {
  const [firstKey = id, salt = '0'] = level >= JOB_ID_SALT_LEVEL ? id.split(SEPARATOR) : [];
  return { customHeaders: { [JOB_ID_HEADER]: firstKey }, idSalt: Number.parseInt(salt, SALT_RADIX) };
}
