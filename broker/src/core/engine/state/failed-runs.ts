/**
 * The table of the runs (enqueued jobs) that have ended as failed, and are kept so that they can be retried. A retry replaces the row with
 * a link to the new run. Rows have their own ascending keys, so the lowest is the oldest.
 *
 * A failed run is superseded once a later run has taken its id, and outdated once such a run has completed or failed. Today's runs have
 * format 2027 (`edition`); only old ones of format 0 may be dropped to make room.
 */
import { utf8Length } from '../../protocol/text-encoding.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { BusinessId } from './creations.ts';
import { DueIndex } from './heap.ts';
import { PagedIndex, PagedRows, ROWS_AHEAD } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

type Kept = Value<'FAILED_RUN'>;
export type JobType = Pick<Kept, 'tenantId' | 'bpmnProcessId'>;

/** The id of a run. For a run in a named sequence, `businessId` holds the sequence's name, and `idInSequence` the id. */
type RunId = BusinessId & { readonly idInSequence?: string };

export interface FailedRunRow {
  readonly value: Kept;
  /** What it counts towards the limit. */
  readonly bytes: number;
}

interface Totals {
  readonly lastKey: number;
  readonly bytes: number;
  /** The failed runs, without those that were retried. */
  readonly count: number;
  /** The runs that were retried. */
  readonly links: number;
  /** The number of job types that have runs of format 2027. */
  readonly types: number;
}

/** What a run, and each of its entries, counts besides its texts. */
const RUN_OVERHEAD_BYTES = 1_024;
const ENTRY_OVERHEAD_BYTES = 128;

const TOTALS = 'totals';
const NO_TOTALS: Totals = { lastKey: 0, bytes: 0, count: 0, links: 0, types: 0 };
const OF_FORMAT_0 = 0;
const NOT_RETRIED = 1;
const RETRIED = 2;

export class FailedRuns {
  readonly table: Table<number, FailedRunRow>;
  readonly paged: PagedRows<number, FailedRunRow>;
  readonly expiries: DueIndex<FailedRunRow>;
  /** Beside the totals, the bytes that the runs of format 2027 have, for each job type. */
  readonly #totals: Table<string, Partial<Totals>>;
  readonly #byRun: PagedIndex<number, FailedRunRow>;
  readonly #byId: PagedIndex<string, FailedRunRow>;
  readonly #inOrder: PagedIndex<number, FailedRunRow>;

