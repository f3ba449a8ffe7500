/**
 * Keeps what the request that created a process instance asked for, while the instance runs: tags, business id, an early end, an awaited
 * result, and the options of an enqueued job (a run). The indexes find instances by business id and by sequence. A sequence is a group of
 * runs that execute one after another.
 *
 * A row that is paged out is only in the store on disk; an engine step that needs it is undone, and repeated after the row is loaded.
 */

import { SEQUENCE_PREFIX } from '../../protocol/job-definition.ts';
import type { Value } from '../../protocol/value-types.ts';
import { PagedIndex, PagedRows, ROWS_AHEAD } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** One creation, kept while its instance runs. */
export interface CreationRow {
  readonly value: Value<'PROCESS_INSTANCE_CREATION'>;
  /** A called process inherits its caller's tags and business id, so that id does not count as unique. */
  readonly isCalled?: boolean;
}

/** In `fetchVariables` of a creation: its result has all variables. No variable can have this name. */
export const ALL_VARIABLES = '*';

/** A business id with the tenant and the process within which it is unique. */
export type BusinessId = Pick<CreationRow['value'], 'tenantId' | 'bpmnProcessId' | 'businessId'>;

export function isInSequence({ enqueued }: CreationRow['value']): boolean {
  return enqueued.idScope === SEQUENCE_PREFIX;
}

/** Creations by process instance key, while the instance runs. */
export class Creations {
  readonly table: Table<number, CreationRow>;
  readonly paged: PagedRows<number, CreationRow>;
  readonly #byBusinessId;
  readonly #byAwaiting;
  readonly #bySequence;

