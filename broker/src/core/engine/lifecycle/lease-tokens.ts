/** Lease tokens name one activation of a job, so that a worker whose job was given to another cannot report on it. */

import { wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { leaseTokenOf } from '../../protocol/values/job.ts';
import type { Processing } from '../processing.ts';

/** Commands that need the token of a leased job. Updates need none, because operators give them, too. */
const OUTCOMES: ReadonlySet<string> = new Set(['COMPLETE', 'FAIL', 'THROW_ERROR']);

/** Begins the token of a job whose outcome may come without it. No other token has a dot. */
const OPTIONAL = 'o.';

/** What the tokens of one activation begin with; empty without leases. It is random, because keys repeat after a restore. */
export function leasePrefix(p: Processing, { value }: RecordOf<'JOB_BATCH'>): string {
  const part = (): string => Math.floor(p.random() * 2 ** 32).toString(36);
  return value.withLease ? `${value.isTokenOptional ? OPTIONAL : ''}${part()}${part()}` : '';
}

/** Gives the jobs of an answer the tokens that the batch has given them in the state. */
export function withLeaseTokens(jobs: readonly Value<'JOB'>[], { leasePrefix, jobKeys }: Value<'JOB_BATCH'>): readonly Value<'JOB'>[] {
  if (leasePrefix === '' && jobs.every(({ leaseToken }) => leaseToken === '')) return jobs;
  return jobs.map((job, index) => ({ ...job, leaseToken: leaseTokenOf(leasePrefix, jobKeys[index] ?? -1) }));
}

/** Refuses a command about a job whose token is stale or missing. */
export function refuseStaleLease(p: Processing, { key, intent, value }: RecordOf<'JOB'>, job: Value<'JOB'>): Rejection | undefined {
  const given = value.leaseToken;
  if (given === job.leaseToken || (given === '' && (!OUTCOMES.has(intent) || job.leaseToken.startsWith(OPTIONAL)))) return undefined;
  const problem =
    given === ''
      ? 'a lease token must be provided: pass the jobLeaseToken of the activated job'
      : 'the lease token does not match: the job was activated again, so drop this attempt';
  return rejection('INVALID_STATE', `Expected a command of the worker that has job '${wireKey(p.config.partition, key)}', but ${problem}`);
}
