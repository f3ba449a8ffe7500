/** An operator who moves any running instance of a simulated fleet, and calls some moves off. */
import { clusterOfKey, wireKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { type MoveRequest, moveInstance } from '../../../broker/src/shell/gateway/service/commands/move-instance.ts';
import { submitCommand } from '../../../broker/src/shell/gateway/service/context/submit.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { SimCluster, SimFleet } from './sim-fleet.ts';

/** One move in so many is called off, after at most so many milliseconds. */
const CALLED_OFF_EVERY = 4;
const CALL_OFF_MS_MAX = 1_000;

export class Mover {
  /** The key before each move that {@link noteMoves} has seen, by the key after it. */
  readonly formerKeys = new Map<bigint, bigint>();
  readonly #fleet: SimFleet;
  readonly #random: Random;

  constructor(fleet: SimFleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  /** Moves one instance to another cluster or partition. */
  async act(): Promise<void> {
    const fleet = this.#fleet;
    const roots = fleet.clusters.flatMap(rootsOf);
    if (roots.length === 0) return;
    const processInstanceKey = fleet.anyOf(roots);
    const source = this.#clusterOf(processInstanceKey);
    const targets = fleet.clusters.filter((cluster) => cluster !== source);
    const staysInCluster = source.partitionCount > 1 && this.#random.integer(2) === 0;
    const clusterId = staysInCluster ? source.id : fleet.anyOf([-1, ...targets.map(({ id }) => id)]);
    const request = { processInstanceKey, clusterId, allowsSignals: this.#random.integer(2) === 0 };
    void this.submit(request);
    if (this.#random.integer(CALLED_OFF_EVERY) > 0) return;
    await fleet.pause(CALL_OFF_MS_MAX ** this.#random.fraction());
    await this.submit({ ...request, mode: 'CANCEL' });
  }

  /** Tries once to move all instances out of a cluster. `known` also has those that are paged out. Resolves with why one has stayed. */
  async empty(cluster: SimCluster, known: readonly bigint[]): Promise<string | undefined> {
    const roots = new Set([...rootsOf(cluster), ...known.filter((key) => clusterOfKey(key) === cluster.id)]);
    const problems = await Promise.all([...roots].map((processInstanceKey) => this.submit({ processInstanceKey, clusterId: -1 })));
    return problems.find((problem) => problem !== undefined);
  }

  /** Asks the sources, because the answer to a move is lost if its broker is killed. */
  noteMoves(): void {
    for (const leader of this.#fleet.leaders)
      for (const [, { phase, value }] of leader.state().moves.departures.entries())
        if (phase === 'MOVED' || phase === 'SETTLED')
          this.formerKeys.set(value.otherKey, wireKey(leader.partition.number, value.processInstanceKey));
  }

  #clusterOf(key: bigint): SimCluster {
    return this.#fleet.clusters[clusterOfKey(key)] as SimCluster;
  }

  /** Never resolves if the broker is killed meanwhile. */
  async submit(request: MoveRequest): Promise<string | undefined> {
    const { processInstanceKey, clusterId, mode = 'MOVE' } = request;
    const { gateway, state, isReady } = this.#fleet.anyOf(this.#clusterOf(processInstanceKey).brokers);
    if (gateway === undefined || state !== 'running' || !isReady) return 'the broker is down';
    const what = `${mode} ${processInstanceKey} to cluster ${clusterId}`;
    this.#fleet.tell('mover', what);
    const result = await submitCommand(moveInstance, request, gateway);
    this.#fleet.tell('mover', `${what}: ${isProblem(result) ? result.problem : result.reason || `it is ${result.movedKey}`}`);
    return isProblem(result) ? result.problem : result.reason || undefined;
  }
}

export function rootsOf({ brokers }: Pick<SimCluster, 'brokers'>): readonly bigint[] {
  return brokers
    .flatMap(({ leaders }) => leaders)
    .flatMap((leader) => {
      const { elements, jobs } = leader.state();
      const roots = [...elements.table.entries()].flatMap(([key, row]) =>
        row.flowScopeKey < 0 && row.parentProcessInstanceKey < 0 ? key : [],
      );
      // A plain run has only the row of its job.
      const plain = [...jobs.table.entries()].flatMap(([, { input, value }]) => (input === undefined ? [] : value.processInstanceKey));
      return [...roots, ...plain].map((key) => wireKey(leader.partition.number, key));
    });
}
