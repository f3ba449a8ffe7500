/**
 * The state of a replica as a machine that applies the log (Raft thesis 3.1). It begins with the rows
 * of the store, applies the events of committed batches, and keeps the commands that have no events
 * yet. A restart, a follower and a new leader use it in the same way.
 */

import { withoutCredentials } from '@millrace/proto/redaction';
import { Engine } from '../../../../core/engine/engine.ts';
import type { EngineConfig } from '../../../../core/engine/processing/processing.ts';
import type { MissingRows } from '../../../../core/engine/state/residency.ts';
import { definitionRecords, instanceRecords, type Moment, pageRecords, rowRecords } from '../../../../core/engine/state/state-records.ts';
import { BatchReader } from '../../../../core/protocol/batch-codec.ts';
import { LEVELS, rangeText } from '../../../../core/protocol/levels.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { eventNumberOf, isCommand } from '../../../../core/protocol/record-codec.ts';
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
/** The cache of parsed BPMN models may take this share of the memory budget, in addition to the budget. */
const MODELS_SHARE = 1 / 2;

/** What a leader continues with. */
export interface Backlog {
  /** The last command whose events are in the state. */
  readonly processedPosition: number;
  /**
   * Committed commands after it, in order. The leader processes them, with the same result as an
   * earlier leader.
   */
  readonly unprocessed: readonly AnyRecord[];
  /** Time stamp of the newest record; 0 without records. */
  readonly lastTimestampMs: number;
}

/** A batch with commands that may have no events yet. A follower gets their events soon, so only a new leader decodes them. */
interface CommandBatch {
  readonly bytes: Uint8Array;
  readonly lastCommandPosition: number;
}

/** An engine whose state follows the committed log. */
export class StateMachine {
  readonly engine: Engine;
  /** Pages waiting process instances out to the store, and back in. */
  readonly pages: PageStore;
  readonly summaries: SummaryStore;
  /** The state began with this position: it has the effects of all commands up to here. */
  #from: number;
  #batches = new CompleteBatches<Entry>();
  #commands: CommandBatch[] = [];
  #processedPosition: number;
  #appliedPosition: number;
  #lastTimestampMs = 0;
  #hasSeenCommand = false;
  /**
   * Records since the clock was last checked. The count continues across entries, because many small ones may follow each other without a
   * pause.
   */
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
   * Loads the state from the store. Waiting process instances stay there until they are needed, and at most `waitingInMemoryMax` of them
   * are kept in memory later. Without `options`, all other rows are loaded.
   */
  static async load(
    config: EngineConfig,
    store: StateStore,
    waitingInMemoryMax?: number,
    options?: MemoryOptions,
  ): Promise<StateMachine | Problem> {
    const budget = options?.budgets?.memory;
    const engine = new Engine({ ...config, redact: withoutCredentials }, budget && (() => (MODELS_SHARE * budget.bytes) / budget.replicas));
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
    return this.hasBacklog ? this.#processedPosition : Math.min(this.#appliedPosition, committedPosition);
  }

  /** Whether a committed command has no events yet. */
  get hasBacklog(): boolean {
    return this.#commands.length > 0;
  }

  /**
   * Applies a committed entry. Entries come in the order of the log. Changes of the members have no record.
   * Other work gets turns meanwhile, and then the state has a part of the entry. Rejects when the store cannot be read.
   */
  async apply(entry: Entry, pieces: Pieces): Promise<void> {
    const lastRecord = entry.kind === 'change' ? undefined : lastEntryOf(entry.bytes);
    for (const { bytes } of this.#batches.add(entry, lastRecord)) await this.#applyBatch(bytes, pieces);
    if (this.#batches.isWhole) this.#appliedPosition = entry.last;
    // Commands are processed in order, so those with events are in front.
    const next = this.#commands.findIndex(({ lastCommandPosition }) => lastCommandPosition > this.#processedPosition);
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
    const unprocessed: AnyRecord[] = [];
    for (const { bytes } of this.#commands)
      for (const reader = new BatchReader(bytes); reader.next();) {
        const command = isCommand(bytes, reader.start) ? reader.record() : undefined;
        if (command !== undefined && command.position > this.#processedPosition) unprocessed.push(command);
      }
    return { processedPosition: this.#processedPosition, unprocessed, lastTimestampMs: this.#lastTimestampMs };
  }

  /**
   * Takes the state back from a leader. It has the effects of all commands up to `processedPosition`,
   * and no others. The entries after that position must be applied next.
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
   * Applies the events of a batch. All are decoded first, so that a few reads can load all the paged-out rows that they need. The time
   * slices (`pieces`) are as long as a leader's: with shorter ones, a follower that shares its thread with busy leaders would fall behind.
   */
  async #applyBatch(bytes: Uint8Array, pieces: Pieces): Promise<void> {
    const events: AnyRecord[] = [];
    let lastCommandAt: number | undefined;
    const reader = new BatchReader(bytes, this.#firstNeeded(bytes));
    for (let at = reader.end; reader.next(); at = reader.end) {
      if (isCommand(bytes, reader.start)) {
        lastCommandAt = at;
        continue;
      }
      const event = reader.record();
      // An event has the time of its command.
      if (!this.#hasSeenCommand) this.#lastTimestampMs = event.timestampMs;
      if (event.sourcePosition > this.#from) events.push(event);
      if (this.#mustPause(pieces)) await pieces.next();
    }
    let missing = this.engine.missingFor(events);
    for (let next = 0; next < events.length;) {
      const problem =
        missing &&
        (await this.pages.loadAhead(missing, () => this.engine.missingFor(next === 0 ? events : events.slice(next, next + RECORDS_AHEAD))));
      if (problem !== undefined) throw new Error(problem.problem);
      missing = this.#applyEvent(events[next] as AnyRecord);
      if (missing === undefined) next++;
      if (this.#mustPause(pieces)) await pieces.next();
    }
    if (lastCommandAt !== undefined) this.#keepCommands(bytes, lastCommandAt);
  }

  #keepCommands(bytes: Uint8Array, lastAt: number): void {
    const reader = new BatchReader(bytes, lastAt);
    reader.next();
    const { position, timestampMs } = reader.record();
    this.#hasSeenCommand = true;
    // The time of the newest command counts, not the highest time, because an operator can set the log's time back.
    this.#lastTimestampMs = timestampMs;
    this.#commands.push({ bytes, lastCommandPosition: position });
  }

  /** Counts a record that was decoded or applied. */
  #mustPause(pieces: Pieces): boolean {
    this.#recordsSinceLook = (this.#recordsSinceLook + 1) % RECORDS_PER_LOOK;
    return this.#recordsSinceLook === 0 && pieces.isOver;
  }

  /** Applies an event, or returns the paged-out rows that must be loaded first. */
  #applyEvent(event: AnyRecord): MissingRows | undefined {
    const missing = this.engine.replay(event);
    if (missing === undefined) this.#processedPosition = Math.max(this.#processedPosition, event.sourcePosition);
    return missing;
  }
}
