/**
 * Presents all clusters of a proxy as one source of jobs. Workers that ask for exactly the same jobs form one *kind* of demand, and share
 * their credits at the clusters. Draining clusters are served like active ones.
 */
import { ActivatedJob } from '@millrace/proto/gateway';
import type { JobDemand } from '../../../partition/replica/partition.ts';
import type { Cancel } from '../../../platform/timers.ts';
import type { JobDetails, JobSource, JobSources, SourceSubscription } from '../../service/context/job-source.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import type { ClusterJobs, RelayedJob } from './cluster-jobs.ts';
import type { DemandParts } from './cluster-target.ts';
import { DemandKind } from './demand-kind.ts';
import { encodedJobKey } from './encoded-job-key.ts';
import { Feeds } from './feeds.ts';

/** So many kinds of demand are kept before those that nobody uses are forgotten. */
const KINDS_KEPT = 1_000;

export interface FleetJobsParts extends DemandParts {
  readonly clusters: Pick<Clusters, 'all' | 'onChange'>;
}

export class FleetJobs implements JobSources, JobSource<RelayedJob> {
  readonly all: readonly JobSource[] = [this];
  readonly needsWideOffers = true;
  readonly #parts: FleetJobsParts;
  readonly #stopListening: Cancel;
  #clusters = new Map<ProxiedCluster, ClusterJobs>();
  /** By job type, then by the whole selection. */
  readonly #kinds = new Map<string, Map<string, DemandKind>>();
  #kindCount = 0;
  #kindCountMax = KINDS_KEPT;

  constructor(parts: FleetJobsParts) {
    this.#parts = parts;
    this.#stopListening = parts.clusters.onChange(() => void this.#setClusters(parts.clusters.all));
    void this.#setClusters(parts.clusters.all);
  }

  /** A cluster that joins is no new source. */
  onAdded(): () => void {
    return () => undefined;
  }

  openDemand(subscription: SourceSubscription<RelayedJob>): JobDemand {
    const { deliver: _deliver, refused: _refused, isImmediate: _isImmediate, slots: _slots, ...selection } = subscription;
    const name = JSON.stringify(selection);
    const known = this.#kinds.get(selection.type)?.get(name);
    if (known !== undefined) return known.open(subscription);
    if (this.#kindCount >= this.#kindCountMax) this.#forgetUnused();
    const siblings = this.#kinds.get(selection.type) ?? new Map<string, DemandKind>();
    // Before a poll that does not wait, the other kinds of this job type release their undelivered jobs, which it would otherwise miss.
    const kind = new DemandKind(selection, this.#parts, () => {
      for (const sibling of siblings.values()) sibling.release();
    });
    kind.setClusters([...this.#clusters.values()]);
    this.#kinds.set(selection.type, siblings.set(name, kind));
    this.#kindCount++;
    return kind.open(subscription);
  }

  keyOf({ bytes }: RelayedJob): bigint {
    return encodedJobKey(bytes);
  }

  bytesOf({ bytes }: RelayedJob): Buffer {
    return bytes;
  }

  detailsOf({ bytes, priority }: RelayedJob): JobDetails {
    return { ...ActivatedJob.decode(bytes), priority };
  }

  passedOn(jobs: readonly RelayedJob[]): void {
    for (const job of jobs) job.confirm();
  }

  giveBack(jobs: readonly RelayedJob[]): Promise<void> {
    this.#parts.metrics.jobs.givenBack += jobs.length;
    for (const job of jobs) job.giveBack();
    return Promise.resolve();
  }

  /**
   * Withdraws the credits that clusters still hold for workers that no longer wait. Call it before incidents are resolved: such a leftover
   * demand may ask for all variables, and a job that is too large for it would get its incident again.
   */
  endIdleOffers(): void {
    for (const siblings of this.#kinds.values()) for (const kind of siblings.values()) kind.release();
  }

  /** Must be awaited after the last poll and stream have ended, and before the channels close. */
  close(): Promise<void> {
    this.#stopListening();
    return this.#setClusters([]);
  }

  async #setClusters(all: readonly ProxiedCluster[]): Promise<void> {
    const former = this.#clusters;
    this.#clusters = new Map(
      all.map((cluster) => [cluster, cluster.foreignJobs ?? former.get(cluster) ?? new Feeds(cluster, this.#parts.timers)]),
    );
    const clusters = [...this.#clusters.values()];
    for (const siblings of this.#kinds.values()) for (const kind of siblings.values()) kind.setClusters(clusters);
    await Promise.all([...former.values()].filter((jobs) => !clusters.includes(jobs)).map((jobs) => jobs.close()));
  }

  #forgetUnused(): void {
    for (const [type, siblings] of this.#kinds) {
      for (const [name, kind] of siblings) if (kind.isUnused && siblings.delete(name)) this.#kindCount--;
      if (siblings.size === 0) this.#kinds.delete(type);
    }
    this.#kindCountMax = Math.max(KINDS_KEPT, 2 * this.#kindCount);
  }
}
