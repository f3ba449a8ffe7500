/**
 * The state of a replica as a machine that applies the log (Raft thesis 3.1). It begins with the rows
 * of the store, applies the events of committed batches, and keeps the commands that have no events
 * yet. A restart, a follower and a new leader use it in the same way.
 */

import { Engine } from '../../../../core/engine/engine.ts';
import type { EngineConfig } from '../../../../core/engine/processing.ts';
import type { MissingRows } from '../../../../core/engine/state/residency.ts';
import { definitionRecords, instanceRecords, type Moment, pageRecords, rowRecords } from '../../../../core/engine/state-records.ts';
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import { LEVELS, rangeText } from '../../../../core/protocol/levels.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { eventNumberOf } from '../../../../core/protocol/record-codec.ts';
import type { Entry } from '../../../../core/raft/types.ts';
import type { Pieces } from '../../../platform/event-loop.ts';
import { lastEntryOf } from '../../log/batch.ts';
import type { Snapshot } from '../../store/snapshot.ts';
import type { StateStore } from '../../store/state-store.ts';
import { MemoryAccount, type MemoryOptions } from '../budgets/memory-account.ts';
import { CompleteBatches } from '../raft/complete-batches.ts';
import { loadTables } from './load-tables.ts';
import { PageStore, RECORDS_AHEAD, WAITING_IN_MEMORY_MAX } from './page-store.ts';
import { SummaryStore } from './summary-store.ts';

/**
 * Records that are decoded or applied between two looks at the clock: below 1 ms, and some milliseconds until V8 has
 * optimized the code. One entry can have more than 10,000.
 */
const RECORDS_PER_LOOK = 250;
/** Executable models may take this share of the memory budget, on top of it. */
const MODELS_SHARE = 1 / 2;

/** What a leader continues with. */
export interface Backlog {
  /** The last command whose events are in the state. */
  readonly processedPosition: number;
  /**
   * Committed commands behind it, in order. The leader processes them, with the same result as an
   * earlier leader.
   */
  readonly unprocessed: readonly AnyRecord[];
  /** Time stamp of the newest record; 0 without records. */
  readonly lastTimestampMs: number;
}

/** An engine whose state follows the committed log. */
export class StateMachine {
  readonly engine: Engine;
  /** The process instances that wait. */
  readonly pages: PageStore;
  readonly summaries: SummaryStore;
  /** The state began with this position: it has the effects of all commands up to here. */
  #from: number;
  #batches = new CompleteBatches<Entry>();
  #commands: AnyRecord[] = [];
  #processedPosition: number;
  #appliedPosition: number;
  #lastTimestampMs = 0;
  #hasSeenCommand = false;
  /** It goes on across entries, because small ones may follow each other without a turn. */
  #recordsSinceLook = 0;

  private constructor(engine: Engine, pages: PageStore, summaries: SummaryStore, position: number) {
    this.engine = engine;
    this.pages = pages;
    this.summaries = summaries;
    this.#from = position;
    this.#processedPosition = position;
    this.#appliedPosition = position;
  }

  /**
   * Loads the state that the store has. Process instances that wait are loaded when they are needed.
   * `waitingInMemoryMax`: see {@link OpenPartitionOptions}. Without `options`, all other rows are in memory.
   */
  static async load(
    config: EngineConfig,
    store: StateStore,
    waitingInMemoryMax?: number,
    options?: MemoryOptions,
  ): Promise<StateMachine | Problem> {
    const budget = options?.budgets?.memory;
    const engine = new Engine(config, budget && (() => (MODELS_SHARE * budget.bytes) / budget.replicas));
    const summaries = await SummaryStore.open(engine.state, store);
    if (isProblem(summaries)) return summaries;
    const problem =
      (options && (await summaries.pageOutAbove(waitingInMemoryMax ?? WAITING_IN_MEMORY_MAX))) ??
      (await loadTables(engine.state, store, options));
    if (problem !== undefined) return problem;
    const { level } = engine.state.partition;
    const { levels = LEVELS, partitionId } = config;
    if (level > levels.max)
      return {
        problem: `partition ${partitionId} is at feature level ${level}, and this build supports ${rangeText(levels)}: upgrade this broker`,
      };
    const memory = options?.budgets && new MemoryAccount(options.budgets.memory, engine.state, options);
    const pages = await PageStore.open(engine.state, store, { waitingInMemoryMax, memory });
    return isProblem(pages) ? pages : new StateMachine(engine, pages, summaries, store.committedPosition);
  }

  get processedPosition(): number {
    return this.#processedPosition;
  }

  /** The state has the effects of all records up to here. */
  get appliedPosition(): number {
    return this.#appliedPosition;
  }

  /** Everything up to here is done. Commands without events may still be under way at the leader. */
  donePosition(committedPosition: number): number {
    return this.#commands.length === 0 ? Math.min(this.#appliedPosition, committedPosition) : this.#processedPosition;
  }

  /** Whether no batch waits for its continuation, so the state can be stored. */
  get isWhole(): boolean {
    return this.#batches.isWhole;
  }

