/**
 * The id of a job, which is its idempotency key. Every installation issues the same keys, so the id has two parts: the job's first key, and
 * a random salt. The first key is kept in a header when the job gets a new key, as in a move. Jobs that were created while the cluster's
 * feature level (its version of the stored formats) was below {@link JOB_ID_SALT_LEVEL} have no salt.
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

/** Caches the last formatted salt, because the jobs that one batch of commands creates share their salt. */
let lastSuffix = { idSalt: 0, text: '' };

/** `key` is the job's counter in the partition with the number `partition`. */
export function jobIdOf(partition: number, key: number, { customHeaders, idSalt }: IdParts): string {
  if (idSalt !== lastSuffix.idSalt) lastSuffix = { idSalt, text: idSalt === 0 ? '' : SEPARATOR + idSalt.toString(SALT_RADIX) };
  return `${customHeaders[JOB_ID_HEADER] ?? wireKey(partition, key)}${lastSuffix.text}`;
}

/** The members that give a new job the id of an earlier one. If `level` does not allow salts yet, the header holds the complete id. */
export function partsOfJobId(id: string, level: number): IdParts {
  const [firstKey = id, salt = '0'] = level >= JOB_ID_SALT_LEVEL ? id.split(SEPARATOR) : [];
  return { customHeaders: { [JOB_ID_HEADER]: firstKey }, idSalt: Number.parseInt(salt, SALT_RADIX) };
}
