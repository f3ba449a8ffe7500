/**
 * Decides which waiting jobs a worker gets: tenants take turns, and under a limit so do its buckets, as far as they have permits.
 *
 * A bucket is the set of jobs that a limit counts together: those with the same value of the limit's key expression. A permit is the right
 * to activate one job under a limit: a slot of its concurrency and a start of its rate. Partition 1, the lender, lends permits to all
 * partitions. Jobs under a limit or in a named queue wait in lanes, one for each tenant, bucket and priority. All others wait in the plain
 * queue of their type.
 */
import type { Processing } from '../../processing/processing.ts';
import { existing } from '../../state/existing.ts';
import { type Bucket, missingPermits, usablePermits } from '../../state/job-buckets.ts';
import { laneName, UNLIMITED } from '../../state/job-lanes.ts';
import type { Limit } from '../../state/job-limits.ts';
import { byTurn, type LaneRow, Round, type Turns } from '../../state/job-turns.ts';
import type { State } from '../../state/state.ts';
import { returnDue } from './borrower.ts';
import { sendToLender } from './exchange.ts';
import { assignBuckets } from './job-keys.ts';

/** Jobs that one activation moves to their buckets after a limit was set, changed or removed. */
const MOVED_MAX = 500;
/** One activation asks for the permits of at least so many buckets, if there are so many. Fewer would cost more messages. */
const ASKED_MIN = 32;

/** The jobs for one activation. */
export interface Selection {
  readonly keys: readonly number[];
  /** Buckets that may need more permits after the activation. */
  readonly buckets: readonly string[];
  /** Whether jobs wait that a further activation will probably get soon. */
  readonly isPending: boolean;
}

/** Returns for how many jobs an activation is worth its command. If it is above 0, an activation changes the state. */
export function offeredJobs({ jobs, timeline, suspensions }: State, tenantId: string, type: string): number {
  if (timeline.isPaused || suspensions.hasJobType(tenantId, type)) return 0;
  const queued = jobs.queue.count(tenantId, type);
  if (!jobs.lanes.isUsed) return queued;
  return jobs.lanes
    .turnsOf(tenantId, type)
    .reduce((sum, { queue, offered }) => (suspensions.hasQueue(tenantId, queue) ? sum : sum + offered), queued);
}

/** Selects at most `max` jobs. The first tenant has the first turn. */
export function selectJobs(p: Processing, type: string, tenantIds: readonly string[], max: number): Selection {
  const { jobs, jobLimits } = p.state;
  const limit = jobLimits.get(type);
  // After a limit has changed, the next job is not known until all jobs have moved to their new lanes.
  if (jobs.lanes.isUsed && !moveJobs(p, limit, type, tenantIds)) return { keys: [], buckets: [], isPending: true };
  if (limit !== undefined) return selectFromLanes(p, type, tenantIds, max);
  const queues = tenantIds.map((tenantId) => jobs.queue.first(tenantId, type, max));
  const plain = inTurn(queues, max);
  if (!jobs.lanes.isUsed || tenantIds.every((tenantId) => jobs.lanes.turnsOf(tenantId, type).length === 0))
    return { keys: plain, buckets: [], isPending: false };
  const { keys, buckets, isPending } = selectFromLanes(p, type, tenantIds, max);
  // Plain queue and lanes alternate. The side with the older job begins, or a worker that takes one job at a time would serve only one.
  const placeOf = ([key = -1]: readonly number[]): number => jobs.get(key)?.givenBack?.place ?? key;
  const sides = keys.length > 0 && plain.length > 0 && placeOf(keys) < placeOf(plain) ? [keys, plain] : [plain, keys];
  return { keys: inTurn(sides, max), buckets, isPending };
}

function selectFromLanes(p: Processing, type: string, tenantIds: readonly string[], max: number): Selection {
  // Due permits go back first. Otherwise a busy worker would take each slot again before another partition gets it.
  sendToLender(p, returnDue(p));
  const queues = tenantIds.flatMap((tenantId) => {
    const places = servedTurns(p.state, tenantId, type).flatMap((turns) => turns.first() ?? []);
    return places.sort(byTurn).map(({ group }) => group.turns);
  });
  const { lanes, buckets } = plan(queues, max, usablePermits);
  return { keys: keysOf(p, lanes), buckets, isPending: lanes.length === 0 && buckets.length > 0 };
}

