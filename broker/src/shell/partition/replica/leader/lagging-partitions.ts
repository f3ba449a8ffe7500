/**
 * The partitions that are late with the message subscriptions of this one. The report of the cluster names their clusters, and
 * proxies send those no messages.
 */
import type { Engine } from '../../../../core/engine/engine.ts';
import { clusterIdOf } from '../../../../core/engine/fleet/membership.ts';
import { REPORT_INTERVAL_MS } from '../../../../core/engine/fleet/report.ts';
import { clustersAway } from '../../../../core/protocol/key.ts';

/** After so long, every proxy has read a new report. Milliseconds. */
export const NOTICE_MS = REPORT_INTERVAL_MS + 200;

interface Lag {
  /** Since when its cluster is reported without a break. */
  readonly sinceMs: number;
  /** It lags until it has confirmed all subscriptions up to this key. */
  lastKey: number;
  isSilent: boolean;
}

export class LaggingPartitions {
  readonly #engine: Engine;
  readonly #nowMs: () => number;
  /** By the id of the partition. */
  readonly #lags = new Map<number, Lag>();

  constructor(engine: Engine, nowMs: () => number) {
    this.#engine = engine;
    this.#nowMs = nowMs;
  }

  get isEmpty(): boolean {
    return this.#lags.size === 0;
  }

  /** The partition lags until it has all subscriptions that exist now. */
  add(id: number, isSilent: boolean): void {
    const sinceMs = (this.#lags.get(id) ?? this.#ofCluster(this.#clusterOf(id))[0])?.sinceMs ?? this.#nowMs();
    this.#lags.set(id, { sinceMs, lastKey: this.#engine.state.partition.lastKey, isSilent });
  }

  confirmed(id: number): void {
    const lag = this.#lags.get(id);
    if (lag !== undefined) lag.isSilent = false;
  }

  /** Copies that were put off have been opened, with later keys than their originals. */
  copied(clusterId: number): void {
    for (const lag of this.#ofCluster(clusterId)) lag.lastKey = this.#engine.state.partition.lastKey;
  }

  isSilent(id: number): boolean {
    return this.#lags.get(id)?.isSilent === true;
  }

  /** Whether the proxies have had the time to learn of it. In the own cluster, the same time lets a partition elect a leader. */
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

  /** A silent partition stays although its subscriptions have ended, so that it does not delay the next answer again. */
  #lasts(id: number, { lastKey, isSilent }: Lag): boolean {
    const { processMessageSubscriptions: subscriptions, linkedClusters } = this.#engine.state;
    if ((subscriptions.firstCreating(id) ?? Infinity) <= lastKey) return true;
    if (clustersAway(id) === 0) return isSilent;
    const cluster = linkedClusters.get(this.#clusterOf(id));
    if (cluster === undefined) return false;
    return (cluster.phase === 'COPYING' && !cluster.isWidening) || (isSilent && subscriptions.unanswered(cluster.clusterId) > 0);
  }

  #ofCluster(clusterId: number): readonly Lag[] {
    return [...this.#lags].flatMap(([id, lag]) => (this.#clusterOf(id) === clusterId ? lag : []));
  }

  #clusterOf(id: number): number {
    return clusterIdOf(this.#engine.config) + clustersAway(id);
  }
}
