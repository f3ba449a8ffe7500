/**
 * Keeps the replicas of this broker. Nothing else opens or closes one, or moves its folder. The member decides which replicas there shall
 * be; whoever reads them is told through a `ReplicaObserver`.
 */

import type { DiskState } from '../../../core/membership/properties.ts';
import { PARTITIONS_PER_CLUSTER, partitionNumber } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { JobWaits } from '../../partition/replica/jobs/job-waits.ts';
import { LeaseHolders } from '../../partition/replica/jobs/lease-holders.ts';
import { TypeCounts } from '../../partition/replica/jobs/type-counts.ts';
import type { OpenedPartition, OpenPartition, OpenPartitionOptions, OpenPartitionProblem } from '../../partition/replica/open-options.ts';
import type { Partition } from '../../partition/replica/partition.ts';
import { hasReplica, isUnused } from '../../partition/replica/raft/raft-file.ts';
import type { Logger } from '../../platform/logger.ts';
import type { ProvenanceStore } from '../peers/provenance.ts';
import type { PartitionPlan } from '../plan/partition-plan.ts';
import { FeatureLevel, type LevelStore } from '../upgrade/feature-level.ts';
import { ownBuild } from '../upgrade/own-build.ts';
import { idsBetween } from '../view/cluster-partitions.ts';

/** An open replica. */
export type LocalReplica = Extract<OpenedPartition, { readonly partition: Partition }>;

/** The data folder of a broker, as far as its member needs it. */
export interface ReplicaFolder extends ProvenanceStore, LevelStore {
  /** A random text. It changes when the data of the broker is lost. */
  readonly id: string;
  /** Returns the folder of a partition. */
  partition(id: number): string;
  /** Deletes the folder of a partition. After a crash, the whole folder or nothing of it is there. */
  removePartition(id: number): Promise<void>;
  /** Moves the folder of a partition to a new place where no broker uses it, and resolves with that place. */
  setPartitionAside(id: number, cause: 'damaged' | 'outdated'): Promise<string>;
  /** Whether all partitions of the cluster have existed. From then on, this broker does not found any of them again. */
  readonly isClusterFounded: boolean;
  setClusterFounded(): Promise<void>;
}

/** The settings that all replicas of a broker share. */
export type ReplicaSettings = Pick<
  OpenPartitionOptions,
  | 'clusterId'
  | 'firstPartitionCount'
  | 'platform'
  | 'timeZone'
  | 'resetsLogTime'
  | 'instanceLimits'
  | 'budgets'
  | 'onClockMove'
  | 'log'
  | 'failedRunKeepMs'
>;

/** How one replica reaches the rest of its cluster. */
export type ReplicaLinks = Pick<
  OpenPartitionOptions,
  'send' | 'replica' | 'isOnlyPartition' | 'outdated' | 'partitionsChanged' | 'beginsAfter'
>;

/** Follows the replicas of this broker. Register it before they are opened. */
export interface ReplicaObserver {
  opened?(replica: LocalReplica): void;
  /** Role, term or known leader have changed. Also called after `opened`. */
  roleChanged?(partitionId: number, isLeader: boolean): void;
  /** The leader is about to hand over, and waits for this. It must end within a few seconds. */
  willHandOver?(partitionId: number): Promise<void>;
  /** The broker gives up a replica, which is closed next. Not called when the broker stops. */
  removed?(partitionId: number, fate: 'deleted' | 'setAside'): void;
}

/** How far the exporters of this broker are. Followers learn it from their leader, so that they can go on there. */
export interface ExportProgress {
  /** Position up to which the log of a partition is not needed. */
  neededAfter(partitionId: number): number;
  /** Describes the exporters that keep the log from being deleted up to a position, for messages to the operator. */
  explain(partitionId: number, position: number): readonly string[];
  /** The position up to which alerts have read the log. */
  alertedPosition(partitionId: number): number;
  /** By the name of the exporter. */
  durablePositions(partitionId: number): Readonly<Record<string, number>>;
  learn(partitionId: number, positions: Readonly<Record<string, number>>): void;
}

