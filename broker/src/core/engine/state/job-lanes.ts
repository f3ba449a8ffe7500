/**
 * Counts the jobs that have a concurrency or rate limit, or are in a named queue. A bucket is the set of jobs that a limit counts together:
 * those with the same value of the limit's key expression. A lane is the waiting jobs of one tenant, bucket and priority, and lanes are
 * served in turn (`Turns`). A permit is the right to activate one job under a limit: a slot of its concurrency and a start of its rate.
 * Partition 1, the lender, lends permits to all partitions. A holding is the permits that this partition has for a bucket.
 *
 * Lanes and holdings are always in memory, so the order of service never depends on which jobs are only in the store.
 */
import { QUEUE_PREFIX } from '../../protocol/run-queue.ts';
import type { Holding } from '../../protocol/values/job-limit.ts';
import { DueDates } from './due-dates.ts';
import { type Bucket, NO_HOLDING, offeredPermits, returnAtMs } from './job-buckets.ts';
import { type JobLimits, keyRevisionOf } from './job-limits.ts';
import { byTurn, type Group, type LaneRow, Turns } from './job-turns.ts';
import type { PartitionState } from './partition-state.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Name of the counter that the turns of lanes come from. */
const LAST_TURN = 'lastTurn';

/** A bucket's name begins with the revision of its limit's key expression. This value stands for a queue without a limit. */
export const UNLIMITED = 0;

/** What lanes read of a job. */
interface Job {
  readonly state: string;
  readonly value: {
    readonly tenantId: string;
    readonly type: string;
    readonly priority: number;
    readonly processInstanceKey: number;
    readonly run: { readonly queue: string };
  };
  readonly bucket?: string;
}

type OwnBucket = { -readonly [N in keyof Bucket]: Bucket[N] } & { groups: Group[] };

/** A bucket of a queue, as one of its job types sees it. */
export interface ContestedBucket {
  readonly name: string;
  /** For all job types together. */
  readonly permits: number;
  /** What this type would take of them. */
  readonly offered: number;
  /** The types whose turn comes earlier, in that order. */
  typesAhead(): readonly string[];
}

/** Names a lane. The name begins with a line feed, which tells it from a job type's plain queue, whose name begins with a tenant id. */
export function laneName(
  { tenantId, type, priority }: Pick<LaneRow, 'tenantId' | 'type' | 'priority'>,
  bucket: string,
  queue = '',
): string {
  if (queue !== '') return `\n${tenantId}\n${priority} ${queue}\n${type}\n${bucket}`;
  return `\n${tenantId}\n${priority}\n${bucket}`;
}

/** Whether the name of a queue is that of a lane. */
export function isLane(name: string): boolean {
  return name.startsWith('\n');
}

/** The name of the lane in which a job waits; undefined if it does not. */
export function laneOf(job: Job | undefined): string | undefined {
  return job?.bucket !== undefined && job.state === 'ACTIVATABLE' ? laneName(job.value, job.bucket, job.value.run.queue) : undefined;
}

/** Lanes and holdings, and the buckets that they add up to. */
export class JobLanes {
  readonly holdings: Table<string, Holding>;
  /** When free permits go back to the lender, by bucket. */
  readonly returns = new DueDates();
  /** The turns that offer more jobs than before. The code that notifies workers empties this set. */
  readonly opened = new Set<Turns>();
  readonly #lanes: Table<string, LaneRow>;
  readonly #limits: JobLimits;
  readonly #partition: PartitionState;
  readonly #buckets = new Map<string, OwnBucket>();
  /** By job type: those of all tenants, also of earlier limits. */
  readonly #turns = new Map<string, Map<string, Turns[]>>();
  /** The activated jobs that count, by key. Those of banned instances never end, so they do not. */
  readonly #running = new Map<number, Job>();

