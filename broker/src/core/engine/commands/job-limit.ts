/**
 * Processors of the concurrency and rate limits of job types. Partition 1 decides each change, gives it a new revision, and distributes it
 * to the others. A permit is the right to activate one job under a limit: a slot of its concurrency and a start of its rate. Partition 1,
 * the lender, lends permits to all partitions.
 *
 * A reserve is a number of slots that each partition may use without borrowing. A bucket is the set of jobs that a limit counts together:
 * those with the same value of the limit's key expression. The README of `../jobs/limits` has the protocol.
 */
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { DIVIDED_LIMITS_LEVEL, jobLimit, LENDER_PARTITION_ID } from '../../protocol/values/job-limit.ts';
import { definitionsChanged } from '../fleet/definitions.ts';
import { adopt, returnDue, takeGrants, unusedStarts } from '../jobs/limits/borrower.ts';
import { answerBorrower, sendToBorrowers, sendToLender } from '../jobs/limits/exchange.ts';
import { type LimitTerms, refuseTooSmall, shareOf, termsOf } from '../jobs/limits/fleet-share.ts';
import { assignBuckets, compileKey } from '../jobs/limits/job-keys.ts';
import { lendDue } from '../jobs/limits/lender.ts';
import { limitUse } from '../jobs/limits/limit-use.ts';
import { receiveNotes, repeatNotes } from '../jobs/limits/link.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { acknowledge, answerWhenDistributed, distribute, distributeAfter, isProcessedDistribution } from '../routing/distribution.ts';
import { isHome } from '../routing/membership.ts';
import type { Limit } from '../state/job-limits.ts';
import { intervalUsOf } from '../state/permit-pools.ts';

type Command = RecordOf<'JOB_LIMIT'>;

/** Most job types with a limit. */
const LIMITS_MAX = 1_000;
/** Longest job type and longest expression of a limit, in UTF-16 units. */
const TEXT_LENGTH_MAX = 1_000;
const CONCURRENCY_MAX = 1_000_000;
/** Highest rate. Up to here, whole microseconds between starts are exact to 1 %. */
const STARTS_PER_MS_MAX = 10;
const RATE_PERIOD_MS_MAX = 24 * 3_600_000;

export const jobLimitCommands: Processors<'JOB_LIMIT'> = {
  SET: setLimit,
  REMOVE: removeLimit,
  DISTRIBUTE_SET(p, { key, value }) {
    if (!isProcessedDistribution(p, key)) change(p, key, value);
    acknowledge(p, key);
    return undefined;
  },
  DISTRIBUTE_REMOVE(p, { key, value }) {
    if (!isProcessedDistribution(p, key)) p.emit('JOB_LIMIT', 'REMOVED', key, value);
    acknowledge(p, key);
    return undefined;
  },
};

export const jobPermitCommands: Processors<'JOB_PERMIT'> = {
  EXCHANGE(p, { value }) {
    const notes = receiveNotes(p, value);
    if (value.partitionId === LENDER_PARTITION_ID) takeGrants(p, notes);
    else answerBorrower(p, value.partitionId, notes);
    return undefined;
  },
  RETRY(p, { value }) {
    repeatNotes(p, value.partitionId);
    return undefined;
  },
  SETTLE(p) {
    sendToLender(p, returnDue(p));
    sendToBorrowers(p, lendDue(p));
    return undefined;
  },
};

export const jobLimitUseCommands: Processors<'JOB_LIMIT_USE'> = {
  INSPECT(p, { value: { type } }) {
    p.answer(p.compose('JOB_LIMIT_USE', 'INSPECTED', -1, { type, limits: limitUse(p.state, type) }));
    return undefined;
  },
};

/** Sends all limits to the partitions above `partitionId`, which are being added. They get them before any process. */
export function copyLimits(p: Processing, partitionId: number): void {
  for (const limit of p.state.jobLimits.all())
    distributeAfter(p, partitionId, 'JOB_LIMIT', 'DISTRIBUTE_SET', p.nextKey(), { ...limit, awaited: [], reserve: 0 });
}

/** Gives limits a new revision, which voids their permits and deals out reserves to the partitions that there are now. */
export function renewLimits(p: Processing, isOutdated: (limit: Limit) => boolean = () => true): void {
  for (const limit of p.state.jobLimits.all()) if (isOutdated(limit)) setEverywhere(p, termsOf(limit));
}

/** A cluster that joins a fleet, or returns to it, takes over the limits of the home, the cluster that takes deployments. */
export function adoptLimits(p: Processing, ofHome: readonly LimitTerms[]): void {
  const wanted = new Set(ofHome.map(({ type }) => type));
  for (const limit of p.state.jobLimits.all()) if (!wanted.has(limit.type)) removeEverywhere(p, limit);
  for (const terms of ofHome) if (!isSame(p.state.jobLimits.get(terms.type), terms)) setEverywhere(p, terms);
}

function setLimit(p: Processing, { value }: Command): Rejection | undefined {
  const problem = problemOf(value);
  if (problem !== undefined) return rejection('INVALID_ARGUMENT', problem);
  const isDivided = !value.isPerCluster && p.state.partition.level >= DIVIDED_LIMITS_LEVEL;
  const terms = { ...value, ratePeriodMs: value.rateCount === 0 ? 0 : value.ratePeriodMs, isDivided };
  const tooSmall = refuseTooSmall([terms], p.state.fleet.list);
  if (tooSmall !== undefined) return tooSmall;
  const before = p.state.jobLimits.get(value.type);
  if (before === undefined && p.state.jobLimits.table.size >= LIMITS_MAX)
    return rejection('INVALID_STATE', `Expected at most ${LIMITS_MAX} job types with a limit, but there are so many: remove one`);
  // A program that sets its limits at each start must not reset the rate.
  if (before !== undefined && isSame(before, terms)) answerWhenDistributed(p, p.compose('JOB_LIMIT', 'CHANGED', before.revision, before));
  else answerChange(p, setEverywhere(p, terms));
  return undefined;
}

