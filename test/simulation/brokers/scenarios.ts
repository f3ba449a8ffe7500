/** Directed scripts that take the place of random faults. Clients work as in any seed, and the usual checks judge the result. */
import type { Faults } from '../world/faults.ts';
import type { PartitionAdder } from '../world/partition-adder.ts';
import type { SimBrokers } from '../world/sim-brokers.ts';
import type { SimClients } from '../world/sim-clients.ts';
import type { World } from '../world/world.ts';

interface Actors {
  readonly world: World<SimBrokers>;
  readonly faults: Faults;
  readonly clients: SimClients;
  readonly adder: PartitionAdder;
}

/** Length of a phase of work, and the time for which connections break, in milliseconds. */
const PHASE_MS = 1_000;
const BREAK_MS = 10;
const BREAKS = 4;
/** Less than what takes the lead from a broker. */
const CLOCK_LEAD_MS = 4_000;

/** Any change of the members makes leaders repeat their requests. A gateway leads nothing, so no new leader does that by itself. */
function endLosses({ world: { cluster }, faults }: Actors): void {
  cluster.losesCommand = () => false;
  faults.kill(cluster.nodes.length);
}

export const scenarios = {
  async 'connections break while commands are under way'({ world, faults }) {
    for (let count = 0; count < BREAKS; count++) {
      faults.begin(Infinity, { delayMsMax: 4 * BREAK_MS });
      await world.work(PHASE_MS / 2);
      faults.begin(Infinity, { breakShare: 1 });
      await world.work(BREAK_MS);
    }
  },

  async 'commands between partitions are lost'(actors) {
    const { world, clients } = actors;
    world.cluster.losesCommand = ({ intent }) => intent === 'CORRELATE';
    await world.work(PHASE_MS);
    world.cluster.losesCommand = () => true;
    void clients.deploy();
    await world.work(PHASE_MS);
    endLosses(actors);
  },

  async 'partitions are added while offers have no answer'(actors) {
    const { world, adder } = actors;
    world.cluster.losesCommand = ({ intent }) => intent === 'CORRELATE';
    void actors.clients.deploy();
    await world.work(2 * PHASE_MS);
    adder.plan(world.cluster.options.partitions + 2);
    await adder.finish();
    await world.work(PHASE_MS);
    endLosses(actors);
  },

  async 'leaders change while workers have jobs'({ world }) {
    await world.work(PHASE_MS);
    for (const node of world.cluster.nodes) void world.cluster.handOver(node);
    await world.work(2 * PHASE_MS);
  },

  async 'a broker whose clock is ahead takes over while workers have jobs'({ world }) {
    const { cluster } = world;
    void cluster.handOver(0);
    await world.pass(PHASE_MS);
    cluster.setClock(0, CLOCK_LEAD_MS);
    await world.work(2 * PHASE_MS);
    for (const node of cluster.nodes.slice(1)) void cluster.handOver(node);
    await world.work(2 * PHASE_MS);
  },
} as const satisfies Readonly<Record<string, (actors: Actors) => Promise<void>>>;

export type ScenarioName = keyof typeof scenarios;
