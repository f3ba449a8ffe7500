/**
 * The order in which the jobs of one tenant and type are served under a limit: the highest priority first, then the buckets in turn (round
 * robin).
 *
 * A bucket is the set of jobs that a limit counts together: those with the same value of the limit's key expression. A permit is the
 * limit's permission to start one job. A `Place` is a group's position in the order of service.
 */
import { Heap } from './heap.ts';
import { type Bucket, offeredPermits } from './job-buckets.ts';

/** The waiting jobs of one tenant, bucket and priority. They are served oldest first. */
export interface LaneRow {
  readonly tenantId: string;
  readonly type: string;
  /** Only for enqueued jobs in a named queue. */
  readonly queue?: string;
  readonly bucket: string;
  readonly priority: number;
  /** With the jobs that are paged out. */
  readonly waiting: number;
  /** The lowest is served first. A lane goes to the end when it begins, and when it was served. */
  readonly turn: number;
}

/** The lanes of one tenant, job type and queue in a bucket. */
export interface Group {
  readonly bucket: Bucket;
  readonly turns: Turns;
  /** The highest priority is the last. */
  lanes: LaneRow[];
  waiting: number;
  /** Its part of {@link Turns.offered}. */
  offered: number;
  /** Undefined while it waits for permits. */
  place: Place | undefined;
}

interface Place {
  readonly group: Group;
  readonly priority: number;
  readonly turn: number;
}

/** A place within a {@link Round}, where `taken` jobs of the lane at `index` have been planned. */
interface PlannedPlace extends Place {
  readonly index: number;
  readonly taken: number;
}

const isBefore = (a: Place, b: Place): boolean => a.priority > b.priority || (a.priority === b.priority && a.turn < b.turn);
/** Sorts places in the order of their service. */
export const byTurn = (a: Place, b: Place): number => b.priority - a.priority || a.turn - b.turn;
const isCurrent = (place: Place): boolean => place.group.place === place;

/** The order of service, as an in-memory heap. It has only groups that can start a job or ask for permits, so blocked ones cost nothing. */
export class Turns {
  readonly heap = new Heap<Place>(isBefore, isCurrent);
  readonly tenantId: string;
  readonly type: string;
  /** The queue of its runs, or empty. */
  readonly queue: string;
  readonly keyRevision: number;
  waiting = 0;
  /** Jobs that can start, and one for each group that would ask for permits. */
  offered = 0;

  constructor(tenantId: string, type: string, queue: string, keyRevision: number) {
    this.queue = queue;
    this.tenantId = tenantId;
    this.type = type;
    this.keyRevision = keyRevision;
  }

  /** The place that is served next; undefined if nothing is offered. */
  first(): Place | undefined {
    let first = this.heap.peek();
    for (; first !== undefined && !isCurrent(first); first = this.heap.peek()) this.heap.pop();
    return first;
  }

  /** A lane of a group has changed. Call {@link refresh} afterwards. */
  change(group: Group, before: LaneRow | undefined, after: LaneRow | undefined): void {
    const { lanes } = group;
    const at = placeOf(lanes, (after ?? before)?.priority ?? 0);
    if (after === undefined) lanes.splice(at, 1);
    else if (lanes.length === 0) group.lanes = [after];
    else if (before === undefined) lanes.splice(at, 0, after);
    else lanes[at] = after;
    const more = (after?.waiting ?? 0) - (before?.waiting ?? 0);
    group.waiting += more;
    this.waiting += more;
  }

  /** Returns whether the group offers more than before. `mustMove`: its jobs are under another limit now, so they need no permit. */
  refresh(group: Group, mustMove: boolean): boolean {
    const offered = mustMove ? group.waiting : Math.min(group.waiting, offeredPermits(group.bucket));
    const more = offered - group.offered;
    group.offered = offered;
    this.offered += more;
    const lane = offered > 0 ? group.lanes.at(-1) : undefined;
    const before = group.place;
    if (lane?.turn === before?.turn && lane?.priority === before?.priority) return more > 0;
    group.place = lane && { group, priority: lane.priority, turn: lane.turn };
    if (group.place !== undefined) this.heap.push(group.place);
    if (before !== undefined) this.heap.dropSomeOutdated();
    return more > 0;
  }
}

/** Plans the next jobs without a change of the state. It must be closed before the state changes. */
export class Round {
  readonly #turns: Turns;
  readonly #seen: Place[] = [];
  readonly #planned = new Heap<PlannedPlace>(isBefore);
  #current: PlannedPlace | undefined;
  /** Planned turns are numbered from here, so that they come after all turns of the state. */
  #lastTurn = Number.MAX_SAFE_INTEGER - 2 ** 32;

  constructor(turns: Turns) {
    this.#turns = turns;
  }

  /** Returns the bucket whose turn it is. Unless {@link take} follows, that bucket is not considered again in this round. */
  next(): Bucket | undefined {
    const first = this.#turns.first();
    const planned = this.#planned.peek();
    if (first === undefined || (planned !== undefined && isBefore(planned, first))) this.#current = this.#planned.pop();
    else {
      this.#turns.heap.pop();
      this.#seen.push(first);
      const { group, priority, turn } = first;
      this.#current = { group, priority, turn, index: group.lanes.length - 1, taken: 0 };
    }
    return this.#current?.group.bucket;
  }

  /** Plans one job of the bucket that {@link next} has returned. Returns its lane. */
  take(): LaneRow {
    const { group, priority, index, taken } = this.#current as PlannedPlace;
    const lane = group.lanes[index] as LaneRow;
    const lower = group.lanes[index - 1];
    if (taken + 1 < lane.waiting) this.#planned.push({ group, priority, turn: ++this.#lastTurn, index, taken: taken + 1 });
    else if (lower !== undefined) this.#planned.push({ group, priority: lower.priority, turn: lower.turn, index: index - 1, taken: 0 });
    return lane;
  }

  close(): void {
    for (const place of this.#seen) this.#turns.heap.push(place);
  }
}

function placeOf(lanes: readonly LaneRow[], priority: number): number {
  let [low, high] = [0, lanes.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((lanes[middle] as LaneRow).priority < priority) low = middle + 1;
    else high = middle;
  }
  return low;
}