function removeLimit(p: Processing, { value: { type } }: Command): Rejection | undefined {
  const limit = p.state.jobLimits.get(type);
  if (limit === undefined) answerWhenDistributed(p, p.compose('JOB_LIMIT', 'REMOVED', -1, { type }));
  else answerChange(p, removeEverywhere(p, limit));
  return undefined;
}

function answerChange(p: Processing, event: Command): void {
  // A new revision of the fleet's definitions makes the home send the change later to a cluster that cannot be reached now.
  if (isHome(p)) definitionsChanged(p);
  answerWhenDistributed(p, event);
}

function isSame(limit: Limit | undefined, { concurrency, rateCount, ratePeriodMs, by, isDivided }: LimitTerms): boolean {
  const terms = limit && termsOf(limit);
  const isSameRate = terms?.rateCount === rateCount && terms.ratePeriodMs === ratePeriodMs;
  return isSameRate && terms.concurrency === concurrency && terms.by === by && terms.isDivided === isDivided;
}

/** Whether the used starts of the rate still count after a change. Another expression gives other buckets, which have used none. */
function hasSameRate(before: Limit, limit: Limit): boolean {
  return limit.rateCount > 0 && before.keyRevision === limit.keyRevision && intervalUsOf(before) === intervalUsOf(limit);
}

function setEverywhere(p: Processing, terms: LimitTerms): Command {
  const { type, concurrency, rateCount, ratePeriodMs, by, isDivided } = terms;
  const before = p.state.jobLimits.get(type);
  const revision = p.nextKey();
  const keyRevision = before?.by === by ? before.keyRevision : revision;
  const { partitionCount } = p;
  const share = { ...shareOf(p, terms), isDivided, ...(isDivided && { whole: { concurrency, ratePeriodMs } }) };
  const limit = jobLimit.codec.complete({ type, rateCount, by, ...share, revision, keyRevision, partitionCount });
  const awaited = concurrency === 0 ? [] : Array.from({ length: partitionCount }, (_, index) => index + 1);
  const changed = change(p, revision, { ...limit, awaited });
  distribute(p, 'JOB_LIMIT', 'DISTRIBUTE_SET', revision, limit);
  return changed;
}

function removeEverywhere(p: Processing, limit: Limit): Command {
  const removed = p.emit('JOB_LIMIT', 'REMOVED', p.nextKey(), limit);
  distribute(p, 'JOB_LIMIT', 'DISTRIBUTE_REMOVE', removed.key, limit);
  return removed;
}

/** Applies a new limit here. Running jobs count at once. Waiting jobs get their buckets when a worker asks, as they may be on disk only. */
function change(p: Processing, key: number, limit: Limit): Command {
  const { jobs, jobLimits } = p.state;
  const before = jobLimits.get(limit.type);
  const keepsRate = before !== undefined && hasSameRate(before, limit);
  const unused = keepsRate ? unusedStarts(p, limit) : [];
  const changed = p.emit('JOB_LIMIT', 'CHANGED', key, { ...limit, keepsRate });
  const uncounted = jobs.leases.keys().filter((jobKey) => {
    const job = jobs.get(jobKey);
    const isUnder = job !== undefined && jobLimits.ofJob(job.value.type, job.value.run.queue)?.type === limit.type;
    return isUnder && jobLimits.ofBucket(job.bucket ?? '')?.type !== limit.type;
  });
  assignBuckets(
    p,
    changed.value,
    uncounted.sort((a, b) => a - b),
  );
  sendToLender(p, [...unused, ...adopt(p, changed.value)]);
  return changed;
}

function problemOf({ type, concurrency, rateCount, ratePeriodMs, by }: Limit): string | undefined {
  if (type.trim() === '') return 'Expected the job type of a limit, but it is blank';
  if (type.length > TEXT_LENGTH_MAX || by.length > TEXT_LENGTH_MAX)
    return `Expected a job type and an expression of at most ${TEXT_LENGTH_MAX} characters each, but one is longer`;
  if (concurrency === 0 && rateCount === 0 && by === '')
    return 'Expected a concurrency, a rate or an expression for the limit, but there is none: to end a limit, remove it';
  if (concurrency < 0 || concurrency > CONCURRENCY_MAX)
    return `Expected a concurrency from 1 to ${CONCURRENCY_MAX}, but it is ${concurrency}`;
  if (rateCount !== 0 && (ratePeriodMs < 1 || ratePeriodMs > RATE_PERIOD_MS_MAX))
    return `Expected a rate with a period from 1 ms to 24 hours, but it is ${ratePeriodMs} ms`;
  if (rateCount < 0 || (rateCount > 0 && rateCount > ratePeriodMs * STARTS_PER_MS_MAX))
    return `Expected a rate above 0 and of at most ${STARTS_PER_MS_MAX * 1000} jobs a second, but it is ${rateCount} in ${ratePeriodMs} ms`;
  if (by === '') return undefined;
  if (!by.startsWith('=')) return `Expected a FEEL expression that begins with '=', but it is '${by}': write '=${by}'`;
  const expression = compileKey(by);
  return isProblem(expression) ? `Expected a valid FEEL expression for the limit, but '${by}' is not: ${expression.problem}` : undefined;
}
