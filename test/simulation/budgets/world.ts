/**
 * Fills the small disks or the small memory of a cluster while processes die and links are cut. All brokers are killed while they
 * are full. When workers have returned and messages have expired, the cluster must take as much work again, by itself.
 */
import { status } from '@grpc/grpc-js';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import type { Outcome } from '../simulation.ts';
import { checkJobs, insist } from '../world/confirmed-work.ts';
import { drawKnobs, Faults, type Knobs } from '../world/faults.ts';
import { ReplicaChecks } from '../world/replica-checks.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import { outcomeOf, SimClients } from '../world/sim-clients.ts';
import { World } from '../world/world.ts';

const MIB = 1024 * 1024;
/** It leaves the smallest budget. The rows of a broker may take what its code leaves of it. */
const HEAP_BYTES = 80 * MIB;
const ROW_BYTES_MAX = 40 * MIB;
/** A round ends with so much accepted work, if the cluster pages it out and refuses nothing. */
const PILED_BYTES_MAX = 48 * MIB;
/** So many refusals in a row mean that all partitions are full. */
const REFUSALS = 6;
/** A later round must take this share of the first one. */
const CAPACITY_SHARE_MIN = 1 / 4;
/** Virtual times, in milliseconds. */
const FAULTS_MS = 5_000;
const MESSAGE_LIFE_MS = 30_000;
const PACE = { workMs: () => 100, pollMs: 250, waitMsMax: 120_000 };

interface BudgetKnobs extends Knobs {
  readonly partitions: number;
  /** For each partition. With the larger size, memory is short first. */
  readonly diskMib: number;
  readonly backlog: 'jobs' | 'messages';
  readonly payloadBytes: number;
  readonly rounds: number;
}

export type Fixed = Partial<BudgetKnobs>;

function drawBudgetKnobs(random: Random): BudgetKnobs {
  const either = <T>(one: T, other: T): T => (random.integer(2) === 0 ? one : other);
  const others = { ...drawKnobs(random), brokers: either(3, 4), fullDiskShare: 0, clockStepShare: 0 };
  const sizes = { partitions: either(1, 2), diskMib: either(32, either(32, 512)), payloadBytes: either(100_000, 400_000) };
  return { ...others, ...sizes, backlog: either('jobs', 'messages'), rounds: 2 };
}

export function runSeed(seed: number, fixed: Fixed = {}): Promise<Outcome> {
  const random = createSeededRandom(seed);
  const knobs = { ...drawBudgetKnobs(random), ...fixed };
  const limits = { heapBytes: HEAP_BYTES, diskBytes: knobs.partitions * knobs.diskMib * MIB };
  const cluster = new SimBrokers(random.uint32(), { ...knobs, limits, syncMs: () => random.integer(knobs.syncMsMax) });
  const world = new World(cluster, random, PACE);
  const faults = world.add(new Faults(world, knobs));
  const clients = world.add(new SimClients(world, faults, () => 0));
  const replicas = world.add(new ReplicaChecks(world));
  world.add({ watch: () => watchMemory(cluster) });
  return world.run(knobs, async () => {
    cluster.start(...cluster.members);
    await replicas.whole();
    await insist(world, async () => outcomeOf(await clients.deploy()));
    let firstBytes: number | undefined;
    for (let round = 0; round < knobs.rounds; round++) {
      faults.begin(FAULTS_MS);
      const bytes = await fill(world, clients, knobs);
      firstBytes ??= bytes;
      if (bytes <= CAPACITY_SHARE_MIN * firstBytes) throw new Error(`room comes back: ${bytes} bytes fit, and ${firstBytes} at first`);
      faults.heal();
      for (const member of cluster.members) faults.kill(member);
      faults.heal();
      await workOff(world, clients, replicas);
      if (knobs.backlog === 'messages') await world.pass(MESSAGE_LIFE_MS);
      await replicas.whole();
    }
    await checkJobs(world, clients);
  });
}

function watchMemory(cluster: SimBrokers): void {
  for (const node of cluster.ready) {
    const replicas = [...(cluster.process(node)?.member.replicas.byId.values() ?? [])];
    const bytes = replicas.flatMap((replica) => [...replica.state().tables.values()]).reduce((sum, table) => sum + table.bytes, 0);
    if (bytes > ROW_BYTES_MAX) throw new Error(`memory suffices: the rows of broker ${node} take ${bytes} bytes`);
  }
}

/** Resolves with the bytes that were accepted. */
async function fill(world: World<SimBrokers>, clients: SimClients, { backlog, payloadBytes, commandsMax }: BudgetKnobs): Promise<number> {
  let [bytes, refusals, open, sent] = [0, 0, 0, 0];
  const send = async (): Promise<void> => {
    const payload = String(sent++).padEnd(payloadBytes, 'x');
    open++;
    const result = await (backlog === 'jobs' ? clients.createLarge(payload) : clients.publishForNobody(payload, MESSAGE_LIFE_MS));
    open--;
    const lacking = isProblem(result) && result.code === status.RESOURCE_EXHAUSTED ? /disk|memory/.exec(result.problem)?.[0] : undefined;
    if (outcomeOf(result) === 'acknowledged') [bytes, refusals] = [bytes + payloadBytes, 0];
    if (lacking === undefined) return;
    refusals++;
    world.mark(`refused.${lacking}`);
  };
  await world.workUntil(() => {
    const isFull = refusals >= REFUSALS || bytes >= PILED_BYTES_MAX;
    for (let count = isFull ? 0 : commandsMax - open; count > 0; count--) void send();
    return isFull && open === 0;
  }, 'work is accepted or refused: the cluster does neither');
  return bytes;
}

function workOff(world: World<SimBrokers>, clients: SimClients, replicas: ReplicaChecks): Promise<void> {
  return world.retry(async () => {
    // A cluster that is starting refuses a poll.
    const jobs = await clients.openJobs().catch(() => []);
    await Promise.all(jobs.map((job) => clients.complete(job)));
    for (const id of replicas.partitionIds) {
      if (replicas.leadersOf(id).length === 0) return replicas.problem('a full broker starts')();
      const hasJobs = jobs.length > 0 || (await world.cluster.state(id)).some(({ valueType }) => valueType === 'JOB');
      if (hasJobs) return replicas.problem('a full broker ends its work')();
    }
    return undefined;
  });
}
