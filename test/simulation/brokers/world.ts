/**
 * Runs the brokers and gateways of a cluster with clients and faults, under virtual time. Instances wait for messages
 * that go to other partitions. In some runs, partitions are added meanwhile, and messages move to them. After the
 * faults everything that was answered must be there, once.
 */
import type { ValueTypeName } from '../../../broker/src/core/protocol/value-types.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import type { Outcome } from '../simulation.ts';
import { checkJobs, insist, openJobs, publishRest } from '../world/confirmed-work.ts';
import { drawKnobs, Faults, type Knobs, SHARE_MS } from '../world/faults.ts';
import { PartitionAdder } from '../world/partition-adder.ts';
import { ReplicaChecks } from '../world/replica-checks.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import { outcomeOf, SimClients } from '../world/sim-clients.ts';
import { World } from '../world/world.ts';
import { type ScenarioName, scenarios } from './scenarios.ts';

/** Partitions that a cluster begins with. */
const PARTITIONS = 3;
/** Virtual time with faults, in milliseconds. */
const FAULTS_MS = 10_000;
/** Longest virtual time between two draws, in milliseconds. Most steps are much shorter. */
const STEP_MS_MAX = 100;
/** Share of the steps in which new versions of the processes are deployed. */
const DEPLOYMENT_SHARE = 0.01;
/**
 * Longest time until messages have arrived after the cluster is whole, in milliseconds. It is shorter than the time
 * after which a request is repeated in any case, so requests that got lost must be repeated earlier.
 */
const CORRELATION_MS = 3_000;
/** Time until the members know who leads, and until everything between partitions has ended, in milliseconds. */
const GOSSIP_MS = 2_000;
const QUIET_MS = 30_000;
/**
 * One of so many seeds goes on for more than an hour after its faults, so that everything ends that a partition keeps
 * for a time. Its clients make a call every few seconds. It is not one of those that run twice. Times are in milliseconds.
 */
const LONG_EVERY = 60;
const LONG_MS = 75 * 60_000;
const LONG_STEP_MS_MAX = 10_000;
/** How often the time with faults is halved to find the shortest story of a failure. */
const HALVES = 6;

/** Value types of what belongs to running instances. */
const RUNNING: ReadonlySet<ValueTypeName> = new Set([
  'PROCESS_INSTANCE',
  'VARIABLE',
  'JOB',
  'INCIDENT',
  'MESSAGE_SUBSCRIPTION',
  'PROCESS_MESSAGE_SUBSCRIPTION',
]);

/** What the seed does not draw. `faultsMs`: the time after which the faults and the clients end. */
export type Fixed = Partial<Knobs> & { readonly faultsMs?: number; readonly isLong?: boolean };