  constructor(undoLog: UndoLog, residency: Residency) {
    this.table = new Table('creations', undoLog);
    this.paged = new PagedRows(this.table, residency);
    this.#byBusinessId = new PagedIndex(this.paged, ({ value, isCalled }) =>
      value.businessId === '' || isCalled === true ? [] : [businessName(value.tenantId, value.bpmnProcessId, value.businessId)],
    );
    this.#bySequence = new PagedIndex(this.paged, ({ value, isCalled }) =>
      isInSequence(value) && isCalled !== true ? [businessName(value.tenantId, '', value.businessId)] : [],
    );
    this.#byAwaiting = new PagedIndex(this.paged, ({ value }) => (value.awaitedBy > 0 ? [value.awaitedBy] : []));
  }

  /** The creation of a running instance whose result this request awaits. */
  awaitedBy(requestId: number): CreationRow | undefined {
    const key = this.#byAwaiting.first(requestId);
    return key === undefined ? undefined : this.table.get(key);
  }

  get(processInstanceKey: number | undefined): CreationRow | undefined {
    return this.table.get(processInstanceKey);
  }

  /**
   * Adds a called process with the tags and the business id of its caller, unless it has its own.
   */
  addCalled(processInstanceKey: number, bpmnProcessId: string, callerKey: number): void {
    const caller = this.table.get(callerKey);
    if (caller === undefined || this.table.get(processInstanceKey) !== undefined) return;
    const value = {
      ...caller.value,
      processInstanceKey,
      bpmnProcessId,
      requestId: '',
      awaitedBy: 0,
      fetchVariables: [],
      startInstructions: [],
      runtimeInstructions: [],
    };
    this.table.put(processInstanceKey, { value, isCalled: true });
  }

  /** Whether a root instance of the process is running with this business id. */
  isRunning(tenantId: string, bpmnProcessId: string, businessId: string): boolean {
    return this.holderOf(businessName(tenantId, bpmnProcessId, businessId)) !== undefined;
  }

  /** The running instances that were not called and have the business id of a creation, the oldest first. */
  runningWith({ tenantId, bpmnProcessId, businessId }: BusinessId): readonly number[] {
    return this.#byBusinessId.keys(businessName(tenantId, bpmnProcessId, businessId));
  }

  /** The oldest run of a sequence. */
  firstOfSequence({ tenantId, businessId }: BusinessId): number | undefined {
    return this.#bySequence.first(businessName(tenantId, '', businessId));
  }

  /** Whether a sequence has more than one run. */
  hasSeveralInSequence({ tenantId, businessId }: BusinessId): boolean {
    const name = businessName(tenantId, '', businessId);
    if (this.#bySequence.resident.keys(name).length > 1) return true;
    this.paged.require(this.#bySequence.paged.of(name, 2));
    return false;
  }

  /** The paged-out rows that {@link runningWith} needs. */
  pagedWith({ tenantId, bpmnProcessId, businessId }: Value<'PROCESS_INSTANCE_CREATION'>): readonly number[] {
    return this.paged.size === 0 ? [] : this.#byBusinessId.paged.of(businessName(tenantId, bpmnProcessId, businessId));
  }

  /** Stops the step unless the rows with these {@link businessNames} are in memory, so that they are loaded with one read. */
  requireHolders(names: readonly string[]): void {
    this.paged.require(names.flatMap((name) => this.#byBusinessId.paged.of(name)));
  }

  /** The running instance that has one of the {@link businessNames}. */
  holderOf(name: string): number | undefined {
    return this.#byBusinessId.first(name);
  }

  /** Tenant, process id and business id of each running instance that was not called, with line feeds between them. */
  *businessNames(): Iterable<string> {
    yield* this.#byBusinessId.resident.groups();
    this.paged.require(this.#byBusinessId.paged.hashes.range(0, Number.POSITIVE_INFINITY, ROWS_AHEAD));
  }

  /**
   * Moves the instance to another definition. The elements after which it ends follow the mapping.
   * An element without a mapping keeps its id, unless another element is mapped to this id.
   */
  migrate(processInstanceKey: number, bpmnProcessId: string, mapping: Value<'PROCESS_INSTANCE_MIGRATION'>['mappingInstructions']): void {
    const row = this.table.get(processInstanceKey);
    if (row === undefined) return;
    const targets = new Map(mapping.map(({ sourceElementId, targetElementId }) => [sourceElementId, targetElementId]));
    const taken = new Set(targets.values());
    const runtimeInstructions = row.value.runtimeInstructions.flatMap(({ afterElementId: source }) => {
      const afterElementId = targets.get(source) ?? (taken.has(source) ? undefined : source);
      return afterElementId === undefined ? [] : [{ afterElementId }];
    });
    this.table.put(processInstanceKey, { ...row, value: { ...row.value, bpmnProcessId, runtimeInstructions } });
  }

  /** Gives a pending run the options of a later call with the same id. It keeps its id reservation. */
  setOptions(processInstanceKey: number, options: CreationRow['value']['enqueued']): void {
    const row = this.table.get(processInstanceKey);
    if (row === undefined) return;
    const { runKey, keptUntilMs } = row.value.enqueued;
    const enqueued = { ...options, runKey, keptUntilMs };
    this.table.put(processInstanceKey, { ...row, value: { ...row.value, enqueued } });
  }

  /** Links a run to the id reservation `runKey`. It keeps its other options. */
  setRunKey(processInstanceKey: number, runKey: bigint): void {
    const row = this.table.get(processInstanceKey);
    if (row === undefined) return;
    this.table.put(processInstanceKey, { ...row, value: { ...row.value, enqueued: { ...row.value.enqueued, runKey } } });
  }

  add(processInstanceKey: number, value: Value<'PROCESS_INSTANCE_CREATION'>): void {
    const { isCalled, tags, businessId, runtimeInstructions, fetchVariables } = value;
    if (!isCalled && tags.length + businessId.length + runtimeInstructions.length + fetchVariables.length === 0) return;
    const slim = value.variables === '{}' ? value : { ...value, variables: '{}' };
    this.table.put(processInstanceKey, isCalled ? { value: slim, isCalled } : { value: slim });
  }
}

function businessName(tenantId: string, bpmnProcessId: string, businessId: string): string {
  return `${tenantId}\n${bpmnProcessId}\n${businessId}`;
}
