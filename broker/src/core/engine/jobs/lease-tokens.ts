/**
 * Lease tokens name one activation of a job, so that a worker whose job was given to another cannot report on it. There are two kinds:
 * those of Zeebe's `withLease`, and those of fenced attempts, which Millrace's SDKs use, and which allow only one outcome for each attempt
 * (docs/reference/lease-tokens.md).
 */

import { wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';

/** Commands that need the token of a leased job. Updates need none, because operators give them, too. */
const OUTCOMES: ReadonlySet<string> = new Set(['COMPLETE', 'FAIL', 'THROW_ERROR']);

/** Prefixes of the tokens whose jobs also accept an outcome without a token. No other token has a dot. */
const OPTIONAL = 'o.';
const FENCED = 'f.';

/** What the tokens of one activation begin with; empty without any. It is random, because keys repeat after a restore. */
export function leasePrefix(p: Processing, { value }: RecordOf<'JOB_BATCH'>, jobCount: number): string {
  if (value.withLease) return `${value.isTokenOptional ? OPTIONAL : ''}${randomText(p)}${randomText(p)}`;
  // A fenced token is shorter: it need only differ from its job's earlier ones, and is sent with every job.
  return value.lostLeasesMax >= 0 && jobCount > 0 ? FENCED + randomText(p) : '';
}

function randomText(p: Processing): string {
  return Math.floor(p.random() * 2 ** 32).toString(36);
}

/** The token that a job keeps when its attempt has ended for good. A fenced one is dropped, so an outcome counts only once. */
export function tokenAfterAttempt({ leaseToken }: Value<'JOB'>): string {
  return leaseToken.startsWith(FENCED) ? '' : leaseToken;
}

/** Whether a command comes from a fenced attempt that is over, whatever has become of its job. */
export function isOfEndedAttempt({ value: { leaseToken } }: RecordOf<'JOB'>, job: Value<'JOB'>): boolean {
  return leaseToken !== job.leaseToken && leaseToken.startsWith(FENCED);
}

/** Refuses a command about a job whose token is stale or missing. */
export function refuseStaleLease(p: Processing, { key, intent, value }: RecordOf<'JOB'>, job: Value<'JOB'>): Rejection | undefined {
  const given = value.leaseToken;
  if (given === job.leaseToken) return undefined;
  if (given === '' && (!OUTCOMES.has(intent) || job.leaseToken.startsWith(OPTIONAL) || job.leaseToken.startsWith(FENCED))) return undefined;
  const problem =
    given === ''
      ? 'a lease token must be provided: pass the jobLeaseToken of the activated job'
      : 'the lease token does not match: the job was activated again, so drop this attempt';
  return rejection('INVALID_STATE', `Expected a command of the worker that has job '${wireKey(p.config.partition, key)}', but ${problem}`);
}