  constructor(undoLog: UndoLog, limits: JobLimits, partition: PartitionState) {
    this.#lanes = new Table('job-lanes', undoLog);
    this.holdings = new Table('permit-holdings', undoLog);
    this.#limits = limits;
    this.#partition = partition;
    this.#lanes.watch((_name, before, after) => this.#laneChanged(before, after));
    this.holdings.watch((name, _before, after) => {
      const bucket = this.#open(name);
      bucket.holding = after ?? NO_HOLDING;
      this.#refresh(bucket);
    });
    limits.table.watch((type) => {
      for (const bucket of this.#buckets.values()) {
        const limit = limits.ofBucket(bucket.name);
        if (limit === bucket.limit && !bucket.groups.some(({ turns }) => turns.queue !== '' && turns.type === type)) continue;
        bucket.limit = limit;
        this.#refresh(bucket);
      }
    });
    partition.banned.watch((instance) => {
      for (const [key, job] of this.#running) if (job.value.processInstanceKey === instance) this.jobChanged(key, job, job);
    });
  }

  /** False: no job waits in a lane, and only runs in a queue will. */
  get isUsed(): boolean {
    return this.#limits.table.size > 0 || this.#lanes.size > 0;
  }

  bucket(name: string): Bucket {
    return this.#buckets.get(name) ?? { name, limit: this.#limits.ofBucket(name), running: 0, waiting: 0, holding: NO_HOLDING };
  }

  /** All lanes by their names, in any order. */
  rows(): Iterable<readonly [string, LaneRow]> {
    return this.#lanes.entries();
  }

  /** All that have jobs or permits, in any order. */
  buckets(): Iterable<Bucket> {
    return this.#buckets.values();
  }

  /**
   * The turns with waiting jobs of a type: for each queue, under the present limit and under earlier ones. The oldest limit comes first.
   */
  turnsOf(tenantId: string, type: string): readonly Turns[] {
    return this.#turns.get(type)?.get(tenantId) ?? [];
  }

  /** The activated and the waiting jobs that count for the limit of a type or a queue. */
  countsOf(type: string): { running: number; waiting: number } {
    const counts = { running: 0, waiting: 0 };
    const isCounted = (own: string, queue: string): boolean => own === type || this.#limits.ofJob(own, queue)?.type === type;
    for (const { value } of this.#running.values()) if (isCounted(value.type, value.run.queue)) counts.running++;
    for (const turns of this.turnsNamed(type)) if (isCounted(turns.type, turns.queue)) counts.waiting += turns.waiting;
    return counts;
  }

  /** The turns of a job type, or of a queue if the name has QUEUE_PREFIX, in all tenants and in any order. */
  turnsNamed(name: string): readonly Turns[] {
    const types = name.startsWith(QUEUE_PREFIX) ? [...this.#turns.keys()] : [name];
    const all = types.flatMap((type) => [...(this.#turns.get(type)?.values() ?? [])].flat());
    return all.filter(({ type, queue }) => type === name || QUEUE_PREFIX + queue === name);
  }

  /** The buckets whose permits a job type would take next, as far as other types wait for them, too. */
  contested(tenantId: string, type: string): readonly ContestedBucket[] {
    return this.turnsOf(tenantId, type).flatMap((own) => {
      const first = own.queue === '' ? undefined : own.first();
      const bucket = first && this.#open(first.group.bucket.name);
      if (first === undefined || bucket === undefined || bucket.groups.length < 2) return [];
      const typesAhead = (): readonly string[] =>
        bucket.groups
          .flatMap(({ place, turns }) => (place !== undefined && turns.type !== type && byTurn(place, first) < 0 ? place : []))
          .sort(byTurn)
          .map(({ group }) => group.turns.type);
      return { name: bucket.name, permits: offeredPermits(bucket), offered: first.group.offered, typesAhead };
    });
  }

  /** Returns `bucket` if it belongs to the limit in force. A run in a queue always has one, so that a suspension can skip its lane. */
  bucketOf({ tenantId, type, run: { queue } }: Job['value'], bucket: string | undefined): string | undefined {
    if (bucket !== undefined && this.#limits.ofJob(type, queue)?.keyRevision === keyRevisionOf(bucket)) return bucket;
    return queue === '' ? undefined : `${UNLIMITED} ${tenantId} ${type}`;
  }

  putHolding(holding: Holding): void {
    if (holding.slots === 0 && holding.starts === 0 && holding.wanted === 0 && !holding.isPooled) this.holdings.delete(holding.bucket);
    else this.holdings.put(holding.bucket, holding);
  }

  /** For appliers: a job has changed. An activation spends a start, and ends the turn of its lane. */
  move(before: Job | undefined, after: Job | undefined): void {
    const [from, to] = [laneOf(before), laneOf(after)];
    if (from === to) return;
    const isActivation = from !== undefined && after?.state === 'ACTIVATED';
    if (from !== undefined) this.#leave(from, isActivation);
    if (to !== undefined && after?.bucket !== undefined) this.#enter(to, after, after.bucket);
    const holding = isActivation ? this.holdings.get(before?.bucket ?? '') : undefined;
    if (holding !== undefined && (holding.starts > 0 || !holding.isUsed))
      this.putHolding({ ...holding, starts: Math.max(0, holding.starts - 1), isUsed: true });
  }

  /** For appliers: a job was given back before it began, so it does not count for the rate. */
  refund(job: Job | undefined, nowMs: number): void {
    if (job?.bucket === undefined) return;
    const { limit, holding } = this.bucket(job.bucket);
    if (limit === undefined || limit.rateCount === 0) return;
    this.putHolding({ ...holding, bucket: job.bucket, starts: holding.starts + 1, grantedAtMs: holding.grantedAtMs || nowMs });
  }

  /** Must be called with each change of the table of jobs in which one has a bucket, also with loads. */
  jobChanged(key: number, before: Job | undefined, after: Job | undefined): void {
    const was = this.#running.delete(key) ? before?.bucket : undefined;
    const is = after?.state === 'ACTIVATED' && !this.#partition.isBanned(after.value.processInstanceKey) ? after.bucket : undefined;
    if (after !== undefined && is !== undefined) this.#running.set(key, after);
    if (was === is) return;
    if (was !== undefined) this.#countRunning(was, -1);
    if (is !== undefined) this.#countRunning(is, 1);
  }

  #countRunning(name: string, more: number): void {
    const bucket = this.#open(name);
    bucket.running += more;
    this.#refresh(bucket);
  }

  #enter(
    name: string,
    {
      value: {
        tenantId,
        type,
        priority,
        run: { queue },
      },
    }: Job,
    bucket: string,
  ): void {
    const lane = this.#lanes.get(name);
    const row = { tenantId, type, bucket, priority, waiting: (lane?.waiting ?? 0) + 1, turn: lane?.turn ?? this.#nextTurn() };
    this.#lanes.put(name, queue === '' ? row : { ...row, queue });
  }

  #leave(name: string, isServed: boolean): void {
    const { tenantId, type, queue, bucket, priority, waiting, turn } = this.#lanes.get(name) as LaneRow;
    if (waiting === 1) return this.#lanes.delete(name);
    const row = { tenantId, type, bucket, priority, waiting: waiting - 1, turn: isServed ? this.#nextTurn() : turn };
    this.#lanes.put(name, queue === undefined ? row : { ...row, queue });
  }

  #nextTurn(): number {
    const value = (this.#partition.counters.get(LAST_TURN)?.value ?? 0) + 1;
    this.#partition.counters.put(LAST_TURN, { value });
    return value;
  }

  #laneChanged(before: LaneRow | undefined, after: LaneRow | undefined): void {
    const lane = (after ?? before) as LaneRow;
    const bucket = this.#open(lane.bucket);
    let group = bucket.groups.find(
      ({ turns }) => turns.tenantId === lane.tenantId && turns.type === lane.type && turns.queue === (lane.queue ?? ''),
    );
    if (group === undefined) {
      group = { bucket, turns: this.#openTurns(lane), lanes: [], waiting: 0, offered: 0, place: undefined };
      // Most buckets have one group, and `push` would allocate room for 17.
      bucket.groups = bucket.groups.concat(group);
    }
    group.turns.change(group, before, after);
    bucket.waiting += (after?.waiting ?? 0) - (before?.waiting ?? 0);
    this.#refresh(bucket);
    if (group.waiting === 0) bucket.groups.splice(bucket.groups.indexOf(group), 1);
    if (group.turns.waiting === 0) this.#closeTurns(group.turns);
  }

  #openTurns({ tenantId, type, queue = '', bucket }: LaneRow): Turns {
    const keyRevision = keyRevisionOf(bucket);
    const all = this.turnsOf(tenantId, type);
    const found = all.find((turns) => turns.keyRevision === keyRevision && turns.queue === queue);
    if (found !== undefined) return found;
    const turns = new Turns(tenantId, type, queue, keyRevision);
    const sorted = [...all, turns].sort((a, b) => a.keyRevision - b.keyRevision || (a.queue < b.queue ? -1 : 1));
    this.#turns.set(type, (this.#turns.get(type) ?? new Map<string, Turns[]>()).set(tenantId, sorted));
    return turns;
  }

  #closeTurns(closed: Turns): void {
    const tenants = this.#turns.get(closed.type);
    const rest = this.turnsOf(closed.tenantId, closed.type).filter((turns) => turns !== closed);
    if (rest.length > 0) tenants?.set(closed.tenantId, rest);
    else tenants?.delete(closed.tenantId);
    if (tenants?.size === 0) this.#turns.delete(closed.type);
    this.opened.delete(closed);
  }

  #open(name: string): OwnBucket {
    let bucket = this.#buckets.get(name);
    if (bucket === undefined) {
      bucket = { name, limit: this.#limits.ofBucket(name), running: 0, waiting: 0, holding: NO_HOLDING, groups: [] };
      this.#buckets.set(name, bucket);
    }
    return bucket;
  }

  #refresh(bucket: OwnBucket): void {
    for (const group of bucket.groups) {
      const { turns } = group;
      const mustMove = turns.queue !== '' && bucket.limit !== this.#limits.ofJob(turns.type, turns.queue);
      if (turns.refresh(group, mustMove)) this.opened.add(turns);
    }
    this.returns.set(bucket.name, returnAtMs(bucket));
    if (bucket.running === 0 && bucket.waiting === 0 && bucket.holding === NO_HOLDING) this.#buckets.delete(bucket.name);
  }
}
