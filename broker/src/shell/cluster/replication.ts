/**
 * Makes the replicas of this broker members of their Raft groups: decides how each one begins, and connects it with the
 * other replicas and the other partitions. `Placement` says when one comes or goes.
 */
import type { Problem } from '../../core/protocol/problem.ts';
import type { AnyCommand } from '../../core/protocol/record.ts';
import { hasOthers, hasVoted, readRecord } from '../partition/replica/raft/raft-file.ts';
import { DISKS_MAX, nodeIdOf, replicaIdOf } from '../partition/replica/raft/replica-id.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import { answerGroupChanges, type Group } from './groups/group-changes.ts';
import { RaftPackets } from './groups/raft-packets.ts';
import { SoleReplicas } from './groups/sole-replicas.ts';
import { FirstStart } from './placement/first-start.ts';
import type { ReplicaHost } from './placement/placement.ts';
import type { ClusterShape } from './plan/distribution.ts';
import type { LocalReplica, LocalReplicas, ReplicaFolder, ReplicaLinks } from './replicas/local-replicas.ts';
import { decodeSubmission, encodeSubmission } from './routing/submit-codec.ts';
import { idsBetween } from './view/cluster-partitions.ts';

/** The fields of a submission for a command from one partition to another, whose answer nobody awaits. */
const COMMAND_OF_PARTITION = { requestId: -1, exempt: true, isCancellable: false, isRepeated: false, knownPosition: 0 };

export class Replication implements ReplicaHost {
  readonly #cluster: ClusterConnection;
  readonly #replicas: LocalReplicas;
  readonly #folder: ReplicaFolder;
  readonly #nodeId: number;
  readonly #shape: ClusterShape;
  readonly #raft: RaftPackets;
  readonly #firstStart: FirstStart;
  readonly #soleReplicas: SoleReplicas;
  /** Until `start` is called, nothing may be written: the data folder may be of an earlier release, and the cluster may refuse it. */
  #isStarted = false;
  /** Whether all partitions have had a leader at the same time. */
  #hadLeaders = false;

