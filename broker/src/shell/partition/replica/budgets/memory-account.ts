/**
 * Reports the size of one replica's state to the memory budget of the process. Estimating the size of rows ("weighing") takes time, so
 * it happens in steps. The account also limits how much the state may grow before the store writes and rows can be paged out.
 *
 * The store is the state's copy on disk. A row that is "paged out" is only there, and a "page" has all rows of one process instance.
 */
import type { State } from '../../../../core/engine/state/state.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { MemoryBudget } from './memory-budget.ts';

/**
 * The share of a replica's part of the budget that may come into memory between two batches of the store: as changed rows, as log
 * entries that are applied, or as pages that are read. It is small because a batch is copied several times.
 */
const BATCH_SHARE = 1 / 8;
/** The size of a page is unknown until it is read. One with the largest request has so many bytes. */
const LARGE_PAGE_BYTES = 4 * 1024 * 1024;

export type MemoryOptions = Pick<OpenPartitionOptions, 'id' | 'metrics' | 'budgets'>;

export class MemoryAccount {
  readonly budget: MemoryBudget;
  readonly #state: State;
  readonly #options: MemoryOptions;
  /** The sum of appended log and payload at the last weighing. */
  #weighedAtBytes = 0;
  #payloadBytes = 0;
  #weighedPayloadBytes = 0;
  /** Payload that has left the state since the last report. */
  #freedBytes = 0;
  #pagedInBytes = 0;
  #isWriteWanted = false;

  constructor(budget: MemoryBudget, state: State, options: MemoryOptions) {
    this.budget = budget;
    this.#state = state;
    this.#options = options;
    options.metrics['memoryBudgetBytes'] = budget.bytes;
    state.variables.table.watch((_key, before, after) => {
      this.#payloadBytes += after?.value.length ?? 0;
      this.#freedBytes += before?.value.length ?? 0;
    });
    state.jobs.table.watch((_key, before, after) => {
      if (before === undefined) this.#payloadBytes += after?.input?.length ?? 0;
      else if (after === undefined) this.#freedBytes += before.input?.length ?? 0;
    });
    state.journals.entries.watch((_key, before, after) => {
      if (before === undefined && !state.journals.paged.isMoving) this.#payloadBytes += after?.value.value.length ?? 0;
      if (after === undefined) this.#freedBytes += before?.value.value.length ?? 0;
    });
    state.messages.table.watch((_key, before, after) => {
      if (after !== undefined && !state.messages.paged.isMoving) this.#payloadBytes += after.value.variables.length;
      if (after === undefined) this.#freedBytes += before?.value.variables.length ?? 0;
    });
    this.report();
  }

  /** Total size of the variables, messages and journal entries ever added. The log can be far smaller: a batch stores equal strings once. */
  get payloadBytes(): number {
    return this.#payloadBytes;
  }

  /** The part of {@link payloadBytes} that the budget may not know yet. */
  get unweighedBytes(): number {
    return this.#payloadBytes - this.#weighedPayloadBytes;
  }

  /** How many pages one read of the store may fetch. */
  get pagesPerRead(): number {
    return Math.ceil(this.budget.bytes / LARGE_PAGE_BYTES);
  }

  /** The most log that is applied before the rows are weighed again. After a crash, the whole tail of the log arrives at once. */
  get batchBytes(): number {
    return (BATCH_SHARE * this.budget.bytes) / this.budget.replicas;
  }

  /** The most that is read from the store before it is needed, and the growth after which the rows are weighed. */
  get stepBytes(): number {
    return this.batchBytes / 2;
  }

  /** Whether pages come into memory faster than they leave it. Then the store must write before more are read. */
  get isBehind(): boolean {
    return this.#pagedInBytes > this.batchBytes && this.budget.isShort;
  }

  /** Whether the store should write now, so that memory becomes free. */
  get wantsWrite(): boolean {
    return this.#isWriteWanted || this.isBehind;
  }

  /** Weighs the changed rows if the state has grown by a step. `appendedBytes`: all bytes that the log has taken since it was opened. */
  logGrown(appendedBytes: number): void {
    // Small records can free much memory. Report that now, or new work would be refused until the next batch of the store.
    if (this.#freedBytes >= this.stepBytes) this.report();
    const grownBytes = appendedBytes + this.#payloadBytes;
    if (grownBytes - this.#weighedAtBytes < this.stepBytes) return;
    this.#weighedAtBytes = grownBytes;
    this.#weighedPayloadBytes = this.#payloadBytes;
    let changedBytes = 0;
    for (const table of this.#state.tables.values()) changedBytes += table.weighChanged();
    this.report();
    this.#isWriteWanted = this.budget.isShort || changedBytes > this.batchBytes;
  }

  pagedIn(bytes: number): void {
    this.#pagedInBytes += bytes;
    this.report();
  }

  /** Call it when the changed rows have been collected for a batch of the store. */
  taken(): void {
    this.#weighedPayloadBytes = this.#payloadBytes;
    this.#pagedInBytes = 0;
    this.#isWriteWanted = false;
    this.report();
  }

  /** Tells the budget what the rows weigh. */
  report(): void {
    const { id, metrics } = this.#options;
    this.#freedBytes = 0;
    metrics['memoryBytes'] = this.budget.note(id, this.#state);
  }
}
