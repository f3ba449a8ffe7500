/** Request ids of clients: with one, a command can be repeated safely. */

import { counterOfKey } from '../../protocol/key.ts';
import type { RecordOf } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { indexBy } from './group-index.ts';
import { AgeIndex } from './heap.ts';
import { PagedRows } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** How long a request id is remembered. Milliseconds. */
export const REQUEST_KEPT_MS = 10 * 60_000;

const DEFAULT_TENANT = '<default>';

/** The value types whose commands can carry a request id. */
type RequestType = 'PROCESS_INSTANCE_CREATION' | 'MESSAGE' | 'MESSAGE_CORRELATION' | 'CONDITIONAL_EVALUATION';

/** A command that can carry a request id, or an event that answers one. */
export type RequestRecord = { [T in RequestType]: RecordOf<T> }[RequestType];

/** As much of it as the table needs. */
export type RequestEvent<Type extends RequestType = RequestType> = {
  [T in Type]: Pick<RecordOf<T>, 'valueType' | 'intent' | 'key' | 'timestampMs' | 'value'>;
}[Type];

/** The event that answered a request; CORRELATING while there is no answer yet. */
export interface RequestRow {
  readonly valueType: RequestType;
  readonly intent: RequestEvent['intent'];
  readonly key: number;
  /** Without its variables. */
  readonly value: RequestEvent['value'];
  readonly atMs: number;
  /** What the caller of a create has waited for. */
  readonly result?: Value<'PROCESS_INSTANCE_RESULT'>;
}

/**
 * The answers of commands that carried a request id. A repeat of such a command writes nothing and
 * gets the same answer. Creates have a table of their own: data folders of version 0.1 hold them so.
 */
export class Requests {
  readonly creates: Table<string, RequestRow>;
  readonly table: Table<string, RequestRow>;
  readonly createsByAge: AgeIndex<RequestRow>;
  readonly byAge: AgeIndex<RequestRow>;
  readonly #correlating;

  constructor(undoLog: UndoLog, residency: Residency) {
    this.creates = new Table('create-requests', undoLog);
    this.table = new Table('requests', undoLog);
    const paging = { dateOf: ({ atMs }: RequestRow) => atMs, stays: ({ intent }: RequestRow) => intent === 'CORRELATING' };
    this.createsByAge = new AgeIndex(new PagedRows(this.creates, residency, paging), REQUEST_KEPT_MS);
    this.byAge = new AgeIndex(new PagedRows(this.table, residency, paging), REQUEST_KEPT_MS);
    this.#correlating = indexBy(this.table, (row) => (row.intent === 'CORRELATING' ? row.key : undefined));
  }

  /** What an earlier command with the same request id led to. */
  find(record: RequestEvent): RequestRow | undefined {
    const { valueType, value } = record;
    const hasId = value.requestId !== '' || (valueType === 'PROCESS_INSTANCE_CREATION' && value.awaitedBy > 0);
    return hasId ? this.#tableOf(record).get(nameOf(record)) : undefined;
  }

  /** Does the same as {@link find} for a create with a request id. */
  ofCreate(tenantId: string, requestId: string): RequestRow | undefined {
    return this.creates.get(nameOfCreate(tenantId, requestId));
  }

  /** The request of a message that a client correlates and that nobody has taken yet. */
  correlating(messageKey: number): RequestRow['value'] | undefined {
    const name = this.#correlating.first(messageKey);
    return name === undefined ? undefined : this.table.get(name)?.value;
  }

  /**
   * Remembers an event as the answer of its request, and removes a few rows that are old enough.
   */
  remember(record: RequestEvent): void {
    if (record.value.requestId === '') return;
    const byAge = isCreate(record) ? this.createsByAge : this.byAge;
    byAge.expireFew(record.timestampMs);
    const { valueType, intent, key, timestampMs: atMs } = record;
    this.#tableOf(record).put(nameOf(record), { valueType, intent, key, value: { ...record.value, variables: '{}' }, atMs });
  }

  /**
   * Remembers the result of an instance as long as the request that created it. If the client gave no request id, it is remembered under
   * the gateway's number for the request (`awaitedBy`).
   */
  rememberResult(value: Value<'PROCESS_INSTANCE_CREATION'>, result: Value<'PROCESS_INSTANCE_RESULT'>, atMs: number): void {
    const name = creationName(value);
    const row = this.creates.get(name);
    if (row !== undefined) return this.creates.put(name, { ...row, result });
    if (value.requestId !== '' || value.awaitedBy === 0) return;
    this.createsByAge.expireFew(atMs);
    this.creates.put(name, {
      valueType: 'PROCESS_INSTANCE_CREATION',
      intent: 'CREATED',
      key: value.processInstanceKey,
      value,
      atMs,
      result,
    });
  }

  /** The request came to nothing: a repeat tries again. */
  delete(record: RequestEvent): void {
    if (record.value.requestId !== '') this.#tableOf(record).delete(nameOf(record));
  }

  #tableOf(record: RequestEvent): Table<string, RequestRow> {
    return isCreate(record) ? this.creates : this.table;
  }
}

function isCreate({ valueType }: RequestEvent): boolean {
  return valueType === 'PROCESS_INSTANCE_CREATION';
}

/**
 * Tenants choose their request ids without knowing of each other, so the tenant is part of the
 * name. Creates of the default tenant are known by the id alone, as version 0.1 stored them.
 */
function nameOf(record: RequestEvent): string {
  const { valueType, value } = record;
  return valueType === 'PROCESS_INSTANCE_CREATION' ? creationName(value) : `${valueType}\n${value.tenantId}\n${value.requestId}`;
}

function creationName({ tenantId, requestId, awaitedBy }: Value<'PROCESS_INSTANCE_CREATION'>): string {
  return requestId === '' ? `AWAITED\n${awaitedBy}` : nameOfCreate(tenantId, requestId);
}

function nameOfCreate(tenantId: string, requestId: string): string {
  return tenantId === DEFAULT_TENANT ? requestId : `PROCESS_INSTANCE_CREATION\n${tenantId}\n${requestId}`;
}

/**
 * Whether a new enqueued job reserves its id for longer than requests are remembered. The reservation then records the request id, too,
 * which saves a row for each job.
 */
export function notesRequest({ requestId, enqueued, processInstanceKey }: Value<'PROCESS_INSTANCE_CREATION'>): boolean {
  const reservesId = enqueued.runKey >= 0n && counterOfKey(enqueued.runKey) === processInstanceKey;
  // For a job in a sequence, `runKey` is that of the sequence's reservation, which does not last for `keepIdMs`.
  return reservesId && enqueued.inSequence.id === '' && requestId !== '' && enqueued.keepIdMs >= REQUEST_KEPT_MS;
}
