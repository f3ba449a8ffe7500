/** Tells listeners when the read model of any cluster has changed. The clusters are watched only while somebody listens. */
import { QueriesService, type WatchChangesResponse } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { Freshness, MissingCluster } from '../../../downstream/read-model/queries.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { missingNow } from './coverage.ts';

/** Time until a cluster that has ended its stream is asked again, ms. */
const REOPEN_MS = 1_000;

/** Returns how fresh an answer is that consists of several. */
export function oldestOf(parts: readonly Freshness[], missingClusters: readonly MissingCluster[]): Freshness {
  const dates = parts.flatMap(({ completeSince }) => completeSince ?? []);
  return {
    behindMs: Math.max(0, ...parts.map(({ behindMs }) => behindMs)),
    completeSince: dates.sort().at(-1) ?? null,
    ...(missingClusters.length > 0 && { missingClusters }),
  };
}

interface Watch {
  freshness: Freshness | undefined;
  stop: Cancel;
}

export class ChangeNotices {
  readonly #clusters: Clusters;
  readonly #timers: Timers;
  readonly #listeners = new Set<() => void>();
  readonly #watches = new Map<ProxiedCluster, Watch>();
  #stopFollowingList: Cancel | undefined;

  constructor(clusters: Clusters, timers: Timers) {
    this.#clusters = clusters;
    this.#timers = timers;
  }

  freshness(): Freshness {
    return oldestOf(
      [...this.#watches.values()].flatMap(({ freshness }) => freshness ?? []),
      this.#clusters.all.flatMap((cluster) => missingNow(cluster) ?? []),
    );
  }

  listen(listener: () => void): Cancel {
    this.#listeners.add(listener);
    this.#stopFollowingList ??= this.#clusters.onChange(() => {
      this.#adjust();
      this.#notify();
    });
    this.#adjust();
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size > 0) return;
      this.#stopFollowingList?.();
      this.#stopFollowingList = undefined;
      this.#adjust();
    };
  }

  #adjust(): void {
    const wanted = this.#listeners.size === 0 ? [] : this.#clusters.all.filter((cluster) => missingNow(cluster) === undefined);
    for (const [cluster, { stop }] of this.#watches) {
      if (wanted.includes(cluster)) continue;
      stop();
      this.#watches.delete(cluster);
    }
    for (const cluster of wanted) if (!this.#watches.has(cluster)) this.#open(cluster);
  }

  #open(cluster: ProxiedCluster): void {
    const watch: Watch = { freshness: undefined, stop: () => stream.cancel() };
    const stream = cluster.channel.stream(QueriesService.watchChanges, {
      message: ({ behindMs, completeSince, hasChanged }: WatchChangesResponse) => {
        watch.freshness = { behindMs, completeSince: completeSince === '' ? null : completeSince };
        if (hasChanged) this.#notify();
      },
      ended: () => {
        watch.freshness = undefined;
        watch.stop = this.#timers.schedule(REOPEN_MS, () => this.#open(cluster));
      },
    });
    this.#watches.set(cluster, watch);
    stream.write({});
    stream.end();
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