  constructor(undoLog: UndoLog, residency: Residency) {
    const dateOf = ({ value }: FailedRunRow): number => value.expiresAt;
    this.table = new Table('failed-runs', undoLog);
    this.#totals = new Table('failed-run-totals', undoLog);
    this.paged = new PagedRows(this.table, residency, { dateOf });
    this.expiries = new DueIndex(this.table, dateOf, this.paged.dates);
    this.#byRun = new PagedIndex(this.paged, ({ value }) => [value.processInstanceKey]);
    this.#byId = new PagedIndex(this.paged, ({ value }) => (value.isOutdated || value.view.businessId === '' ? [] : [nameOf(idOf(value))]));
    this.#inOrder = new PagedIndex(this.paged, ({ value }) =>
      value.nextKey >= 0n ? [RETRIED] : value.options.edition === 0 ? [OF_FORMAT_0, NOT_RETRIED] : [NOT_RETRIED],
    );
  }

  get totals(): Totals {
    return (this.#totals.get(TOTALS) as Totals | undefined) ?? NO_TOTALS;
  }

  /** What the runs of format 2027 weigh that have this job type. */
  bytesOfType(type: JobType): number {
    return this.#totals.get(nameOf({ ...type, businessId: '' }))?.bytes ?? 0;
  }

  ofRun(processInstanceKey: number): FailedRunRow | undefined {
    return this.#rowOf(this.#byRun.first(processInstanceKey));
  }

  /** The run with the id that is not outdated. There is at most one. */
  withId(id: RunId): FailedRunRow | undefined {
    return this.table.size === 0 || id.businessId === '' ? undefined : this.#rowOf(this.#byId.first(nameOf(id)));
  }

  /** The oldest run that was not retried. */
  firstFailed(): FailedRunRow | undefined {
    return this.#rowOf(this.#inOrder.first(NOT_RETRIED));
  }

  oldestOfFormat0(): FailedRunRow | undefined {
    return this.#oldest(OF_FORMAT_0);
  }

  oldestLink(): FailedRunRow | undefined {
    return this.#oldest(RETRIED);
  }

  /** The one that has been due for the longest time. */
  firstExpired(nowMs: number): FailedRunRow | undefined {
    const [key] = this.expiries.due(nowMs, 1);
    if (key === undefined) this.paged.require(this.paged.dates.range(0, nowMs, ROWS_AHEAD));
    return this.#rowOf(key);
  }

  /** At most `max` runs that were not retried, from a key on, with their keys. */
  *from(firstKey: number, max: number, isBackward: boolean): Iterable<readonly [number, FailedRunRow]> {
    const { resident, paged } = this.#inOrder;
    const sign = isBackward ? -1 : 1;
    const keys = [resident.keys(NOT_RETRIED), isBackward ? paged.of(NOT_RETRIED) : paged.of(NOT_RETRIED, max, firstKey)]
      .map((all) => all.filter((key) => sign * key >= sign * firstKey))
      .flatMap((rest) => (isBackward ? rest.slice(-max) : rest.slice(0, max)))
      .sort((one, other) => sign * (one - other))
      .slice(0, max);
    for (const [index, key] of keys.entries()) {
      this.paged.requireFrom(keys, index);
      yield [key, this.table.known(key)];
    }
  }

  add(value: Kept): void {
    this.outdate(idOf(value), value.processInstanceKey);
    const lastKey = this.totals.lastKey + 1;
    this.#totals.put(TOTALS, { ...this.totals, lastKey });
    this.#set(lastKey, value);
  }

  /** Without a value, it deletes the row of the run. */
  replace(processInstanceKey: number, value?: Kept): void {
    const key = this.#byRun.first(processInstanceKey);
    if (key !== undefined) this.#set(key, value);
  }

  /** Notes that a new run has taken this id. */
  supersede(id: RunId): void {
    const value = this.withId(id)?.value;
    if (value?.isSuperseded === false) this.replace(value.processInstanceKey, { ...value, isSuperseded: true });
  }

  /** Notes that the run `processInstanceKey` with this id has completed or failed. */
  outdate(id: RunId, processInstanceKey: number): void {
    const value = this.withId(id)?.value;
    if (value !== undefined && value.processInstanceKey < processInstanceKey)
      this.replace(value.processInstanceKey, { ...value, isSuperseded: true, isOutdated: true });
  }

  #oldest(kind: number): FailedRunRow | undefined {
    const { paged, resident } = this.#inOrder;
    const [key = Number.POSITIVE_INFINITY, [pagedKey = key]] = [resident.first(kind), paged.of(kind, 1)];
    // One large run or one bulk retry can displace thousands of rows, so many are loaded from the store at once.
    if (pagedKey < key) this.paged.require(paged.of(kind, ROWS_AHEAD));
    return this.#rowOf(resident.first(kind));
  }

  #set(key: number, value: Kept | undefined): void {
    const [before, after] = [this.table.get(key), value && { value, bytes: bytesOf(value) }];
    const countOf = (row: FailedRunRow | undefined): number => (row === undefined || row.value.nextKey >= 0n ? 0 : 1);
    const linksOf = (row: FailedRunRow | undefined): number => (row === undefined ? 0 : 1 - countOf(row));
    const { lastKey, bytes, count, links, types } = this.totals;
    this.#totals.put(TOTALS, {
      lastKey,
      bytes: bytes + (after?.bytes ?? 0) - (before?.bytes ?? 0),
      count: count + countOf(after) - countOf(before),
      links: links + linksOf(after) - linksOf(before),
      types: types + this.#weigh(before, -1) + this.#weigh(after, 1),
    });
    if (after === undefined) this.table.delete(key);
    else this.table.put(key, after);
  }

  /** Adds a row to the bytes of its job type, or subtracts it. Returns by how much the number of types changes. */
  #weigh(row: FailedRunRow | undefined, sign: number): number {
    if (row === undefined || row.value.options.edition === 0) return 0;
    const [name, before] = [nameOf({ ...row.value, businessId: '' }), this.bytesOfType(row.value)];
    const bytes = before + sign * row.bytes;
    if (bytes === 0) this.#totals.delete(name);
    else this.#totals.put(name, { bytes });
    return Math.sign(bytes) - Math.sign(before);
  }

  #rowOf(key: number | undefined): FailedRunRow | undefined {
    return key === undefined ? undefined : this.table.get(key);
  }
}

function idOf({ tenantId, bpmnProcessId, view: { businessId, idInSequence } }: Kept): RunId {
  return { tenantId, bpmnProcessId, businessId, idInSequence };
}

export function idOfCreation({ tenantId, bpmnProcessId, businessId, enqueued }: Value<'PROCESS_INSTANCE_CREATION'>): RunId {
  return { tenantId, bpmnProcessId, businessId, idInSequence: enqueued.inSequence.id };
}

function nameOf({ tenantId, bpmnProcessId, businessId, idInSequence = '' }: RunId): string {
  if (idInSequence !== '') return JSON.stringify([tenantId, bpmnProcessId, businessId, idInSequence]);
  return `${tenantId}\n${bpmnProcessId}\n${businessId}`;
}

function bytesOf({ view, checkpoint, entries, nextKey }: Kept): number {
  if (nextKey >= 0n) return 0;
  return entries.reduce(
    (sum, { name, value, failureMessage }) =>
      sum + ENTRY_OVERHEAD_BYTES + utf8Length(name) + utf8Length(value) + utf8Length(failureMessage),
    RUN_OVERHEAD_BYTES + utf8Length(view.input) + utf8Length(view.error) + utf8Length(checkpoint),
  );
}
