/**
 * Computes, for one bucket of a limit on this partition, how many jobs may start, how many permits to ask for, and when to return them.
 *
 * A bucket is the set of jobs that a limit counts together: those with the same value of the limit's key expression. A permit is the right
 * to activate one job under a limit: a slot of its concurrency and a start of its rate. Partition 1, the lender, lends permits to all
 * partitions. A holding is what this partition has borrowed. The reserve is the slots that it may use without borrowing, unless the lender
 * has pooled them.
 */
import type { Holding } from '../../protocol/values/job-limit.ts';
import type { Limit } from './job-limits.ts';
import { roundUp, startsAllowed } from './permit-pools.ts';

/** Most permits of one bucket that a partition asks for at once. */
const WANTED_MAX = 500;
/**
 * How long a partition keeps using a slot that the lender has recalled, in milliseconds. Each transfer leaves the slot idle for a while.
 */
const SLICE_MS = 250;
/** Other unused permits go back KEPT_MS after they came, rounded up to a multiple of SWEEP_MS so that many go together. Milliseconds. */
const KEPT_MS = 2_000;
const SWEEP_MS = 500;

/** The jobs and permits of one bucket at this partition. */
export interface Bucket {
  readonly name: string;
  /** Undefined if the limit was removed, or has another expression: the jobs must move. */
  readonly limit: Limit | undefined;
  readonly running: number;
  readonly waiting: number;
  readonly holding: Holding;
}

/** The holding of a bucket that has no row. */
export const NO_HOLDING: Holding = {
  bucket: '',
  slots: 0,
  starts: 0,
  wanted: 0,
  isRecalled: false,
  grantedAtMs: 0,
  isUsed: false,
  isClaimed: false,
  isPooled: false,
};

/** Running jobs that need a borrowed slot. Below 0 while a part of the reserve is free. */
export function beyondReserve({ limit, running, holding }: Bucket): number {
  return limit === undefined || holding.isPooled ? running : running - limit.reserve;
}

/** Jobs that may be activated without asking. */
export function usablePermits(bucket: Bucket): number {
  const { limit, holding } = bucket;
  if (holding.isClaimed) return 0;
  const slots =
    limit === undefined || limit.concurrency === 0 ? Number.POSITIVE_INFINITY : Math.max(0, holding.slots - beyondReserve(bucket));
  return limit === undefined || limit.rateCount === 0 ? slots : Math.min(slots, holding.starts);
}

/** Permits to ask for once the usable ones are spent. 0 while an answer is open. */
export function missingPermits(bucket: Bucket): number {
  const { limit, running, waiting, holding } = bucket;
  const usable = usablePermits(bucket);
  if (limit === undefined || holding.wanted > 0 || waiting <= usable) return 0;
  const room = limit.concurrency === 0 ? WANTED_MAX : limit.concurrency - running - usable;
  return Math.max(0, Math.min(waiting - usable, room, startsAllowed(limit, 0, 0), WANTED_MAX));
}

/** How many jobs make an activation worthwhile: those that can start, plus one if the activation would ask for permits. */
export function offeredPermits(bucket: Bucket): number {
  return usablePermits(bucket) + Math.min(1, missingPermits(bucket));
}

/** When the permits that no job uses go back to the lender. Undefined if there are none. */
export function returnAtMs(bucket: Bucket): number | undefined {
  const { waiting, holding } = bucket;
  if (holding.slots <= Math.max(0, beyondReserve(bucket)) && holding.starts === 0) return undefined;
  if (holding.isClaimed || (holding.isRecalled && (waiting === 0 || usablePermits(bucket) === 0))) return 0;
  // A recalled permit that was not used yet stays longer. With a slow disk, it could otherwise pass between partitions for ever, unused.
  return holding.isRecalled && holding.isUsed ? holding.grantedAtMs + SLICE_MS : roundUp(holding.grantedAtMs + KEPT_MS, SWEEP_MS);
}
