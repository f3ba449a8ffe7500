/** The health of a replica, as its status and its log messages report it to operators: whether it works, and why not. */

import type { State } from '../../../core/engine/state/state.ts';
import type { DiskState } from '../../../core/membership/properties.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import { measureSpace } from '../../platform/disk.ts';
import type { Log } from '../log/log.ts';
import type { StateStore } from '../store/state-store.ts';
import { DiskMonitor } from './disk-monitor.ts';
import type { LogRetentions } from './log-retentions.ts';
import type { OpenPartitionOptions } from './open-options.ts';
import type { PartitionStatus } from './partition.ts';

/** What operators read while the disk is nearly full. */
export const DISK_FULL_WARNING =
  'the disk is nearly full: commands that create work are refused, and commands that end work are accepted. Free space, let workers complete jobs, or let the broker delete old history with --keep-free-percent';

/** What operators read while a replica cannot follow the others. */
const REPLICATION_STOPPED_WARNING =
  'the disk is full: this replica gets nothing more from the leader until there is space, and does not count as a copy. Free space';

/** What operators read while a sync does not end. */
const DISK_HANGS_WARNING = 'the disk does not answer: a sync of the log has not ended, so no command is committed here. Check the disk';

/** Least time between two equal warnings about failed runs, in milliseconds. */
const PILE_WARNING_MS = 600_000;

/** The health of one replica. It writes each change to the log of the broker. */
export class ReplicaHealth {
  readonly disk: DiskMonitor;
  /** The size of the payloads that have entered the state since the store was last flushed. The snapshot writer keeps it up to date. */
  unflushedPayloadBytes = 0;
  readonly #options: OpenPartitionOptions;
  #storeProblem = '';
  #isStoreFailed = false;
  #isReplicationStopped = false;
  readonly #pileWarnedAtMs = new Map<string, number>();