function servedTurns({ jobs, suspensions }: State, tenantId: string, type: string): readonly Turns[] {
  return jobs.lanes.turnsOf(tenantId, type).filter(({ queue }) => !suspensions.hasQueue(tenantId, queue));
}

/** Tells waiting workers of the jobs for which the step has freed or brought permits. */
export function announcePermits(p: Processing): void {
  const { opened } = p.state.jobs.lanes;
  if (opened.size === 0) return;
  for (const { type, tenantId, offered } of opened) if (offered > 0) p.effects.push({ kind: 'jobsAvailable', type, tenantId });
  opened.clear();
}

function inTurn(queues: readonly (readonly number[])[], max: number): readonly number[] {
  if (queues.length === 1) return queues[0] as readonly number[];
  const keys: number[] = [];
  for (let index = 0, open = queues; keys.length < max && open.length > 0; index++) {
    open = open.filter((queue) => index < queue.length);
    for (const queue of open) keys.push(queue[index] as number);
  }
  return keys.slice(0, max);
}

/** Moves some of the jobs that are still queued as an earlier limit, or none, required. Returns whether none is left to move. */
function moveJobs(p: Processing, limit: Limit | undefined, type: string, tenantIds: readonly string[]): boolean {
  const { jobs, jobLimits } = p.state;
  let room = MOVED_MAX;
  for (const tenantId of tenantIds) {
    const queued = limit === undefined ? 0 : jobs.queue.count(tenantId, type);
    if (queued > 0) assignBuckets(p, limit, jobs.queue.first(tenantId, type, room));
    room -= queued;
    if (room < 0) return false;
    for (const turns of servedTurns(p.state, tenantId, type)) {
      const { queue, keyRevision, waiting } = turns;
      const present = jobLimits.ofJob(type, queue);
      if (keyRevision === (present?.keyRevision ?? UNLIMITED)) continue;
      assignBuckets(p, present, keysOf(p, plan([turns], room, () => Number.POSITIVE_INFINITY).lanes));
      room -= waiting;
      if (room < 0) return false;
    }
  }
  return true;
}

/** Plays the turns through. Returns the lane of each job to activate, and the buckets that were used or lack permits. */
function plan(
  queues: readonly Turns[],
  max: number,
  permitsOf: (bucket: Bucket) => number,
): { readonly lanes: LaneRow[]; readonly buckets: string[] } {
  const rounds = queues.map((turns) => new Round(turns));
  const lanes: LaneRow[] = [];
  const taken = new Map<Bucket, number>();
  let asksLeft = Math.max(ASKED_MIN, 2 * max);
  const open = [...rounds];
  for (let at = 0; open.length > 0 && lanes.length < max && asksLeft > 0; at = open.length === 0 ? 0 : at % open.length) {
    const round = open[at] as Round;
    const bucket = round.next();
    const count = (bucket && taken.get(bucket)) ?? 0;
    if (bucket === undefined) open.splice(at, 1);
    else if (count < permitsOf(bucket)) {
      taken.set(bucket, count + 1);
      lanes.push(round.take());
      at++;
    } else if (!taken.has(bucket) && missingPermits(bucket) > 0) {
      taken.set(bucket, 0);
      asksLeft--;
      at++;
    }
  }
  for (const round of rounds) round.close();
  return { lanes, buckets: [...taken.keys()].map(({ name }) => name) };
}

/** Returns the oldest jobs of lanes, one for each time that a lane is listed. */
function keysOf(p: Processing, lanes: readonly LaneRow[]): number[] {
  const counts = new Map<LaneRow, number>();
  for (const lane of lanes) counts.set(lane, (counts.get(lane) ?? 0) + 1);
  const wanted = [...counts].map(([lane, max]) => ({ name: laneName(lane, lane.bucket, lane.queue), priority: lane.priority, max }));
  const found = p.state.jobs.queue.firstOfLanes(wanted);
  const keys = new Map([...counts.keys()].map((lane, index) => [lane, found[index]?.reverse()]));
  return lanes.map((lane) => existing(keys.get(lane)?.pop(), 'a waiting job of the type', lane.type));
}
