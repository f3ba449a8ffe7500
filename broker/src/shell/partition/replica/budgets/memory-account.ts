/** One state's part in the memory budget: when it is weighed, and how much of it may come from the store at once. */
import type { State } from '../../../../core/engine/state/state.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { MemoryBudget } from './memory-budget.ts';

/** Shares of a replica's part of the budget. Changed rows are weighed when log and variables have grown by so much. */
const WEIGHED_EVERY = 1 / 16;
/** So many changed rows are written without a wait, because a batch is copied several times. */
const CHANGED_MAX = 1 / 8;
/** Entries that are applied before the rows are weighed again. After a crash, all of the log's tail comes at once. */
const APPLIED_MAX = 1 / 8;
/** Pages that are read before they are needed. */
const READ_AHEAD_MAX = 1 / 16;
/** Pages that are read between two batches of the store, while memory is short. */
const PAGED_IN_MAX = 1 / 8;
/** The size of a page is unknown until it is read. One with the largest request has so many bytes. */
const LARGE_PAGE_BYTES = 4 * 1024 * 1024;

export type MemoryOptions = Pick<OpenPartitionOptions, 'id' | 'metrics' | 'budgets'>;

export class MemoryAccount {
  readonly budget: MemoryBudget;
  readonly #state: State;
  readonly #options: MemoryOptions;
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

  /** The variables, messages and journal entries that have come into the state. The log can be far smaller: a batch has equal texts once. */
  get payloadBytes(): number {
    return this.#payloadBytes;
  }

  /** The part of {@link payloadBytes} that the budget may not know yet. */
  get unweighedBytes(): number {
    return this.#payloadBytes - this.#weighedPayloadBytes;
  }

  get pagesPerRead(): number {
    return Math.ceil(this.budget.bytes / LARGE_PAGE_BYTES);
  }

  get appliedBytesMax(): number {
    return APPLIED_MAX * this.#ownBytes;
  }

  get readAheadBytes(): number {
    return READ_AHEAD_MAX * this.#ownBytes;
  }

  /** Whether pages come into memory faster than they leave it. Then the store must write before more are read. */
  get isBehind(): boolean {
    return this.#pagedInBytes > PAGED_IN_MAX * this.#ownBytes && this.budget.isShort;
  }

  /** Whether the store should write now, so that memory becomes free. */
  get wantsWrite(): boolean {
    return this.#isWriteWanted || this.isBehind;
  }

  /** `appendedBytes`: see `Log.appendedBytes`. Rows that come and go between two weighings cost nothing. */
  logGrown(appendedBytes: number): void {
    // Large work ends with small records, and new work must not be refused for it until the next batch of the store.
    if (this.#freedBytes >= WEIGHED_EVERY * this.#ownBytes) this.report();
    const grownBytes = appendedBytes + this.#payloadBytes;
    if (grownBytes - this.#weighedAtBytes < WEIGHED_EVERY * this.#ownBytes) return;
    this.#weighedAtBytes = grownBytes;
    this.#weighedPayloadBytes = this.#payloadBytes;
    let changedBytes = 0;
    for (const table of this.#state.tables.values()) changedBytes += table.weighChanged();
    this.report();
    this.#isWriteWanted = this.budget.isShort || changedBytes > CHANGED_MAX * this.#ownBytes;
  }

  pagedIn(bytes: number): void {
    this.#pagedInBytes += bytes;
    this.report();
  }

  /** The changes were taken for a batch of the store. */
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

  get #ownBytes(): number {
    return this.budget.bytes / this.budget.replicas;
  }
}
