/** An operator who changes the list of a simulated fleet through any proxy, and does not wait for one change before the next. */
import { CancelProcessInstanceRequest, GatewayService } from '@millrace/proto/gateway';
import { AddClusterRequest, type ClusterList, FleetService } from '@millrace/proto/v1/fleet';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { Knobs } from './knobs.ts';
import type { SimCluster, SimFleet } from './sim-fleet.ts';

export type Change = 'add' | 'weight' | 'drain' | 'activate' | 'remove' | 'lost' | 'force';

type Answer = { readonly list?: ClusterList | undefined } | CallFailure;

/** Longest time until an impatient operator repeats a command, in milliseconds. */
const REPEAT_MS_MAX = 300;
const WEIGHTS = [0, 1, 100, 100, 300, 1_000];

export class Operator {
  /** Changes that were acknowledged. */
  changes = 0;
  /** Calls without an answer. */
  open = 0;
  /** Clusters that may have been declared lost. If one is removed, it has instances, and must be added again. */
  readonly givenUp = new Set<SimCluster>();
  readonly #fleet: SimFleet;
  readonly #choices: readonly Change[];
  readonly #random: Random;
  readonly #weighs: boolean;
  #repeats: boolean;
  /** The highest one in an answer. */
  #era = 0;

  constructor(fleet: SimFleet, random: Random, { forces, loses, mistakes, weighRate }: Knobs) {
    this.#weighs = weighRate > 0;
    this.#random = random;
    this.#repeats = mistakes.includes('repeatedCommand');
    this.#fleet = fleet;
    const drastic: readonly Change[] = [
      ...(forces ? (['force', 'force', 'force'] as const) : []),
      ...(loses ? (['lost', 'lost'] as const) : []),
    ];
    this.#choices = ['add', 'add', 'weight', 'drain', 'drain', 'drain', 'activate', 'activate', 'activate', 'remove', ...drastic];
  }

  /** Resolves with whether the owners of routing keys may have changed. */
  async act(): Promise<boolean> {
    const fleet = this.#fleet;
    const change = fleet.anyOf(this.#choices);
    const outside = fleet.clusters.filter((cluster) => !fleet.seeds.has(cluster));
    const cluster = fleet.anyOf(change === 'add' && outside.length > 0 ? outside : [...fleet.seeds]);
    const era = this.#era;
    await this.change(change, cluster);
    return this.#era > era;
  }

  /** From then on, no command is repeated. */
  calmDown(): void {
    this.#repeats = false;
  }

  /** Resolves with the problem, if there is one. */
  async change(change: Change, cluster: SimCluster): Promise<string | undefined> {
    const repeated = this.#repeats ? this.#repeat(change, cluster) : undefined;
    const problem = await this.#command(change, cluster);
    await repeated;
    return problem;
  }

  /** Asks for a cluster that must be refused. No proxy is started with it. */
  async addStranger(cluster: SimCluster): Promise<void> {
    const answer = await this.#call('add', cluster);
    this.#fleet.tell('operator', `add a stranger: ${isProblem<CallFailure>(answer) ? answer.problem : describe(answer.list)}`);
  }

  async #repeat(change: Change, cluster: SimCluster): Promise<void> {
    this.open++;
    await this.#fleet.pause(this.#random.integer(REPEAT_MS_MAX));
    this.open--;
    this.#fleet.world.mark('mistake.repeatedCommand');
    await this.#command(change, cluster);
  }

  async #command(change: Change, cluster: SimCluster): Promise<string | undefined> {
    if (change === 'lost') this.givenUp.add(cluster);
    this.open++;
    this.#fleet.tell('operator', `${change} ${cluster.id}`);
    if ((change === 'add' || change === 'activate') && this.givenUp.has(cluster) && hasStoredArrival(cluster))
      this.#fleet.world.mark('returnWithStoredArrival');
    const answer = await this.#call(change, cluster);
    if (isProblem<CallFailure>(answer)) await this.#cancelCopies(answer.problem);
    this.open--;
    const failure = isProblem<CallFailure>(answer) ? answer : undefined;
    const list = isProblem<CallFailure>(answer) ? undefined : answer.list;
    this.#fleet.tell('operator', `${change} ${cluster.id}: ${failure?.problem ?? describe(list)}`);
    if (failure !== undefined) return failure.problem;
    this.changes++;
    this.#era = Math.max(this.#era, list?.era ?? 0);
    if (change === 'add') this.#fleet.seeds.add(cluster);
    if (change === 'remove' && this.#fleet.seeds.size > 1) this.#fleet.seeds.delete(cluster);
    return undefined;
  }

  /** Follows the advice of a refusal to take a cluster back. */
  async #cancelCopies(problem: string): Promise<void> {
    const [, address = '', keys] = /cancel KEY --address ([^']+)'\D+([\d ]+)/.exec(problem) ?? [];
    for (const key of keys?.trim().split(' ') ?? []) {
      this.#fleet.world.mark('canceledCopies');
      const request = CancelProcessInstanceRequest.fromPartial({ processInstanceKey: BigInt(key) });
      await this.#fleet.callAt(address, GatewayService.cancelProcessInstance, request);
    }
  }

  #call(change: Change, { id: clusterId, site, brokers }: SimCluster): Promise<Answer> {
    const fleet = this.#fleet;
    const addresses = brokers.map(({ address }) => address);
    const weight = change === 'add' && this.#weighs ? fleet.anyOf(WEIGHTS) : undefined;
    const calls: Readonly<Record<Change, () => Promise<Answer>>> = {
      add: () => fleet.call(FleetService.addCluster, AddClusterRequest.fromPartial({ cluster: { addresses, site, weight } })),
      weight: () => fleet.call(FleetService.setClusterWeight, { clusterId, weight: fleet.anyOf(WEIGHTS) }),
      drain: () => fleet.call(FleetService.drainCluster, { clusterId }),
      activate: () => fleet.call(FleetService.activateCluster, { clusterId }),
      remove: () => fleet.call(FleetService.removeCluster, { clusterId, confirmEmpty: false }),
      lost: () => fleet.call(FleetService.declareClusterLost, { clusterId, abandonArchive: true }),
      force: () => fleet.call(FleetService.forceHome, { clusterId }),
    };
    return calls[change]();
  }
}

/** Whether an instance that has come by a move is in the store only, as it can be after a restart. */
function hasStoredArrival({ brokers }: SimCluster): boolean {
  const states = brokers.flatMap(({ leaders }) => leaders.map((leader) => leader.state()));
  return states.some(({ moves, elements }) =>
    moves
      .verdicts()
      .some(({ processInstanceKey: key }) => moves.formerKeys.has(key) && !moves.departureOf(key) && !elements.table.has(key)),
  );
}

function describe(list: ClusterList | undefined): string {
  const states = list?.clusters.map(({ id, state }) => `${id} ${['', 'joining', 'active', 'draining', 'lost'][state]}`);
  return `list ${list?.epoch}.${list?.version}, era ${list?.era}, home ${list?.homeId}: ${states?.join(', ')}`;
}
