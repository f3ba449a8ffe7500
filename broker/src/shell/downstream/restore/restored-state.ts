/**
 * Builds the state of a restored partition. It loads a base (a full backup) into a new store, and applies the log's events up to the cut,
 * the position to which the partition is restored. No command is processed again. To limit memory, waiting instances are written to the
 * store as pages, one row for each instance.
 */
import type { EngineConfig } from '../../../core/engine/processing/processing.ts';
import type { State } from '../../../core/engine/state/state.ts';
import type { RowChange } from '../../../core/engine/state/table.ts';
import { BatchReader } from '../../../core/protocol/batch-codec.ts';
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import type { OpenStore } from '../../partition/replica/state/log-and-state.ts';
import { StateMachine } from '../../partition/replica/state/state-machine.ts';
import type { StateStore } from '../../partition/store/state-store.ts';
import type { PartitionCut } from './cut.ts';
import { type Advance, RestoreError, type SourceBase } from './source.ts';
import { appendedBatches } from './source-log.ts';

/** Events after which the changed rows go to the store, and waiting instances leave the memory. */
const EVENTS_PER_COMMIT = 20_000;
/** Instances that become pages with one batch of the store. */
const PAGES_PER_COMMIT = 2_000;
/** Waiting instances that stay in memory. */
const WAITING_IN_MEMORY_MAX = 5_000;

/** What a replay has found besides the state. */
export interface Replayed {
  /** The last position before the first event that the restore drops. */
  readonly endPosition: number;
  /** The commands after the cut that must still be processed: above all the follow-up commands of the last ones before it. */
  readonly commands: readonly AnyRecord[];
}

/** Returns a result that is no problem. */
export function orThrow<T>(result: T): Exclude<T, Problem> {
  if (isProblem(result)) throw new RestoreError((result as Problem).problem);
  return result as Exclude<T, Problem>;
}

/** The state of a partition in a new store. It must be closed. */
export class RestoredState {
  readonly #store: StateStore;
  readonly #machine: StateMachine;
  /** Instances with higher keys are younger than the last commit. Most of them end soon, so they get no page yet. */
  #lastOldKey = -1;

  private constructor(store: StateStore, machine: StateMachine) {
    this.#store = store;
    this.#machine = machine;
  }

  /** `open` opens the new store. */
  static async from(base: SourceBase, config: EngineConfig, open: () => ReturnType<OpenStore>, advance: Advance): Promise<RestoredState> {
    const empty = orThrow(await open()).store;
    try {
      for await (const piece of base.pieces(advance)) orThrow(await empty.paste(piece));
    } catch (error) {
      await empty.close();
      throw error;
    }
    orThrow(await empty.close());
    return RestoredState.load(config, open);
  }

  /** Goes on with the state that a store has. */
  static async load(config: EngineConfig, open: () => ReturnType<OpenStore>): Promise<RestoredState> {
    const { store } = orThrow(await open());
    const machine = await StateMachine.load(config, store, WAITING_IN_MEMORY_MAX);
    if (isProblem(machine)) await store.close();
    return new RestoredState(store, orThrow(machine));
  }

  get state(): State {
    return this.#machine.engine.state;
  }

  /** The store has the effects of the commands up to here. */
  get storedPosition(): number {
    return this.#store.committedPosition;
  }

  /** The same after a power failure. */
  get durablePosition(): number {
    return this.#store.durablePosition;
  }

  /** Applies the events of all commands up to the cut. */
  async replay({ source, base, position, keptPosition }: PartitionCut, advance: Advance): Promise<Replayed> {
    const commands: AnyRecord[] = [];
    let firstLost: AnyRecord | undefined;
    let uncommitted = 0;
    for await (const batches of appendedBatches(source, { position: base.position + 1, endPosition: position }, advance)) {
      const events: AnyRecord[] = [];
      for (const record of batches.flatMap(({ body }) => new BatchReader(body).rest())) {
        const { recordType, sourcePosition } = record;
        if (recordType === 'COMMAND') {
          const isFollowUp = sourcePosition > 0 && sourcePosition <= position;
          if (record.position > position && (isFollowUp || record.position <= keptPosition)) commands.push(record);
        } else if (sourcePosition > position) firstLost ??= record;
        else if (sourcePosition > base.position) events.push(record);
      }
      await this.apply(events);
      // The follow-ups of a step are appended together with its events, so none comes later.
      if (firstLost !== undefined) break;
      uncommitted += events.length;
      if (uncommitted < EVENTS_PER_COMMIT) continue;
      uncommitted = 0;
      await this.#commit((events.at(-1) as AnyRecord).sourcePosition, this.#lastOldKey);
    }
    return { endPosition: firstLost === undefined ? source.lastPosition : firstLost.position - 1, commands };
  }

  async apply(events: readonly AnyRecord[]): Promise<void> {
    const { engine, pages } = this.#machine;
    let missing = engine.missingFor(events);
    for (let next = 0; next < events.length;) {
      if (missing !== undefined) orThrow(await pages.load(missing));
      missing = engine.replay(events[next] as AnyRecord);
      if (missing === undefined) next++;
    }
  }

  /** Stores the state as that of a position. It is durable when this resolves. */
  async store(position: number): Promise<void> {
    await this.#commit(position, Number.POSITIVE_INFINITY);
    orThrow(await this.#store.flush());
  }

  async close(): Promise<void> {
    await this.#store.close();
  }

  async #commit(position: number, lastOldKey: number): Promise<void> {
    const { pages, summaries } = this.#machine;
    this.#lastOldKey = this.state.partition.lastKey;
    do {
      const taken = pages.take(PAGES_PER_COMMIT, lastOldKey);
      const rows: RowChange[] = [];
      for (const table of this.state.tables.values()) table.takeDirty(rows);
      const { level } = this.state.partition;
      const changes = rows.concat(await pages.changesOf(taken));
      orThrow(await this.#store.commit(await summaries.addTo({ position, level, changes })));
      await pages.stored(taken);
    } while (this.state.pages.hasMore);
  }
}
