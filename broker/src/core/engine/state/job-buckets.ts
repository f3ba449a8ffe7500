/** What a partition has of one bucket of a limit, and what follows from it: how many jobs may start, and what it asks for. */
import type { Holding } from '../../protocol/values/job-limit.ts';
import type { Limit } from './job-limits.ts';
import { roundUp, startsAllowed } from './permit-pools.ts';

/** Most permits of one bucket that a partition asks for at once. */
const WANTED_MAX = 500;
/** While another partition waits, slots are used for further jobs for so long, in milliseconds. Each move leaves a slot idle. */
const SLICE_MS = 250;
/** Other permits that are free are given back so long after they came, in milliseconds; together, at multiples of the second time. */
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

/** Jobs for which an activation is worth its command: those that can start, and one if it would ask for permits. */
export function offeredPermits(bucket: Bucket): number {
  return usablePermits(bucket) + Math.min(1, missingPermits(bucket));
}

/** When the permits that no job uses go back to the lender. Undefined if there are none. */
export function returnAtMs(bucket: Bucket): number | undefined {
  const { waiting, holding } = bucket;
  if (holding.slots <= Math.max(0, beyondReserve(bucket)) && holding.starts === 0) return undefined;
  if (holding.isClaimed || (holding.isRecalled && (waiting === 0 || usablePermits(bucket) === 0))) return 0;
  // A permit that was not used yet stays, however slow the disk is. Otherwise it could go round for ever.
  return holding.isRecalled && holding.isUsed ? holding.grantedAtMs + SLICE_MS : roundUp(holding.grantedAtMs + KEPT_MS, SWEEP_MS);
}
