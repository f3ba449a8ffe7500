/**
 * Tracks the partitions that are late in confirming the message subscriptions of this one.
 *
 * In a fleet of several clusters, proxies route each published message to a cluster, and each cluster regularly reports to the proxies.
 * That report names the clusters with a lagging partition. Proxies send those no messages, because a message could miss its subscription
 * there.
 */

import { REPORT_INTERVAL_MS } from '../../../../core/engine/fleet/report.ts';
import { clusterIdOf } from '../../../../core/engine/routing/membership.ts';
import { clustersAway } from '../../../../core/protocol/key.ts';
import type { PartitionLoopParts } from './loop-parts.ts';

/** After so long, every proxy has read a new report. Milliseconds. */
export const NOTICE_MS = REPORT_INTERVAL_MS + 200;
/**
 * How long a silent cluster stays in the report after the last answer that did not wait for it, even if it no longer lacks a subscription.
 * In milliseconds. That spares the next answers a new wait. It must end, because over a link that works in only one direction, each cluster
 * would report the other for good.
 */
const LINGER_MS = 5_000;

interface Lag {
  /** Since when the partition's cluster has been in the report without a break. */
  readonly sinceMs: number;
  /** See {@link LINGER_MS}. A time of the monotonic clock. */
  readonly lingersUntilMs: number;
  /** It lags until it has confirmed all subscriptions up to this key. */
  lastKey: number;
  /** It confirms nothing at all, as opposed to confirming slowly. */
  isSilent: boolean;
}

type Parts = Pick<PartitionLoopParts, 'engine' | 'monotonicMs'>;

export class LaggingPartitions {
  readonly #parts: Parts;
  readonly #nowMs: () => number;
  /** By the id of the partition. */
  readonly #lags = new Map<number, Lag>();

  /** `nowMs`: a clock that stops while the broker stands still. */
  constructor(parts: Parts, nowMs: () => number) {
    this.#parts = parts;
    this.#nowMs = nowMs;
  }

  get isEmpty(): boolean {
    return this.#lags.size === 0;
  }

  /** The partition lags until it has all subscriptions that exist now. */
  add(id: number, isSilent: boolean): void {
    const sinceMs = (this.#lags.get(id) ?? this.#ofCluster(this.#clusterOf(id))[0])?.sinceMs ?? this.#nowMs();
    const lingersUntilMs = this.#parts.monotonicMs() + LINGER_MS;
    this.#lags.set(id, { sinceMs, lingersUntilMs, lastKey: this.#parts.engine.state.partition.lastKey, isSilent });
  }

  confirmed(id: number): void {
    const lag = this.#lags.get(id);
    if (lag !== undefined) lag.isSilent = false;
  }

  /**
   * Call it when subscriptions were copied to a cluster later than they were opened. The copies have higher keys than their originals, and
   * the cluster must confirm those too.
   */
  copied(clusterId: number): void {
    for (const lag of this.#ofCluster(clusterId)) lag.lastKey = this.#parts.engine.state.partition.lastKey;
  }

  isSilent(id: number): boolean {
    return this.#lags.get(id)?.isSilent === true;
  }

  /**
   * Whether the partition has lagged for long enough that all proxies know. For a partition of this cluster, that time covers an election.
   */
  isKnown(id: number): boolean {
    const lag = this.#lags.get(id);
    return lag !== undefined && this.#nowMs() - lag.sinceMs >= NOTICE_MS;
  }

  /** Ids of the other clusters that have such a partition. */
  clusters(): readonly number[] {
    this.forgetCaughtUp();
    return [...this.#lags.keys()].filter((id) => clustersAway(id) !== 0).map((id) => this.#clusterOf(id));
  }

  forgetCaughtUp(): void {
    for (const [id, lag] of this.#lags) if (!this.#lasts(id, lag)) this.#lags.delete(id);
  }

  #lasts(id: number, { lastKey, isSilent, lingersUntilMs }: Lag): boolean {
    const { processMessageSubscriptions: subscriptions, linkedClusters } = this.#parts.engine.state;
    if ((subscriptions.firstCreating(id) ?? Infinity) <= lastKey) return true;
    if (clustersAway(id) === 0) return isSilent;
    const cluster = linkedClusters.get(this.#clusterOf(id));
    if (cluster === undefined) return false;
    if (cluster.phase === 'COPYING' && !cluster.isWidening) return true;
    return isSilent && subscriptions.unanswered(cluster.clusterId) > 0 && this.#parts.monotonicMs() < lingersUntilMs;
  }

  #ofCluster(clusterId: number): readonly Lag[] {
    return [...this.#lags].flatMap(([id, lag]) => (this.#clusterOf(id) === clusterId ? lag : []));
  }

  #clusterOf(id: number): number {
    return clusterIdOf(this.#parts.engine.config) + clustersAway(id);
  }
}
