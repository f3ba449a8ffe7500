/** A broker that is its whole cluster: it has every partition, and opens no internal port. */
import { NO_LOCATION } from '../../core/membership/properties.ts';
import type { Problem } from '../../core/protocol/problem.ts';
import type { PartitionList } from '../partition/replica/partition-list.ts';
import type { Timers } from '../platform/timers.ts';
import type { ClientAddresses, Member } from './member.ts';
import { PeerRequests } from './peers/peer-requests.ts';
import { PartitionAdditions } from './placement/partition-additions.ts';
import { type PartitionPlan, planOf } from './plan/partition-plan.ts';
import type { LocalReplicas, ReplicaLinks } from './replicas/local-replicas.ts';
import type { BrokerView } from './view/broker-view.ts';
import { ClusterPartitions, idsBetween } from './view/cluster-partitions.ts';

export class SingleBroker implements Member {
  readonly nodeId: number;
  readonly addresses: ClientAddresses = { gateway: '', rest: '' };
  readonly replicas: LocalReplicas;
  readonly usable: PartitionList;
  readonly additions: PartitionAdditions;
  readonly requests: PeerRequests;
  readonly clusterIdentity = undefined;
  readonly refusal = undefined;
  readonly clocks = undefined;
  readonly groups = undefined;
  readonly #firstPartitionCount: number;
  readonly #partitions: ClusterPartitions;
  #isOpen = false;

  constructor({ nodeId, partitions }: { readonly nodeId: number; readonly partitions: number }, replicas: LocalReplicas, timers: Timers) {
    this.nodeId = nodeId;
    this.replicas = replicas;
    replicas.featureLevel.member = String(nodeId);
    this.#firstPartitionCount = partitions;
    this.#partitions = new ClusterPartitions(partitions, (id) => replicas.byId.get(id)?.partition);
    this.usable = this.#partitions.usable;
    this.requests = new PeerRequests({
      id: String(nodeId),
      onRequest: () => undefined,
      request: async (to) => ({ kind: 'notSent', problem: `there is no broker ${to}` }),
    });
    this.additions = new PartitionAdditions({
      usable: this.usable,
      timers,
      nodeIds: () => [nodeId],
      folderOf: async () => replicas.folder?.id ?? '',
      locationOf: () => NO_LOCATION,
      highestReplica: () => Math.max(...replicas.ids),
      groupOf: async () => ({ nodeIds: [nodeId], plan: this.#plan() }),
    });
  }

  otherBrokers(): readonly BrokerView[] {
    return [];
  }

  async askOtherBrokers(): Promise<readonly BrokerView[]> {
    return [];
  }

  leaderOf(partitionId: number): string | undefined {
    return this.hasLeader(partitionId) ? String(this.nodeId) : undefined;
  }

  hasLeader(partitionId: number): boolean {
    return this.replicas.leading(partitionId) !== undefined;
  }

  isLeaderless(): boolean {
    return false;
  }

  rivalProblem(): undefined {
    return undefined;
  }

  watchGroups(): undefined {
    return undefined;
  }

  accepted(): Promise<void> {
    return Promise.resolve();
  }

  async knowsLeaders(): Promise<boolean> {
    return this.usable.all.every(({ id }) => this.hasLeader(id));
  }

  async openReplicas(): Promise<Problem | undefined> {
    const { replicas } = this;
    const first = idsBetween(1, this.#firstPartitionCount);
    // The stored partitions are opened first, because only partition 1 knows whether a missing one was deleted or must be created.
    const problem =
      (await this.#open(first.filter((id) => replicas.isStored(id) || !replicas.isStored(1)))) ??
      (await this.#open(first.filter((id) => replicas.isStored(id) || id <= (this.#plan()?.deletion?.partitionCount ?? id))));
    if (problem !== undefined) return problem;
    this.#isOpen = true;
    if (this.#plan()?.removal === undefined) this.#partitions.use({ partitionCount: first.length, routedCount: 0 });
    await this.#followPlan();
    return undefined;
  }

  async #open(first: readonly number[]): Promise<Problem | undefined> {
    const ids = this.replicas.reserve(first).filter((id) => !this.replicas.byId.has(id));
    const problems = await Promise.all(ids.map((id) => this.replicas.openReserved(id, () => this.#links())));
    return problems.find((found) => found !== undefined);
  }

  endRequests(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #links(): ReplicaLinks {
    const { byId } = this.replicas;
    return {
      // A command for a partition that is not open yet is lost. Its sender repeats it.
      send: (to, command) => byId.get(to)?.receive(command),
      isOnlyPartition: () => byId.size === 1,
      partitionsChanged: () => void this.#followPlan(),
    };
  }

  #plan(): PartitionPlan | undefined {
    const state = this.replicas.byId.get(1)?.state();
    return state && planOf(state);
  }

  async #followPlan(): Promise<void> {
    const plan = this.#plan();
    if (plan === undefined || !this.#isOpen) return;
    const added = this.#partitions.follow(plan, this.nodeId, this.replicas.folder?.id);
    await this.replicas.removeDeleted(plan);
    const links = (): ReplicaLinks => ({ ...this.#links(), beginsAfter: plan.deletion });
    await Promise.all(added.map(({ partitionId }) => this.replicas.add(partitionId, links)));
  }
}