  constructor(cluster: ClusterConnection, replicas: LocalReplicas, folder: ReplicaFolder, nodeId: number) {
    const { settings, platform, log, peers, requests, brokers, identity } = cluster;
    const { clusterSize, partitions, replicationFactor } = settings;
    this.#cluster = cluster;
    this.#replicas = replicas;
    this.#folder = folder;
    this.#nodeId = nodeId;
    this.#shape = { brokers: clusterSize, partitions, replicationFactor };
    this.#raft = new RaftPackets(peers);
    replicas.observe({
      opened: (replica) => this.#raft.attach(replica.partition.id, replica),
      removed: (id) => this.#raft.detach(id),
    });
    peers.onPacket('command', (_from, payload) => {
      const { partitionId, command } = decodeSubmission(payload);
      this.replica(partitionId)?.receive(command);
    });
    requests.answer('positions', async () =>
      replicas.partitions.map((partition) => ({ ...partition.status(), ...(replicas.isStopping && { isStopping: true }) })),
    );
    requests.answer('folder', async () => ({ folderId: folder.id }));
    answerGroupChanges(
      requests,
      (id) => this.replica(id),
      (id) => replicas.exportProgress.durablePositions(id),
    );
    const others = { requests, others: () => brokers.expectedOthers(), isRefused: () => peers.refusal !== undefined };
    this.#soleReplicas = new SoleReplicas({ ...others, platform, folderOf: (id) => folder.partition(id), closing: cluster.closing });
    this.#firstStart = new FirstStart({
      ...others,
      folderId: folder.id,
      timers: platform.timers,
      log,
      nodeId,
      shape: this.#shape,
      location: settings.location,
      storedNodes: (id) =>
        replicas.isStored(id)
          ? (readRecord(platform.disk, folder.partition(id))?.members.configuration.voters.map(nodeIdOf) ?? [])
          : undefined,
      exists: (id) => folder.isClusterFounded || hasVoted(platform.disk, folder.partition(id)),
      identity: () => identity.value,
      proposal: nodeId === 0 ? folder.id : undefined,
      found: (founded) => identity.adopt({ identity: founded }),
    });
  }

  /** Opens the stored replicas, and in a new cluster this broker's share of all. The first start waits for all brokers. */
  async start(): Promise<Problem | undefined> {
    this.#isStarted = true;
    const all = idsBetween(1, this.#shape.partitions);
    const firstNodes = await Promise.all(all.map((id) => this.#firstStart.firstNodes(id)));
    const ids = this.#replicas.reserve(all.filter((id) => firstNodes[id - 1] !== undefined));
    const problems = await Promise.all(ids.map((id) => this.#openOrDiscard(id, firstNodes[id - 1] ?? [])));
    return problems.find((problem) => problem !== undefined);
  }

  partitionIds(): readonly number[] {
    return this.#cluster.partitions.plannedIds;
  }

  replica(partitionId: number): LocalReplica | undefined {
    return this.#replicas.byId.get(partitionId);
  }

  /**
   * Opens a replica without data. `firstNodes`: the brokers that found the partition, its first leader first. Empty to join an existing
   * group.
   */
  async open(partitionId: number, firstNodes: readonly number[] = [], beginsAfter?: ReplicaLinks['beginsAfter']): Promise<void> {
    // Data without the identity of its cluster could be taken for that of another one.
    if (!(await this.#cluster.identity.learn()) || !this.#isStarted) return;
    await this.#replicas.add(partitionId, () => ({ ...this.#links(partitionId, firstNodes), beginsAfter }));
  }

  remove(partitionId: number): Promise<void> {
    return this.#replicas.remove(partitionId);
  }

  setAside(partitionId: number, reason: string): Promise<void> {
    return this.#replicas.setAside(partitionId, reason);
  }

  /** A damaged replica still votes. So it is set aside for a new copy only if the healthy others that answer now are a majority. */
  async setAsideIfDamaged(partitionId: number): Promise<void> {
    const replica = this.replica(partitionId);
    const status = replica?.partition.status();
    if (replica === undefined || status?.needsCopy !== true) return;
    const { voters } = replica.members().configuration;
    const others = [...new Set(voters.map(nodeIdOf))].filter((nodeId) => nodeId !== this.#nodeId);
    const answers = await Promise.all(others.map((nodeId) => this.#cluster.brokers.askReplica(String(nodeId), partitionId)));
    // A replica that has just been replaced has no vote, or nothing committed.
    const sound = answers.filter((other) => other?.health === 'healthy' && other.role !== 'learner' && (other.committedPosition ?? 0) > 0);
    if (2 * sound.length <= voters.length) return;
    if (status.health !== 'dead') await replica.handOver();
    if (this.replica(partitionId) === replica) await this.#replicas.setAside(partitionId, status.reason, 'damaged');
  }

  async learn(partitionId: number, { exported, plan }: Group): Promise<void> {
    this.#replicas.exportProgress.learn(partitionId, exported);
    const added = plan === undefined ? [] : this.#cluster.partitions.follow(plan, this.#nodeId, this.#folder.id);
    if (plan?.deletion !== undefined) await this.#replicas.removeDeleted(plan);
    await Promise.all(added.map(({ partitionId: id, nodeIds }) => this.open(id, nodeIds, plan?.deletion)));
  }

  async noteFounding(): Promise<void> {
    const { identity, topology } = this.#cluster;
    // Until this broker has the cluster's identity, the known leaders may be stale gossip from a gateway that outlived an earlier cluster.
    if (this.#hadLeaders || identity.value === undefined || this.partitionIds().some((id) => topology.leaderOf(id) === undefined)) return;
    await this.#folder.setClusterFounded();
    this.#hadLeaders = true;
  }

  /** Ends the wait of a first start. */
  close(): void {
    this.#firstStart.close();
  }

  /** An old copy is set aside, and so is damaged data that other brokers have. The replica then gets a new copy. */
  async #openOrDiscard(id: number, firstNodes: readonly number[]): Promise<Problem | undefined> {
    const outdated = await this.#soleReplicas.outdatedReason(id);
    if (outdated !== undefined) {
      await this.#replicas.discard(id, 'outdated', outdated);
      return undefined;
    }
    const problem = await this.#replicas.openReserved(id, () => this.#links(id, firstNodes));
    if (problem?.kind !== 'corrupt') return problem;
    if (!(hasOthers(this.#cluster.platform.disk, this.#folder.partition(id)) ?? this.#shape.replicationFactor > 1)) return problem;
    await this.#replicas.discard(id, 'damaged', problem.problem);
    return undefined;
  }

  /** The replica has found that its data does not fit. It is still a member, so a new one takes its place at once. */
  async #replaceOutdated(id: number, reason: string): Promise<void> {
    try {
      await this.setAside(id, reason);
      await this.open(id);
    } catch (error) {
      this.#cluster.log.error({ partition: id }, `the data of this replica cannot be set aside: ${String(error)}. Check the disk`);
    }
  }

  /** `firstNodes`: the brokers that begin the partition, the one that shall lead first. Empty for a replica that joins. */
  #links(partitionId: number, firstNodes: readonly number[]): ReplicaLinks {
    const { platform, peers, topology, clocks, groups, brokers, builds } = this.#cluster;
    const disk = firstNodes.length > 0 ? 0 : 1 + platform.random.integer(DISKS_MAX - 1);
    return {
      send: (to, command) => this.#sendCommand(to, command),
      outdated: (reason) => void this.#replaceOutdated(partitionId, reason),
      partitionsChanged: () => void groups.wake([this.#nodeId, ...brokers.aliveOthers()]),
      isOnlyPartition: () => false,
      replica: {
        id: replicaIdOf(this.#nodeId, disk),
        firstMembers: firstNodes.map((nodeId) => replicaIdOf(nodeId, 0)),
        send: (to, packet) => this.#raft.send(partitionId, to, packet),
        askForSnapshot: (from, request) => this.#raft.askForSnapshot(partitionId, from, request),
        hasFailed: (id) => topology.hasFailed(String(nodeIdOf(id)), partitionId),
        announceSilence: (silentMs) => peers.announceSilence(silentMs),
        time: clocks,
        timeoutFactor: this.#cluster.settings.timeoutFactor,
        builds: { own: this.#replicas.featureLevel.build.id, of: (nodeId) => builds.of(String(nodeId))?.build },
      },
    };
  }

  /** Sends a command to the leader of another partition. It may get lost, and its sender repeats it. */
  #sendCommand(partitionId: number, command: AnyCommand): void {
    const { peers, topology } = this.#cluster;
    const leader = topology.leaderOf(partitionId);
    if (leader === peers.id) this.replica(partitionId)?.receive(command);
    else if (leader !== undefined) peers.send(leader, 'command', encodeSubmission({ ...COMMAND_OF_PARTITION, partitionId, command }));
  }
}