  constructor(options: OpenPartitionOptions, log: () => Log, store: () => StateStore, retentions: LogRetentions) {
    this.#options = options;
    const { id, metrics, platform, budgets } = options;
    const { clock, timers } = platform;
    this.disk = new DiskMonitor({
      log,
      room:
        budgets &&
        ((freeBytes) => {
          const user = {
            log: log(),
            store: store(),
            exportedPosition: options.exportedPosition?.() ?? log().lastPosition,
            unflushedPayloadBytes: this.unflushedPayloadBytes,
          };
          const roomBytes = budgets.disk.renew(id, user, freeBytes);
          metrics['diskRoomBytes'] = Math.max(0, roomBytes);
          return roomBytes / budgets.disk.replicas;
        }),
      claims: budgets?.disk,
      // Names the readers that keep the log from being deleted. The last segment, and records that the store lacks, must stay in any case.
      cause: () => retentions.explain(Math.min(store().durablePosition + 1, log().firstPositionWithin(0)), log()),
      clock,
      timers,
      metrics,
      changed: (isFull, cause) => this.#diskChanged(isFull, cause),
      unmeasured: (problem) =>
        options.log.warn(this.#facts, `${problem}. The partition goes on, and may notice a full disk late. Check the disk`),
      hung: (forMs, hasEnded) =>
        options.log.warn(
          { ...this.#facts, forMs },
          hasEnded ? 'the disk answers again, after a very long sync. Check the disk' : DISK_HANGS_WARNING,
        ),
    });
  }

  get diskState(): DiskState {
    if (this.#isReplicationStopped) return 'replicationStopped';
    return this.disk.isFull ? 'commandsStopped' : 'ok';
  }

  /** `failure`: why the replica has failed, if it has. */
  status(
    state: State,
    failure: string | undefined,
  ): Pick<PartitionStatus, 'health' | 'reason' | 'bannedInstances' | 'isPaused' | 'awaitedPartitions'> {
    const { banned } = state.partition;
    const { sent } = state.distributions;
    // This is called very often, and Node 20 is slow with an object that begins with a spread.
    const { health, reason } = this.#health(failure);
    return {
      health,
      reason,
      bannedInstances:
        banned.size === 0
          ? []
          : Array.from(banned.entries(), ([key, row]) => ({ processInstanceKey: this.#wireKey(key), reason: row.reason })),
      ...(sent.size > 0 && { awaitedPartitions: Array.from(sent.entries(), ([id]) => id) }),
      ...(state.timeline.isPaused && { isPaused: true }),
    };
  }

  /** The replica does nothing more until a restart. */
  failed(reason: string): void {
    this.#options.log.error(this.#facts, reason);
  }

  /** Entries of the leader find no space on the disk, or do so again. */
  replicationStopped(isStopped: boolean): void {
    const { metrics, log } = this.#options;
    this.#isReplicationStopped = isStopped;
    metrics['replicationStopped'] = isStopped ? 1 : 0;
    if (isStopped) log.warn(this.#facts, REPLICATION_STOPPED_WARNING);
    else log.info(this.#facts, 'the disk has space again, and this replica follows the leader');
  }

  /** The state cannot be written to the store at present. */
  storeDelayed(reason: string): void {
    this.#storeProblem = reason;
    this.#options.log.warn(this.#facts, `the state cannot be written at present, and the broker tries again: ${reason}`);
  }

  storeResumed(): void {
    this.#storeProblem = '';
    this.#options.log.info(this.#facts, 'the state is written again');
  }

  /**
   * The partition continues, because the log has everything. But nothing of the log can be deleted
   * any more.
   */
  storeFailed(reason: string): void {
    this.#storeProblem = reason;
    this.#isStoreFailed = true;
    this.#options.log.error(this.#facts, reason);
  }

  /** The engine has failed. `processInstanceKey`: the instance that is banned for it; -1 for none. */
  commandFailed(processInstanceKey: number, reason: string): void {
    const banned = processInstanceKey < 0 ? {} : { bannedInstance: this.#wireKey(processInstanceKey) };
    this.#options.log.error({ ...this.#facts, ...banned }, `a command failed because of a fault of the broker: ${reason}`);
  }

  failedRunsPileUp(bytes: number, bytesMax: number): void {
    const state = bytes > bytesMax ? 'are past their limit, so new jobs of the types that fill it are refused' : 'are near their limit';
    const nowMs = this.#options.platform.clock.monotonicMs();
    if (nowMs - (this.#pileWarnedAtMs.get(state) ?? Number.NEGATIVE_INFINITY) < PILE_WARNING_MS) return;
    this.#pileWarnedAtMs.set(state, nowMs);
    this.#options.log.warn(
      { ...this.#facts, bytes, bytesMax },
      `the failed runs ${state}: use 'millrace runs retry-all' or 'millrace runs delete-all', or a shorter keep.failed`,
    );
  }

  messagesUnread(processInstanceKey: number, count: number): void {
    this.#options.log.warn(
      { ...this.#facts, run: this.#wireKey(processInstanceKey), count },
      "a run has ended with unread messages: 'millrace show' lists them",
    );
  }

  timesMissed(schedule: string, tenantId: string, fromMs: number, toMs: number): void {
    const [from, to] = [fromMs, toMs].map((timeMs) => new Date(timeMs).toISOString());
    this.#options.log.warn(
      { ...this.#facts, schedule, tenantId, from, to },
      "a schedule has left out overdue times of this period: 'millrace schedule backfill' starts them",
    );
  }

  #health(failure: string | undefined): Pick<PartitionStatus, 'health' | 'reason'> {
    if (failure !== undefined) return { health: 'dead', reason: failure };
    // While the disk is full, a store that waits for space is reported as just that full disk, which must not cut off the workers.
    if (this.#isStoreFailed || (this.#storeProblem !== '' && !this.disk.isFull))
      return { health: this.#isStoreFailed ? 'dead' : 'unhealthy', reason: this.#storeProblem };
    if (this.disk.isHanging) return { health: 'unhealthy', reason: DISK_HANGS_WARNING };
    if (this.#isReplicationStopped) return { health: 'unhealthy', reason: REPLICATION_STOPPED_WARNING };
    return this.disk.isFull ? { health: 'unhealthy', reason: DISK_FULL_WARNING + this.disk.cause } : { health: 'healthy', reason: '' };
  }

  #wireKey(key: number): string {
    return String(wireKey(this.#options.number, key));
  }

  get #facts(): { readonly partition: number } {
    return { partition: this.#options.id };
  }

  #diskChanged(isFull: boolean, cause: string): void {
    const { log, platform, directory } = this.#options;
    const facts = { ...this.#facts, ...measureSpace(platform.disk, directory) };
    if (isFull) log.warn(facts, DISK_FULL_WARNING + cause);
    else log.info(facts, 'the disk has enough space again: all commands are accepted');
  }
}