/** Equal seeds go the same way. */
export function runSeed(
  seed: number,
  { faultsMs = FAULTS_MS, isLong = seed % LONG_EVERY === 1, ...fixed }: Fixed = {},
  scenario?: ScenarioName,
): Promise<Outcome> {
  const random = createSeededRandom(seed);
  const knobs = { ...drawKnobs(random), ...fixed };
  const syncMs = (): number => (faults.areOver ? 0 : random.integer(knobs.syncMsMax));
  const cluster = new SimBrokers(random.uint32(), { ...knobs, partitions: PARTITIONS, syncMs, areClocksWrong: knobs.clockStepShare > 0 });
  const workMs = (): number => Math.floor(STEP_MS_MAX ** random.fraction());
  const world = new World(cluster, random, { workMs, pollMs: SHARE_MS, waitMsMax: 60_000 });
  const faults = world.add(new Faults(world, knobs));
  const adder = world.add(new PartitionAdder(world));
  const clients = world.add(new SimClients(world, faults, () => random.integer(knobs.commandsMax + 1)));
  const replicas = new ReplicaChecks(world);
  replicas.isAlsoWhole = () => cluster.members.every((member) => cluster.gateway(member) !== undefined);
  const whole = (): Promise<void> => replicas.whole({ isQuiet: false }).then(() => world.pass(GOSSIP_MS));
  world.add({
    act: () => void (random.fraction() < DEPLOYMENT_SHARE && clients.deploy()),
    async check() {
      await whole();
      replicas.partitions = await adder.finish();
      await whole();
      await world.until(async () => !(await cluster.areMessagesMoving(0)), 'the messages have not moved');
      await checkWork(world, clients, replicas.partitionIds);
      return checkRest(cluster, replicas.partitionIds);
    },
  });
  world.add(replicas);
  return world.run(knobs, async () => {
    faults.begin(0);
    cluster.start(...cluster.members);
    await whole();
    await insist(world, async () => outcomeOf(await clients.deploy()));
    adder.plan(PARTITIONS + knobs.added, world.nowMs + FAULTS_MS * knobs.addedAt);
    faults.begin();
    await (scenario === undefined ? world.work(faultsMs) : scenarios[scenario]({ world, faults, clients, adder }));
    faults.heal();
    for (
      const endMs = world.nowMs + (isLong ? LONG_MS : 0);
      world.nowMs < endMs;
      await cluster.scheduler.runFor(random.integer(LONG_STEP_MS_MAX))
    )
      clients.call();
  });
}

/** Runs a seed that breaks a promise with less and less time for faults. Returns the shortest run that still breaks one. */
export async function tellSeed(seed: number): Promise<Outcome> {
  let shortest = await runSeed(seed);
  let [enoughMs, tooShortMs] = [FAULTS_MS, 0];
  for (let half = 0; half < HALVES; half++) {
    const faultsMs = (enoughMs + tooShortMs) / 2;
    const outcome = await runSeed(seed, { faultsMs });
    if (outcome.failure === '') tooShortMs = faultsMs;
    else [shortest, enoughMs] = [outcome, faultsMs];
  }
  return shortest;
}

/** Messages arrive soon, each job is there once, and each call that awaits a result gets it. */
async function checkWork(world: World<SimBrokers>, clients: SimClients, partitionIds: readonly number[]): Promise<void> {
  await publishRest(world, clients);
  await world.pass(CORRELATION_MS);
  for (const id of partitionIds) {
    const late = (await world.cluster.state(id)).find(({ valueType }) => valueType === 'PROCESS_MESSAGE_SUBSCRIPTION');
    if (late !== undefined)
      throw new Error(`partition ${id}: subscription ${late.key} waits for its message ${CORRELATION_MS} ms after all is whole`);
  }
  for (const job of await checkJobs(world, clients, QUIET_MS)) await insist(world, () => clients.complete(job));
  await world.pass(QUIET_MS);
  if ((await openJobs(world, clients)).length > 0) throw new Error('there are open jobs after all were completed');
  const [label] = clients.awaited;
  if (label !== undefined)
    throw new Error(`nobody has answered the call that awaits the result of instance ${label}, although that has ended`);
}

/** After all instances have ended, nothing of them is left, and all partitions have the same definitions. Returns those. */
async function checkRest(cluster: SimBrokers, partitionIds: readonly number[]): Promise<string> {
  const definitions = new Set<string>();
  for (const id of partitionIds) {
    const records = await cluster.state(id);
    const left = records.find(({ valueType }) => RUNNING.has(valueType));
    if (left !== undefined) throw new Error(`partition ${id} has ${left.valueType} ${left.key} after all instances have ended`);
    const versions = records.flatMap(({ valueType, value }) =>
      valueType === 'PROCESS' && 'bpmnProcessId' in value ? [`${value.bpmnProcessId} ${value.version}`] : [],
    );
    definitions.add(versions.sort().join(', '));
  }
  if (definitions.size > 1) throw new Error(`the partitions have different definitions: ${[...definitions].join(' | ')}`);
  return [...definitions].join();
}
