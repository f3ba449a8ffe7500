/**
 * Holds back the timers and other due work of a broker that starts in a fleet, or resumes after a restore or a promotion, until its cluster
 * has caught up with the others: their list of clusters, their definitions and their message subscriptions. Otherwise overdue timers could
 * fire in a cluster that is no longer in charge of them, start replaced versions, or throw messages that miss their subscriptions.
 */
import type { FleetState } from '../../../core/engine/state/fleet.ts';
import { entryOf, isLinked } from '../../../core/protocol/fleet-list.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Logger } from '../../platform/logger.ts';
import { type Cancel, sleep, type Timers } from '../../platform/timers.ts';
import type { Fleet, Inspection } from '../service/context/cluster-link.ts';
import type { Clusters } from './clusters.ts';

/**
 * Longest wait for the next answer of a cluster (`SILENT_MS_MAX`), and for all data of those that answer (`BEHIND_MS_MAX`). Milliseconds.
 */
const SILENT_MS_MAX = 5_000;
const BEHIND_MS_MAX = 30_000;
/** Pause between two looks at a cluster, in milliseconds. */
const POLL_MS = 200;

interface StartHoldParts {
  readonly clusters: Clusters;
  readonly timers: Timers;
  readonly log: Logger;
  /** Undefined until a replica is open. */
  fleet(): Fleet | undefined;
  ended(): void;
}

export class StartHold {
  readonly #parts: StartHoldParts;
  /** The clusters that are waited for, by id. */
  readonly #awaited = new Map<number, 'silent' | 'ahead'>();
  /** The timers of the awaited clusters that have not been silent for too long, by id. */
  readonly #timeouts = new Map<number, Cancel>();
  #phase: 'new' | 'holding' | 'over' = 'new';
  #isAfterRestore = false;
  #cancelLimit: Cancel | undefined;

  constructor(parts: StartHoldParts) {
    this.#parts = parts;
  }

  /** The first call begins the hold, from what a partition knows. */
  isHolding(known: FleetState): boolean {
    if (this.#phase === 'new') this.#begin(known);
    return this.#phase === 'holding';
  }

  /**
   * A restored cluster has dropped the subscriptions of the others. It reports that itself, because a silent cluster cannot warn the
   * proxies.
   */
  get lacksSubscriptions(): boolean {
    return this.#phase === 'holding' && this.#isAfterRestore;
  }

  close(): void {
    this.#phase = 'over';
    this.#cancelLimit?.();
    for (const cancel of this.#timeouts.values()) cancel();
  }

  #begin(known: FleetState): void {
    const { clusters, timers } = this.#parts;
    const { list } = known;
    this.#isAfterRestore = known.isRestored;
    const members = list === undefined || entryOf(list, clusters.own.id) === undefined ? [] : list.clusters.filter(isLinked);
    for (const { id } of members) if (id !== clusters.own.id) this.#awaited.set(id, 'silent');
    this.#phase = this.#awaited.size === 0 ? 'over' : 'holding';
    if (this.#phase === 'over') return;
    this.#cancelLimit = timers.schedule(BEHIND_MS_MAX, () => this.#end());
    for (const id of this.#awaited.keys()) {
      this.#renewTimeout(id);
      queueMicrotask(() => void this.#watch(id));
    }
  }

  /** One late answer of a busy cluster must not end the wait for what it still has to send. */
  #renewTimeout(id: number): void {
    this.#timeouts.get(id)?.();
    const giveUp = (): void => {
      this.#timeouts.delete(id);
      this.#endIfDue();
    };
    this.#timeouts.set(id, this.#parts.timers.schedule(SILENT_MS_MAX, giveUp));
  }

  async #watch(id: number): Promise<void> {
    while (this.#phase === 'holding') {
      const found = await this.#look(id).catch(() => 'silent' as const);
      if (found === 'ahead' && this.#phase === 'holding') this.#renewTimeout(id);
      if (found === 'caughtUp') this.#awaited.delete(id);
      else this.#awaited.set(id, found);
      this.#endIfDue();
      if (found === 'caughtUp') return;
      await sleep(this.#parts.timers, POLL_MS);
    }
  }

  async #look(id: number): Promise<'silent' | 'ahead' | 'caughtUp'> {
    const { clusters } = this.#parts;
    const list = this.#parts.fleet()?.list;
    if (list === undefined) return 'ahead';
    const entry = entryOf(list, id);
    if (entry === undefined || !isLinked(entry)) return 'caughtUp';
    const other = await clusters.of(entry).inspect();
    if (isProblem(other) || other.fleet?.list.fleetId !== list.fleetId) return 'silent';
    const own = await clusters.own.inspect();
    if (isProblem(own) || isAhead(other, own)) return 'ahead';
    return other.report.silentPartitions.length > 0 ? 'silent' : 'caughtUp';
  }

  #endIfDue(): void {
    if ([...this.#awaited].every(([id, found]) => found === 'silent' && !this.#timeouts.has(id))) this.#end();
  }

  #end(): void {
    if (this.#phase !== 'holding') return;
    this.close();
    const clusters = [...this.#awaited.keys()];
    if (clusters.length > 0)
      this.#parts.log.warn({ clusters }, 'timers run although this cluster may lack deployments or message subscriptions of others');
    this.#parts.ended();
  }
}

/**
 * Whether the other cluster has something that the own one still waits for. A lost or removed cluster waits only for the list. A restored
 * one also waits until the list names its new timeline, because it gets nothing else before.
 */
function isAhead({ report: other }: Inspection, { report: own, fleet }: Inspection): boolean {
  if (other.listVersion > own.listVersion) return true;
  const entry = fleet && entryOf(fleet.list, own.clusterId);
  if (entry !== undefined && entry.timeline !== Number(own.timeline)) return true;
  if (entry === undefined || !isLinked(entry)) return false;
  return other.listVersion < entry.joinedAt || other.revision > own.revision || other.uninformedClusters.includes(own.clusterId);
}
