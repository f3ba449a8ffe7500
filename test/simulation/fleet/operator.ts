/** An operator who changes the list of a simulated fleet through any proxy, and does not wait for one change before the next. */
import { AddClusterRequest, type ClusterList, FleetService } from '@millrace/proto/v1/fleet';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Knobs } from './knobs.ts';
import type { SimCluster, SimFleet } from './sim-fleet.ts';

export type Change = 'add' | 'weight' | 'drain' | 'activate' | 'remove' | 'lost' | 'force';

type Answer = { readonly list?: ClusterList | undefined } | CallFailure;

/** After these, the list has certainly not changed. */
const REFUSED: ReadonlySet<number> = new Set([status.FAILED_PRECONDITION, status.NOT_FOUND, status.INVALID_ARGUMENT]);

export class Operator {
  /** Changes that were acknowledged. */
  changes = 0;
  /** Calls without an answer. */
  open = 0;
  /** The kinds of changes that may have taken effect. */
  readonly made = new Set<Change>();
  readonly #fleet: SimFleet;
  readonly #choices: readonly Change[];
  /** Clusters that may have been lost. Removing one would give its instances up. */
  readonly #lost = new Set<SimCluster>();
  /** The highest one in an answer. */
  #era = 0;

  constructor(fleet: SimFleet, { forces, loses }: Knobs) {
    this.#fleet = fleet;
    const drastic: readonly Change[] = [
      ...(forces ? (['force', 'force', 'force'] as const) : []),
      ...(loses ? (['lost', 'lost'] as const) : []),
    ];
    this.#choices = ['add', 'add', 'weight', 'drain', 'drain', 'drain', 'activate', 'activate', 'activate', 'remove', ...drastic];
  }

  /** Resolves with whether the owners of texts may have changed. */
  async act(): Promise<boolean> {
    const fleet = this.#fleet;
    const change = fleet.anyOf(this.#choices);
    const outside = fleet.clusters.filter((cluster) => !fleet.seeds.has(cluster));
    const cluster = fleet.anyOf(change === 'add' && outside.length > 0 ? outside : [...fleet.seeds]);
    if (change === 'lost') this.#lost.add(cluster);
    if (change === 'remove' && this.#lost.size > 0) return false;
    const era = this.#era;
    await this.change(change, cluster);
    return this.#era > era;
  }

  /** Resolves with the problem, if there is one. */
  async change(change: Change, cluster: SimCluster): Promise<string | undefined> {
    this.open++;
    this.#fleet.tell('operator', `${change} ${cluster.id}`);
    const answer = await this.#call(change, cluster);
    this.open--;
    const failure = isProblem<CallFailure>(answer) ? answer : undefined;
    const list = isProblem<CallFailure>(answer) ? undefined : answer.list;
    this.#fleet.tell('operator', `${change} ${cluster.id}: ${failure?.problem ?? describe(list)}`);
    if (failure === undefined || !(failure.isUnwritten || REFUSED.has(failure.code))) this.made.add(change);
    if (failure !== undefined) return failure.problem;
    this.changes++;
    this.#era = Math.max(this.#era, list?.era ?? 0);
    if (change === 'add') this.#fleet.seeds.add(cluster);
    if (change === 'remove' && this.#fleet.seeds.size > 1) this.#fleet.seeds.delete(cluster);
    return undefined;
  }

  #call(change: Change, { id: clusterId, site, brokers }: SimCluster): Promise<Answer> {
    const fleet = this.#fleet;
    const addresses = brokers.map(({ address }) => address);
    const calls: Readonly<Record<Change, () => Promise<Answer>>> = {
      add: () => fleet.call(FleetService.addCluster, AddClusterRequest.fromPartial({ cluster: { addresses, site } })),
      weight: () => fleet.call(FleetService.setClusterWeight, { clusterId, weight: fleet.anyOf([1, 100, 1_000]) }),
      drain: () => fleet.call(FleetService.drainCluster, { clusterId }),
      activate: () => fleet.call(FleetService.activateCluster, { clusterId }),
      remove: () => fleet.call(FleetService.removeCluster, { clusterId, confirmEmpty: false }),
      lost: () => fleet.call(FleetService.declareClusterLost, { clusterId }),
      force: () => fleet.call(FleetService.forceHome, { clusterId }),
    };
    return calls[change]();
  }
}

function describe(list: ClusterList | undefined): string {
  const states = list?.clusters.map(({ id, state }) => `${id} ${['', 'joining', 'active', 'draining', 'lost'][state]}`);
  return `list ${list?.epoch}.${list?.version}, era ${list?.era}, home ${list?.homeId}: ${states?.join(', ')}`;
}
