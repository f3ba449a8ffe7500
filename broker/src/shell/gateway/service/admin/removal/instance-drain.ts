/**
 * Empties a partition that is being removed: moves its process instances to the partitions that stay. In a partition that stays, it moves
 * the instances whose business id now hashes to another one. It runs on the partition's leader.
 */

import { instanceCount } from '../../../../../core/engine/fleet/removal-report.ts';
import { wireKey } from '../../../../../core/protocol/key.ts';
import { partitionOfMessage } from '../../../../../core/protocol/partition-of-message.ts';
import { isProblem } from '../../../../../core/protocol/problem.ts';
import type { LocalReplica } from '../../../../cluster/replicas/local-replicas.ts';
import { moveInstance } from '../../commands/move-instance.ts';
import type { GatewayContext } from '../../context/gateway-context.ts';
import type { DrainStatus } from '../../context/removal-progress.ts';
import { submitCommand } from '../../context/submit.ts';

const MOVES_UNDER_WAY_MAX = 100;
/** Keys that one pass over the state collects. */
const PASS_INSTANCES_MAX = 500_000;
/** Pause before instances that could not move are tried again, in milliseconds. */
const BLOCKED_PAUSE_MS = 30_000;
const NAMED_MAX = 20;
/** Reasons for a failed move that do not count as blocking, because the instance or its move has ended meanwhile. */
const UNDECIDED: ReadonlySet<string> = new Set(['ENDED', 'CANCELED']);

const UNBLOCKED: DrainStatus = { isBlocked: false, unmovable: [] };

export class InstanceDrain {
  readonly #replica: LocalReplica;
  readonly #gateway: GatewayContext;
  #isRunning = false;
  #last: { readonly revision: number; readonly nextAtMs: number; readonly status: DrainStatus } | undefined;

  constructor(replica: LocalReplica, gateway: GatewayContext) {
    this.#replica = replica;
    this.#gateway = gateway;
  }

  get status(): DrainStatus {
    return this.#last?.revision === this.#replica.state().removal.revision ? this.#last.status : UNBLOCKED;
  }

  /** Makes a pass if one is due. Rejects if the state cannot be read. */
  async run(): Promise<void> {
    const { removal, routing, messageTransfers, timeline } = this.#replica.state();
    const { open, revision } = removal;
    const { clock } = this.#gateway;
    // Messages must have moved first: the locks that allow one instance per correlation key travel with them, and instances follow their
    // locks.
    const isRouted = routing.row?.partitionCount === open?.partitionCount && messageTransfers.sent === undefined;
    if (open === undefined || !isRouted || timeline.isPaused || this.#isRunning) return;
    if (this.#last?.revision === revision && clock.monotonicMs() < this.#last.nextAtMs) return;
    this.#isRunning = true;
    try {
      const keys = this.#replica.partition.id > open.partitionCount ? await this.#roots() : await this.#misplaced(open.partitionCount);
      const status = await this.#move(keys, revision, open.allowsSignals);
      const isIdle = status.isBlocked || (keys.length === 0 && this.#replica.partition.id <= open.partitionCount);
      this.#last = { revision, status, nextAtMs: clock.monotonicMs() + (isIdle ? BLOCKED_PAUSE_MS : 0) };
    } finally {
      this.#isRunning = false;
    }
  }

  /** The keys of the root instances. They are read from a snapshot, because instances may be paged out, and the history may be off. */
  async #roots(): Promise<readonly number[]> {
    if (instanceCount(this.#replica.state()) === 0) return [];
    const snapshot = await this.#replica.exportSource.snapshot();
    const keys = new Set<number>();
    try {
      for await (const { valueType, key, value } of snapshot.chunks) {
        if (valueType === 'PROCESS_INSTANCE' && key === value.processInstanceKey && value.parentProcessInstanceKey < 0) keys.add(key);
        if (keys.size === PASS_INSTANCES_MAX) break;
      }
    } finally {
      await snapshot.close();
    }
    return [...keys];
  }

  /** Instances whose business id belongs to another partition now. They must move, because only that partition can keep the id unique. */
  async #misplaced(partitionCount: number): Promise<readonly number[]> {
    const { partition, state, whenLoaded } = this.#replica;
    const { table, paged } = state().creations;
    const isPaging = paged.size > 0;
    const all = paged.allKeys();
    const keys: number[] = [];
    let next = 0;
    await whenLoaded?.(() => {
      for (; next < all.length; next++) {
        paged.requireFrom(all, next);
        const key = all[next] as number;
        const row = table.get(key);
        const id = row === undefined || row.isCalled === true ? '' : row.value.businessId;
        if (id !== '' && partitionOfMessage(id, partitionCount) !== partition.id) keys.push(key);
        if (isPaging) paged.pageOut(key);
      }
    });
    return keys;
  }

  async #move(keys: readonly number[], revision: number, allowsSignals: boolean): Promise<DrainStatus> {
    const { partition, state } = this.#replica;
    const { cluster, shuttingDown } = this.#gateway;
    const unmovable: DrainStatus['unmovable'][number][] = [];
    let [next, decided] = [0, 0];
    const goesOn = (): boolean => !shuttingDown.aborted && state().removal.revision === revision && partition.status().role === 'leader';
    const work = async (): Promise<void> => {
      while (next < keys.length && goesOn()) {
        const processInstanceKey = wireKey(partition.number, keys[next++] as number);
        const result = await submitCommand(
          moveInstance,
          { processInstanceKey, clusterId: cluster.clusterId, allowsSignals },
          this.#gateway,
        );
        if (isProblem(result) || UNDECIDED.has(result.obstacle)) continue;
        // A busy instance is named, but does not block: it is tried again at once.
        if (result.obstacle !== 'BUSY') decided++;
        if (result.outcome === 'REFUSED' && unmovable.length < NAMED_MAX)
          unmovable.push({ key: String(processInstanceKey), reason: result.reason });
      }
    };
    await Promise.all(Array.from({ length: Math.min(keys.length, MOVES_UNDER_WAY_MAX) }, work));
    return { isBlocked: unmovable.length > 0 && decided === keys.length && keys.length < PASS_INSTANCES_MAX, unmovable };
  }
}
