/** Where walks and chains go: brokers with a history, calm or under the faults of the other stages. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { startProcesses, workWithFaults } from '../fleet/world.ts';
import type { Outcome } from '../simulation.ts';
import { CALM } from '../world/faults.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import { SimHistory } from '../world/sim-history.ts';
import { Chains } from './chains.ts';
import { Client } from './client.ts';
import { clusterChannels } from './cluster-channels.ts';
import { type Cluster, crashAndGrow, createCluster, createFleet, runCluster } from './stages.ts';
import type { WalkPlan } from './walk.ts';
import { Walks } from './walks.ts';

const ONE_CALM_BROKER = { ...CALM, brokers: 1, gateways: 0, losesDisk: false, breakShare: 0, syncMsMax: 1, delayMsMax: 1 };
/** Virtual milliseconds. */
const BEFORE_GROWTH_MS = 1_000;

/** With the names of the cells that have held. */
export type WalkOutcome = Outcome & { readonly cells: ReadonlySet<string> };

/** Takes these walks on one broker without faults. */
export async function calmWalks(random: Random, plans: readonly WalkPlan[]): Promise<WalkOutcome> {
  const cluster = createCluster(random, ONE_CALM_BROKER);
  const { client, history } = withHistory(cluster);
  const walks = cluster.world.add(new Walks(client, plans));
  const outcome = await closing(
    [history],
    runCluster(cluster, async () => walks.begin()),
  );
  return { ...outcome, cells: walks.cells };
}

/** Partitions are added to one broker without faults, while chains go on. */
export function growth(random: Random): Promise<Outcome> {
  const cluster = createCluster(random, ONE_CALM_BROKER);
  const { world, replicas } = cluster;
  const chains = world.add(new Chains(new Client(world, clusterChannels(world))));
  const adder = world.add(new PartitionAdder(world));
  return runCluster(cluster, async () => {
    chains.begin();
    await world.work(BEFORE_GROWTH_MS);
    adder.plan(replicas.partitions + 2);
    replicas.partitions = await adder.finish();
  });
}

function withHistory({ world }: Cluster): { readonly client: Client; readonly history: SimHistory } {
  const history = world.add(new SimHistory(world, () => world.cluster.exporting));
  world.cluster.readModel = () => history.readModel;
  return { client: new Client(world, clusterChannels(world)), history };
}

async function closing(histories: readonly SimHistory[], run: Promise<Outcome>): Promise<Outcome> {
  try {
    return await run;
  } finally {
    await Promise.all(histories.map((history) => history.close()));
  }
}

/** Returns the function that lets them begin. */
function addLoads(client: Client): () => void {
  const loads = [new Walks(client), new Chains(client)].map((load) => client.world.add(load));
  return () => {
    for (const load of loads) load.begin();
  };
}

function crashWalks(random: Random): Promise<Outcome> {
  const cluster = createCluster(random);
  const { client, history } = withHistory(cluster);
  const begin = addLoads(client);
  const script = (): Promise<void> => {
    begin();
    return crashAndGrow(cluster);
  };
  return closing([history], runCluster(cluster, script));
}

function fleetWalks(random: Random): Promise<Outcome> {
  const actors = createFleet(random);
  const { world, knobs, fleet } = actors;
  const histories = fleet.clusters.map(({ brokers }) => {
    const history = world.add(new SimHistory(world, () => brokers.flatMap(({ exporting }) => exporting)));
    for (const broker of brokers) broker.readModel = () => history.readModel;
    return history;
  });
  const begin = addLoads(new Client(world, () => fleet.anyProxy()));
  const script = async (): Promise<void> => {
    await startProcesses(actors);
    begin();
    await workWithFaults(actors);
  };
  return closing(histories, world.run(knobs, script));
}

export const walkStages = { crashWalks, fleetWalks } as const;
