/**
 * What a partition knows of the fleet that its cluster belongs to. The home is the one cluster of a fleet that takes deployments, fires
 * timer start events and changes the list of clusters.
 *
 * A timeline is one unbroken history of a cluster; each restore or promotion of a standby begins a new one.
 */
import type { FleetList } from '../../protocol/fleet-list.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { PartitionState } from './partition-state.ts';
import { Table } from './table.ts';
import type { Timeline } from './timeline.ts';
import type { UndoLog } from './undo-log.ts';

/** Key of the only row. */
const FLEET = 0;

interface FleetRow {
  readonly value: Value<'FLEET'>;
  /** The log position of this partition's last restore at the time when it got the value; 0 without one. */
  readonly restorePosition: number;
}

/** The list of the fleet's clusters with this cluster's identity and timeline, and the copy of the home's timers. */
export class FleetState {
  readonly #table: Table<number, FleetRow>;
  readonly #schedule: Table<number, Pick<FleetRow, 'value'>>;
  readonly #timeline: Timeline;
  #row: FleetRow | undefined;

  constructor(undoLog: UndoLog, timeline: Timeline, partition: PartitionState) {
    this.#table = new Table('fleet', undoLog);
    this.#schedule = new Table('start-schedule', undoLog);
    this.#timeline = timeline;
    this.#table.watch((_key, _before, after) => {
      this.#row = after;
      const value = after?.value;
      partition.fleetTimeZone = value?.list.clusters.some(({ identity }) => identity === value.identity) ? value.keptZone : '';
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

  /** Whether the list names a later timeline of this cluster, which means that a promoted standby or a restored copy has replaced it. */
  get isSuperseded(): boolean {
    if (this.#row === undefined || this.#row.restorePosition !== this.#restorePosition) return false;
    const { value } = this.#row;
    return value.list.clusters.some(({ identity, timeline }) => identity === value.identity && timeline > value.timeline);
  }

  /** On the deployment partition: the copy of the home's timer start events. */
  get schedule(): Value<'FLEET'>['schedule'] {
    return this.#schedule.get(FLEET)?.value.schedule ?? [];
  }

  scheduled(value: Value<'FLEET'>): void {
    this.#schedule.put(FLEET, { value });
  }

  change(value: Value<'FLEET'>): void {
    this.#table.put(FLEET, { value, restorePosition: this.#restorePosition });
  }

  get #restorePosition(): number {
    return this.#timeline.lastRestore?.position ?? 0;
  }
}
