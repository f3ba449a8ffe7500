/**
 * After an operator has erased data, removes its bytes from the files of one replica: it compacts the store, and cuts the log at the
 * erasure. Each replica does that by itself, also while its partition is idle.
 */

import type { Log } from '../../log/log.ts';
import { diskFailure } from '../../log/problem.ts';
import { purgeBefore } from '../../log/purge.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { LogRetentions } from '../log-retentions.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import type { ReplicaHealth } from '../replica-health.ts';

/** Pause after the store or the disk has refused, in milliseconds. */
const RETRY_MS = 60_000;
/** An empty file in the folder of the log has this name and the position of the last purge. Without it, the purge is repeated. */
const MARK = 'purged-';

export interface PurgeParts {
  readonly options: Pick<OpenPartitionOptions, 'id' | 'log' | 'platform'>;
  readonly log: Log;
  readonly store: StateStore;
  readonly retentions: LogRetentions;
  readonly health: ReplicaHealth;
  /** Called when the log has a new first position. */
  logDeleted(): void;
}

export class Purge {
  readonly #parts: PurgeParts;
  /** The position of the last erasure of which both log and store are purged. Undefined until it was read from the disk. */
  #position: number | undefined;
  /** The same for the store alone. Its purge does not wait for readers that still need the log. */
  #storePosition = 0;
  #isRunning = false;
  #isStopped = false;
  #retryAtMs = 0;
  #problem = '';

  constructor(parts: PurgeParts) {
    this.#parts = parts;
  }

  /** Call it when the store has a state without the data of the erasure at this position. Begins the purge, unless it runs or is done. */
  look(position: number): void {
    const { options, log } = this.#parts;
    const { clock } = options.platform;
    if (position <= (this.#position ?? 0) || this.#isRunning || this.#isStopped || clock.monotonicMs() < this.#retryAtMs) return;
    this.#isRunning = true;
    void this.#run(position)
      .catch((error: unknown) => this.#refused(diskFailure(`purge ${log.directory}`, error).problem))
      .finally(() => {
        this.#isRunning = false;
      });
  }

  /** Call it before log and store are closed. What is under way ends with them. */
  stop(): void {
    this.#isStopped = true;
  }

  async #run(position: number): Promise<void> {
    const { options, log, store, retentions, health } = this.#parts;
    this.#position ??= Math.max(0, ...this.#marks().map((name) => Number(name.slice(MARK.length)) || 0));
    // A snapshot that was copied from another replica may be ahead of this replica's log.
    if (position <= this.#position || position > log.flushedPosition) return;
    if (health.disk.isFull) return this.#waits('the disk is nearly full: free space');
    if (position > this.#storePosition) {
      const problem = await store.purge();
      if (problem !== undefined) return this.#refused(problem.problem);
      this.#storePosition = position;
    }
    if (this.#isStopped) return;
    const held = position > log.firstPosition ? retentions.against(position, log) : [];
    if (held.length > 0) return this.#waits(`the log is kept for its ${held.join(' and ')}${retentions.explain(position, log)}`);
    const { firstPosition } = log;
    const problem = await purgeBefore(log, position);
    if (this.#isStopped) return;
    retentions.logShortened(firstPosition, log);
    this.#parts.logDeleted();
    if (problem !== undefined) return this.#refused(problem.problem);
    for (const name of this.#marks()) log.disk.remove(`${log.directory}/${name}`);
    log.disk.open(`${log.directory}/${MARK}${position}`, 'create').close();
    this.#position = position;
    this.#problem = '';
    options.log.info({ partition: options.id, position }, 'erased data was removed from the log and the state store');
  }

  #marks(): readonly string[] {
    const { disk, directory } = this.#parts.log;
    return disk.list(directory).filter((name) => name.startsWith(MARK));
  }

  #refused(problem: string): void {
    this.#retryAtMs = this.#parts.options.platform.clock.monotonicMs() + RETRY_MS;
    this.#waits(problem);
  }

  #waits(problem: string): void {
    const { id, log } = this.#parts.options;
    if (problem !== this.#problem && !this.#isStopped)
      log.warn({ partition: id }, `erased data is still in the files of this replica, which tries again, because ${problem}`);
    this.#problem = problem;
  }
}