const NO_EXPORTERS: ExportProgress = {
  neededAfter: () => 0,
  explain: () => [],
  alertedPosition: () => Number.MAX_SAFE_INTEGER,
  durablePositions: () => ({}),
  learn: () => undefined,
};

/** Time between two tries to open a replica that has found no space at the start, ms. */
const NO_SPACE_PAUSE_MS = 5_000;

export class LocalReplicas {
  /** Undefined for a gateway, which has no replicas. */
  readonly folder: ReplicaFolder | undefined;
  readonly featureLevel: FeatureLevel;
  readonly jobWaits = new JobWaits();
  readonly #leaseHolders = new LeaseHolders();
  readonly failedRuns = new TypeCounts();
  readonly unfitJobs = new TypeCounts();
  /** The exporters set it before the replicas are opened. */
  exportProgress: ExportProgress = NO_EXPORTERS;
  /** The link to other clusters sets it before the replicas are opened. */
  fleetLink: OpenPartitionOptions['fleetLink'];
  readonly #settings: ReplicaSettings;
  readonly #openPartition: OpenPartition;
  readonly #log: Logger;
  readonly #open = new Map<number, LocalReplica>();
  readonly #metrics = new Map<number, Record<string, number>>();
  readonly #observers: ReplicaObserver[] = [];
  /** Ids of the partitions that are being opened or removed while the broker runs. */
  readonly #changing = new Set<number>();
  #ids: readonly number[] = [];
  #isStopping = false;
  /** Ends the waits of the replicas that have found no space, by their ids. */
  readonly #postponed = new Map<number, () => void>();

