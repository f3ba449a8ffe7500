/** What a partition knows of the fleet that its cluster belongs to. */
import type { FleetList } from '../../protocol/fleet-list.ts';
import type { Value } from '../../protocol/value-types.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Key of the only row. */
const FLEET = 0;

/** See the value type FLEET. */
export class FleetState {
  readonly #table: Table<number, { readonly value: Value<'FLEET'> }>;
  #value: Value<'FLEET'> | undefined;

  constructor(undoLog: UndoLog) {
    this.#table = new Table('fleet', undoLog);
    this.#table.watch((_key, _before, after) => {
      this.#value = after?.value;
    });
  }

  /** The last FLEET CHANGED. Undefined if the cluster has never been in a fleet. */
  get value(): Value<'FLEET'> | undefined {
    return this.#value;
  }

  /** Undefined if the cluster has never been in a fleet. A cluster that was removed keeps the list that lacks it. */
  get list(): FleetList | undefined {
    return this.#value?.list;
  }

  change(value: Value<'FLEET'>): void {
    this.#table.put(FLEET, { value });
  }
}
