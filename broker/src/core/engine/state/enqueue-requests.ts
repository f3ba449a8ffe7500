/**
 * Deduplicates the enqueueing of jobs without an id, and the sending of messages to jobs (RUN SEND), by request id. SDKs send one with
 * every job, so a row has only what an answer needs. The jobs of one call, its parts, share a row.
 */

import { NO_KEY } from '../../protocol/key.ts';
import type { RecordOf } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { AgeIndex } from './heap.ts';
import { PagedRows } from './paged-rows.ts';
import { REQUEST_KEPT_MS, type RequestEvent } from './requests.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export interface EnqueueRequestRow {
  /** When the last job of the request came. */
  readonly atMs: number;
  /** The key of the instance of each part, from the first; -1 for one that has not come. */
  readonly keys: readonly number[];
  /** The hash of the message, to detect a repeat with another one. Only for a SEND, from feature level 6 on. */
  readonly inputDigest?: string;
}

export class EnqueueRequests {
  readonly table: Table<string, EnqueueRequestRow>;
  readonly byAge: AgeIndex<EnqueueRequestRow>;

  constructor(undoLog: UndoLog, residency: Residency) {
    this.table = new Table('enqueue-requests', undoLog);
    this.byAge = new AgeIndex(new PagedRows(this.table, residency, { dateOf: ({ atMs }) => atMs }), REQUEST_KEPT_MS);
  }

  /** The instance that an earlier command with the same request id and part has started; -1 if there is none. */
  find(value: Value<'PROCESS_INSTANCE_CREATION'>): number {
    return this.table.get(nameOf(value))?.keys[value.enqueued.requestPart - 1] ?? NO_KEY;
  }

  /** What an earlier SEND with the same request id and the same reference to a run has done. */
  findSent(
    value: Value<'RUN'>,
  ): { readonly key: number; readonly isEnqueued: boolean; readonly inputDigest?: string | undefined } | undefined {
    const row = value.requestId === '' ? undefined : this.table.get(nameOfSend(value));
    const [key, startedKey] = row?.keys ?? [];
    return key === undefined ? undefined : { key, isEnqueued: startedKey !== undefined, inputDigest: row?.inputDigest };
  }

  /** Remembers a SEND. `keys` has the run that got the message, and has it a second time if the SEND has started that run. */
  rememberSent({ key, value, timestampMs: atMs }: RecordOf<'RUN'>): void {
    if (value.requestId === '') return;
    this.byAge.expireFew(atMs);
    const { isEnqueued, inputDigest } = value;
    this.table.put(nameOfSend(value), { atMs, keys: isEnqueued ? [key, key] : [key], ...(inputDigest !== '' && { inputDigest }) });
  }

  remember({ value, timestampMs: atMs }: RequestEvent<'PROCESS_INSTANCE_CREATION'>): void {
    const name = nameOf(value);
    const before = this.table.get(name)?.keys;
    if (before === undefined) this.byAge.expireFew(atMs);
    const index = value.enqueued.requestPart - 1;
    const keys = before?.slice() ?? [];
    while (keys.length < index) keys.push(-1);
    keys[index] = value.processInstanceKey;
    this.table.put(name, { atMs, keys });
  }
}

/** The request id in the name of a row. */
export function requestIdOf(name: string): string {
  return name.slice(name.indexOf('\n') + 1);
}

function nameOf({ tenantId, requestId }: Value<'PROCESS_INSTANCE_CREATION'>): string {
  return `${tenantId}\n${requestId}`;
}

/** The name of a SEND's row. It ends with the run's id, so that the scan for the ids that a cluster of a fleet still holds finds it. */
function nameOfSend({ tenantId, requestId, bpmnProcessId, businessId, processInstanceKey }: Value<'RUN'>): string {
  return `${JSON.stringify([tenantId, requestId, businessId === '' ? processInstanceKey : bpmnProcessId])}\n${businessId || requestId}`;
}
