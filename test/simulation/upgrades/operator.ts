/** Changes the builds of a simulated cluster as a rolling update of Kubernetes does: the next member when this one is ready. */
import { FinalizeUpgradeRequest } from '@millrace/proto/v1/admin';
import { NO_LOCATION } from '../../../broker/src/core/membership/properties.ts';
import type { Build } from '../../../broker/src/core/protocol/levels.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { ClusterMember } from '../../../broker/src/shell/cluster/cluster-member.ts';
import { clusterHealth } from '../../../broker/src/shell/gateway/service/admin/cluster-health.ts';
import { finalizeUpgrade } from '../../../broker/src/shell/gateway/service/admin/finalize-upgrade.ts';
import { LocalClusterView } from '../../../broker/src/shell/gateway/service/admin/local-cluster-view.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { hostOf, type SimBrokers } from '../brokers/sim-brokers.ts';
import { NEW, NEW_LEVEL, OLD } from './builds.ts';

/** One member gets a build. */
export interface Change {
  readonly member: number;
  readonly build: Build;
}

/** Rolls forward, and in some seeds turns back on the way or at the end, and perhaps forward again. */
export function drawChanges(members: readonly number[], random: Random): readonly Change[] {
  const first = random.integer(members.length);
  const order = [...members.slice(first), ...members.slice(0, first)];
  const to = (build: Build, some: readonly number[]): Change[] => some.map((member) => ({ member, build }));
  const tried = order.slice(0, 1 + random.integer(order.length));
  const andBack = [...to(NEW, tried), ...to(OLD, tried.toReversed())];
  return [to(NEW, order), andBack, [...andBack, ...to(NEW, order)]][random.integer(3)] ?? [];
}

/** The probes and the commands of an operator. */
export class Operator {
  readonly #cluster: SimBrokers;
  readonly #partitions: number;
  readonly #views = new WeakMap<ClusterMember, LocalClusterView>();

  constructor(cluster: SimBrokers, partitions: number) {
    this.#cluster = cluster;
    this.#partitions = partitions;
  }

  /** Lets the members that have started exchange their reports. Call it after each step of time. */
  watch(): void {
    const cluster = this.#cluster;
    for (const number of cluster.members) {
      const member = cluster.process(number)?.member;
      if (member === undefined || this.#views.has(member)) continue;
      const size = { clusterSize: cluster.nodes.length, partitions: this.#partitions, replicationFactor: 3 };
      const place = { clusterId: 0, nodeId: member.nodeId ?? 0, advertiseHost: hostOf(number), internalPort: 1, location: NO_LOCATION };
      this.#views.set(member, new LocalClusterView({ ...size, ...place }, member));
    }
  }

  /** What `/health/ready` objects to; empty if the member is ready. */
  unready(number: number): string {
    const member = this.#cluster.process(number)?.member;
    const view = member && this.#views.get(member);
    if (member === undefined || view === undefined || this.#cluster.gateway(number) === undefined) return 'it has not started';
    return clusterHealth(member, view)
      .flatMap(({ name, healthy, isOptional, reason }) => (healthy || isOptional === true ? [] : `${name}: ${reason}`))
      .join('; ');
  }

  /** Runs `millrace admin finalize` at a member. Resolves with whether it has succeeded; never, if the member dies. */
  async finalize(number: number): Promise<boolean> {
    const member = this.#cluster.process(number)?.member;
    const [gateway, cluster] = [this.#cluster.gateway(number), member && this.#views.get(member)];
    if (gateway === undefined || cluster === undefined) return false;
    return !isProblem(await finalizeUpgrade(FinalizeUpgradeRequest.fromPartial({ level: NEW_LEVEL }), { ...gateway, cluster }, {}));
  }
}