  constructor(folder: ReplicaFolder | undefined, settings: ReplicaSettings, openPartition: OpenPartition) {
    this.folder = folder;
    this.#settings = settings;
    this.#openPartition = openPartition;
    this.#log = settings.log;
    const { build = ownBuild, timers } = settings.platform;
    const logged = (): number[] =>
      [...this.#open.values()].map((replica) => replica.state().partition).map(({ isUsed, level }) => (isUsed ? level : 0));
    this.featureLevel = new FeatureLevel({ build, store: folder, timers, log: settings.log, logged });
  }

  /** Ids of the partitions that this broker has, or opens at its start. */
  get ids(): readonly number[] {
    return this.#ids;
  }

  /** The open replicas, by partition id. */
  get byId(): ReadonlyMap<number, LocalReplica> {
    return this.#open;
  }

  /** The partitions of the open replicas, ordered by id. */
  get partitions(): readonly Partition[] {
    return [...this.#open.values()].map(({ partition }) => partition).sort((left, right) => left.id - right.id);
  }

  /** The replica of a partition, while it leads. */
  leading(partitionId: number): LocalReplica | undefined {
    const replica = this.#open.get(partitionId);
    return replica?.partition.status().role === 'leader' ? replica : undefined;
  }

  /** Counters of a partition. */
  metrics(partitionId: number): Readonly<Record<string, number>> {
    return this.#metrics.get(partitionId) ?? {};
  }

  /** The worst that a full disk does to one of the replicas. */
  diskState(): DiskState {
    const states = [...this.#open.values()].map((replica) => replica.diskState?.());
    return (['replicationStopped', 'commandsStopped'] as const).find((state) => states.includes(state)) ?? 'ok';
  }

  /** Whether the disk has a replica of a partition, open or not. */
  isStored(partitionId: number): boolean {
    return this.folder !== undefined && hasReplica(this.#settings.platform.disk, this.folder.partition(partitionId));
  }

  observe(observer: ReplicaObserver): void {
    this.#observers.push(observer);
  }

  async prepareHandOver(partitionId: number): Promise<void> {
    for (const observer of this.#observers) await observer.willHandOver?.(partitionId);
  }

  /**
   * Names the replicas that the start of the broker opens: `first`, and the stored ones of partitions that were added to
   * the cluster. Returns their ids. Each must then be passed to {@link openReserved} or {@link discard}.
   */
  reserve(first: readonly number[]): readonly number[] {
    const added = idsBetween(this.#settings.firstPartitionCount + 1, PARTITIONS_PER_CLUSTER - 1).filter((id) => this.isStored(id));
    this.#ids = [...first, ...added];
    return this.#ids;
  }

  /**
   * Opens a replica that {@link reserve} has named, and resolves with the reason if it cannot. A still empty replica that finds the disk
   * full is retried later instead of failing the start, because only the other replicas can finish work and so free space.
   */
  async openReserved(id: number, links: () => ReplicaLinks): Promise<OpenPartitionProblem | undefined> {
    const problem = await this.#openReplica(id, links());
    const isNew = (own: number): boolean => isUnused(this.#settings.platform.disk, this.#ownFolder().partition(own));
    if (problem?.kind !== 'disk-full' || !isNew(id) || this.#ids.every(isNew)) return problem;
    this.#ids = this.#ids.filter((own) => own !== id);
    this.#logUnopened(id, problem);
    this.#addLater(id, links);
    return undefined;
  }

  #addLater(id: number, links: () => ReplicaLinks): void {
    this.#postponed.delete(id);
    if (this.#isStopping || this.#ids.includes(id) || !this.isStored(id)) return;
    const again = async (): Promise<void> => {
      if (this.isStored(id)) await this.add(id, links).catch((error: unknown) => this.#logUnopened(id, { problem: String(error) }));
      this.#addLater(id, links);
    };
    this.#postponed.set(
      id,
      this.#settings.platform.timers.schedule(NO_SPACE_PAUSE_MS, () => void again()),
    );
  }

  #logUnopened(id: number, { problem }: OpenPartitionProblem): void {
    this.#log.error({ partition: id }, `a new replica cannot be opened: ${problem}`);
  }

  async #openReplica(id: number, links: ReplicaLinks): Promise<OpenPartitionProblem | undefined> {
    const folder = this.#ownFolder();
    const metrics: Record<string, number> = {};
    this.#metrics.set(id, metrics);
    const opened = await this.#openPartition({
      ...this.#settings,
      ...links,
      id,
      number: partitionNumber(this.#settings.clusterId, id),
      directory: folder.partition(id),
      identity: folder.provenance.identity,
      roleChanged: () => this.#roleChanged(id),
      exportedPosition: () => this.exportProgress.neededAfter(id),
      explainExporters: (position) => this.exportProgress.explain(id, position),
      alertedPosition: () => this.exportProgress.alertedPosition(id),
      levels: this.featureLevel.build.levels,
      firstLevel: () => this.featureLevel.common,
      clusterLevel: () => this.featureLevel.reached,
      fleetLink: this.fleetLink,
      isLedHere: (partitionId) => this.leading(partitionId) !== undefined,
      jobWaits: this.jobWaits,
      leaseHolders: this.#leaseHolders,
      runFailed: (type, tenantId) => this.failedRuns.add(type, tenantId),
      noFittingWorker: (type, tenantId) => this.unfitJobs.add(type, tenantId),
      metrics,
    });
    if (isProblem(opened)) return opened;
    this.#open.set(id, opened);
    this.featureLevel.follow();
    for (const observer of this.#observers) observer.opened?.(opened);
    this.#roleChanged(id);
    this.repeatRequests();
    return undefined;
  }

  /** Sets the data of a reserved replica aside without opening it. */
  async discard(id: number, cause: 'damaged' | 'outdated', reason: string): Promise<void> {
    await this.#moveAside(id, cause, reason);
    this.#ids = this.#ids.filter((own) => own !== id);
  }

  /** Opens a replica while the broker runs, unless it has that one already or is changing it. */
  async add(id: number, links: () => ReplicaLinks): Promise<void> {
    if (this.#isStopping || this.#ids.includes(id) || this.#changing.has(id)) return;
    this.#changing.add(id);
    const problem = await this.#openReplica(id, links()).finally(() => this.#changing.delete(id));
    if (problem === undefined) this.#ids = [...this.#ids, id];
    else this.#logUnopened(id, problem);
  }

  /** Closes a replica that was removed from its group, and deletes its data. */
  remove(id: number): Promise<void> {
    return this.#giveUp(id, 'deleted', () => this.#ownFolder().removePartition(id));
  }

  /**
   * Removes the replicas of deleted partitions. The plan may be old, and a partition with the same id may have been added again since. Its
   * log begins after the position of the deletion, so it is kept. A replica without members has no data, and goes by its id alone.
   */
  async removeDeleted({ deletion, partitionCount }: PartitionPlan): Promise<void> {
    if (deletion === undefined) return;
    for (const [id, replica] of [...this.#open]) {
      const { index } = replica.members();
      if (id <= (index === 0 ? partitionCount : deletion.partitionCount) || index >= deletion.lastPosition) continue;
      this.#log.info({ partition: id }, 'the partition was removed from the cluster, and its data is deleted');
      await this.remove(id);
    }
  }

  /** Closes a replica that is damaged or does not fit its group, and keeps its data where no broker uses it. */
  setAside(id: number, reason: string, cause: 'damaged' | 'outdated' = 'outdated'): Promise<void> {
    return this.#giveUp(id, 'setAside', () => this.#moveAside(id, cause, reason));
  }

  /** Makes the replicas resend their unacknowledged commands to other partitions. Call it when another partition can be reached again. */
  repeatRequests(): void {
    for (const replica of this.#open.values()) replica.repeatRequests();
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** The leader hand-over before a planned stop. No replica is added or removed afterwards. */
  async handOver(): Promise<void> {
    this.#isStopping = true;
    await Promise.all([...this.#open.values()].map((replica) => replica.handOver()));
  }

  async close(): Promise<void> {
    this.#isStopping = true;
    for (const cancel of this.#postponed.values()) cancel();
    await Promise.all([...this.#open.values()].map((replica) => replica.close()));
    await this.featureLevel.close();
  }

  #ownFolder(): ReplicaFolder {
    if (this.folder === undefined) throw new Error('Expected a broker, but a gateway has no replicas');
    return this.folder;
  }

  #roleChanged(id: number): void {
    const isLeader = this.leading(id) !== undefined;
    for (const observer of this.#observers) observer.roleChanged?.(id, isLeader);
  }

  async #moveAside(id: number, cause: 'damaged' | 'outdated', reason: string): Promise<void> {
    const aside = await this.#ownFolder().setPartitionAside(id, cause);
    this.#log.error(
      { partition: id, aside, reason },
      cause === 'damaged'
        ? 'the data of this replica is damaged and was moved aside; the replica gets a new copy from the others. Check the disk'
        : 'the data of this replica is an old copy, or does not fit the others, and was set aside; a replica that the partition needs gets a new copy',
    );
  }

  /** `clear` takes the data of the closed replica out of the way. */
  async #giveUp(id: number, fate: 'deleted' | 'setAside', clear: () => Promise<void>): Promise<void> {
    const replica = this.#open.get(id);
    if (replica === undefined || this.#isStopping) return;
    this.#ids = this.#ids.filter((own) => own !== id);
    this.#open.delete(id);
    this.#metrics.delete(id);
    for (const observer of this.#observers) observer.removed?.(id, fate);
    this.#changing.add(id);
    try {
      await replica.close();
      await clear();
    } finally {
      // After an error, the next poll of the group goes on.
      this.#changing.delete(id);
    }
  }
}
