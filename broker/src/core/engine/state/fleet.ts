/** What a partition knows of the fleet that its cluster belongs to. */
import type { FleetList } from '../../protocol/fleet-list.ts';
import type { Value } from '../../protocol/value-types.ts';
import { Table } from './table.ts';
import type { Timeline } from './timeline.ts';
import type { UndoLog } from './undo-log.ts';

/** Key of the only row. */
const FLEET = 0;

interface FleetRow {
  readonly value: Value<'FLEET'>;
  /** Where this partition had been restored last when it got the value; 0 if never. */
  readonly restorePosition: number;
}

/** See the value type FLEET. */
export class FleetState {
  readonly #table: Table<number, FleetRow>;
  readonly #timeline: Timeline;
  #row: FleetRow | undefined;

  constructor(undoLog: UndoLog, timeline: Timeline) {
    this.#table = new Table('fleet', undoLog);
    this.#timeline = timeline;
    this.#table.watch((_key, _before, after) => {
      this.#row = after;
    });
  }

  /** The last FLEET CHANGED. Undefined if the cluster has never been in a fleet. */
  get value(): Value<'FLEET'> | undefined {
    return this.#row?.value;
  }

  /** Undefined if the cluster has never been in a fleet. A cluster that was removed keeps the list that lacks it. */
  get list(): FleetList | undefined {
    return this.#row?.value.list;
  }

  /** Whether the cluster was restored from a backup, and the list still has its former timeline. */
  get isRestored(): boolean {
    if (this.#row === undefined) return false;
    const { value, restorePosition } = this.#row;
    if (restorePosition !== this.#restorePosition) return true;
    return value.list.clusters.some(({ identity, timeline }) => identity === value.identity && timeline !== value.timeline);
  }

  /** Whether the list names a later timeline of this cluster. */
  get isSuperseded(): boolean {
    if (this.#row === undefined || this.#row.restorePosition !== this.#restorePosition) return false;
    const { value } = this.#row;
    return value.list.clusters.some(({ identity, timeline }) => identity === value.identity && timeline > value.timeline);
  }

  change(value: Value<'FLEET'>): void {
    this.#table.put(FLEET, { value, restorePosition: this.#restorePosition });
  }

  get #restorePosition(): number {
    return this.#timeline.lastRestore?.position ?? 0;
  }
}
