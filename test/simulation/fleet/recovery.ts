/** After the faults all processes must serve, all calls must end, and the list must settle. Lost clusters are taken back. */
import { type ClusterEntry, ClusterState, FleetService } from '@millrace/proto/v1/fleet';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { Part } from '../world/world.ts';
import type { Actors } from './actors.ts';

const { addCluster, drainCluster, activateCluster, removeCluster, declareClusterLost, forceHome } = FleetService;
/** A command that has failed for the operator can still change the members. */
const CHANGES = [addCluster, drainCluster, activateCluster, removeCluster, declareClusterLost, forceHome];

export class Recovery implements Part {
  /** The list as it has settled. */
  members: readonly ClusterEntry[] = [];
  readonly #actors: Actors;
  readonly #unfinished: (() => string | undefined) | undefined;

  /** `unfinished`: what else must end before the fleet counts as ready. */
  constructor(actors: Actors, unfinished?: () => string | undefined) {
    this.#actors = actors;
    this.#unfinished = unfinished;
  }

  async check(): Promise<undefined> {
    const { world, fleet, clients, operator, roamers, mistakes } = this.#actors;
    await world.retry(() => (mistakes.open > 0 ? 'no answer: a command of the operator is still open' : undefined));
    operator.calmDown();
    await world.retry(() => this.#unfinished?.() ?? fleet.unready(true));
    await world.retry(() => (clients.open + operator.open + roamers.open > 0 ? 'no answer: a call is still open' : undefined));
    await world.retry(async () => {
      if (fleet.grpc.worksOn(CHANGES)) return 'no answer: a broker or a proxy still works on a change of the list';
      const answer = await fleet.call(FleetService.listClusters, { localOnly: false });
      if (isProblem(answer)) return `no list: ${answer.problem}`;
      const entries = answer.list?.clusters ?? [];
      this.members = entries;
      const stranger = entries.find(({ id }) => id >= fleet.clusters.length);
      if (stranger !== undefined) throw new Error(`two time zones: the list has cluster ${stranger.id}`);
      const removed = [...operator.givenUp].find((cluster) => !entries.some(({ id }) => id === cluster.id));
      if (removed !== undefined) return `list not settled: cluster ${removed.id} is out. ${await operator.change('add', removed)}`;
      for (const { id, state } of entries)
        if (state === ClusterState.CLUSTER_STATE_LOST) await operator.change('activate', fleet.cluster(id));
      const isCurrent = (id: number): boolean =>
        answer.reports.some((one) => one.clusterId === id && one.listVersion === answer.list?.version);
      const isMember = (state: ClusterState): boolean =>
        state === ClusterState.CLUSTER_STATE_ACTIVE || state === ClusterState.CLUSTER_STATE_DRAINING;
      const late = entries.find(({ id, state }) => !isMember(state) || !isCurrent(id));
      const problems = answer.reports.flatMap((report) => report.problems.map(({ text }) => text));
      return (
        late && `list not settled: cluster ${late.id} is in state ${late.state}, or lacks version ${answer.list?.version}. ${problems}`
      );
    });
  }
}