  /**
   * Applies a committed entry. Entries come in the order of the log. Changes of the members have no record.
   * Other work gets turns meanwhile, and then the state has a part of the entry. Rejects when the store cannot be read.
   */
  async apply(entry: Entry, pieces: Pieces): Promise<void> {
    const lastRecord = entry.kind === 'change' ? undefined : lastEntryOf(entry.bytes);
    for (const { bytes } of this.#batches.add(entry, lastRecord))
      await this.#applyBatch(new BatchReader(bytes, this.#firstNeeded(bytes)), pieces);
    if (this.isWhole) this.#appliedPosition = entry.last;
    // Commands are processed in order, so those with events are in front.
    const next = this.#commands.findIndex(({ position }) => position > this.#processedPosition);
    if (next !== 0) this.#commands.splice(0, next < 0 ? this.#commands.length : next);
  }

  /** Describes the state as events of this moment. */
  snapshot(moment: Moment): Snapshot<AnyRecord> {
    const { state } = this.engine;
    const definitions = definitionRecords(state, moment);
    const pagedItems = new Map<number | string, object>();
    const instances = instanceRecords(state, moment, pagedItems);
    const items = this.pages.rows.scan(state.pagedTables.filter(({ table }) => table.name === 'batch-items'));
    const [waiting, others] = [this.pages.scanInstances(), this.pages.rows.scan()];
    const close = async (): Promise<void> => void (await Promise.all([waiting, items, others].map((scan) => scan.close())));
    const records = async function* (): AsyncIterable<AnyRecord> {
      yield* definitions;
      for await (const rows of waiting.pages) yield* pageRecords(rows, moment);
      for await (const { key, row } of items.rows) pagedItems.set(key, row);
      yield* instances;
      for await (const row of others.rows) yield* rowRecords(row, moment);
    };
    return { position: moment.position, chunks: records(), close };
  }

  /** What a leader continues with. The machine must not apply anything while the leader works. */
  backlog(): Backlog {
    return { processedPosition: this.#processedPosition, unprocessed: this.#commands, lastTimestampMs: this.#lastTimestampMs };
  }

  /**
   * Takes the state back from a leader. It has the effects of all commands up to `processedPosition`,
   * and no others. The entries behind that position must be applied next.
   */
  resume(processedPosition: number): void {
    this.engine.forgetCallers();
    this.#from = processedPosition;
    this.#processedPosition = processedPosition;
    this.#appliedPosition = processedPosition;
    this.#hasSeenCommand = false;
    this.#commands = [];
    this.#batches = new CompleteBatches();
  }

  /**
   * Returns where to begin in a batch. After a start, the first batch begins with events that the stored state has
   * already, often thousands. Events are in the order of their commands, so the last one tells about all.
   */
  #firstNeeded(bytes: Uint8Array): number {
    if (this.#processedPosition > this.#from) return 0;
    let last = 0;
    let next = 0;
    for (const reader = new BatchReader(bytes); reader.next() && eventNumberOf(bytes, reader.start) >= 0; next = reader.end) last = next;
    const reader = new BatchReader(bytes, last);
    return last > 0 && reader.next() && reader.record().sourcePosition <= this.#from ? last : 0;
  }

  /**
   * The whole batch is decoded first, so that few reads bring all its pages. Pieces are as long as those of a leader: with
   * shorter ones, a follower beside busy leaders would fall behind.
   */
  async #applyBatch(reader: BatchReader, pieces: Pieces): Promise<void> {
    const records: AnyRecord[] = [];
    while (reader.next()) {
      records.push(reader.record());
      if (this.#mustPause(pieces)) await pieces.next();
    }
    const events = records.filter((record) => record.recordType !== 'COMMAND' && record.sourcePosition > this.#from);
    let missing = this.engine.missingFor(events);
    for (let next = 0; next < records.length; ) {
      const problem =
        missing &&
        (await this.pages.loadAhead(missing, () =>
          this.engine.missingFor(next === 0 ? events : records.slice(next, next + RECORDS_AHEAD)),
        ));
      if (problem !== undefined) throw new Error(problem.problem);
      missing = this.#applyRecord(records[next] as AnyRecord);
      if (missing === undefined) next++;
      if (this.#mustPause(pieces)) await pieces.next();
    }
  }

  /** Counts a record that was decoded or applied. */
  #mustPause(pieces: Pieces): boolean {
    this.#recordsSinceLook = (this.#recordsSinceLook + 1) % RECORDS_PER_LOOK;
    return this.#recordsSinceLook === 0 && pieces.isOver;
  }

  /** Returns what the record needs before it can be applied. */
  #applyRecord(record: AnyRecord): MissingRows | undefined {
    // Not the highest one, because an operator can reset the time. An event has the time of its command.
    this.#hasSeenCommand ||= record.recordType === 'COMMAND';
    if (record.recordType === 'COMMAND' || !this.#hasSeenCommand) this.#lastTimestampMs = record.timestampMs;
    if (record.recordType === 'COMMAND') {
      if (record.position > this.#from) this.#commands.push(record);
    } else if (record.sourcePosition > this.#from) {
      const missing = this.engine.replay(record);
      if (missing !== undefined) return missing;
      this.#processedPosition = Math.max(this.#processedPosition, record.sourcePosition);
    }
    return undefined;
  }
}
