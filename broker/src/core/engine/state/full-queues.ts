/**
 * The messages and signals that this partition refuses, because a suspended instance that waits for them has a full queue of deferred
 * events.
 */
import type { Value } from '../../protocol/value-types.ts';
import { groupName, indexBy } from './group-index.ts';
import { DueIndex } from './heap.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Time between two checks of whether a queue is still full, in milliseconds. */
const CHECK_MS = 2_000;

/** A message by its name and correlation key, or a signal by its name. */
export type Awaited = Omit<Value<'FULL_QUEUE'>, 'processInstanceKey'>;

interface FullQueueRow {
  readonly value: Value<'FULL_QUEUE'>;
  readonly notedAtMs: number;
}

/** One row for each message or signal. It names one of the instances whose queue is full. */
export class FullQueues {
  readonly table: Table<number, FullQueueRow>;
  readonly checks: DueIndex<FullQueueRow>;
  readonly #byName;

  constructor(undoLog: UndoLog) {
    this.table = new Table('full-queues', undoLog);
    this.checks = new DueIndex(this.table, ({ notedAtMs }) => notedAtMs + CHECK_MS);
    this.#byName = indexBy(this.table, ({ value }) => nameOf(value));
  }

  keyOf(awaited: Awaited): number | undefined {
    return this.#byName.first(nameOf(awaited));
  }
}

function nameOf({ kind, tenantId, name, correlationKey }: Awaited): string {
  return groupName(kind, tenantId, name, correlationKey);
}
