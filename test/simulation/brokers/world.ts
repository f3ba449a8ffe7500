/**
 * Runs the brokers and gateways of a cluster with clients and faults, under virtual time. Instances wait for messages
 * that go to other partitions. In some runs, partitions are added meanwhile, and messages move to them. After the
 * faults everything that was answered must be there, once.
 */
import type { ValueTypeName } from '../../../broker/src/core/protocol/value-types.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import type { Outcome, SeenJob } from '../../durability/promises.ts';
import { drawKnobs, Faults, isConnected, type Knobs, SHARE_MS } from './faults.ts';
import { SimBrokers } from './sim-brokers.ts';
import { LEASE_MS, outcomeOf, SimClients } from './sim-clients.ts';

/** Partitions that a cluster begins with. */
const PARTITIONS = 3;
/** Virtual time with faults, and the longest time until the healed cluster is whole, in milliseconds. */
const FAULTS_MS = 10_000;
const WHOLE_MS_MAX = 60_000;
/** Longest virtual time between two draws, in milliseconds. Most steps are much shorter. */
const STEP_MS_MAX = 100;
/** Share of the steps in which new versions of the processes are deployed. */
const DEPLOYMENT_SHARE = 0.01;
/**
 * Longest time until messages have arrived after the cluster is whole, in milliseconds. It is shorter than the time
 * after which a request is repeated in any case, so requests that got lost must be repeated earlier.
 */
const CORRELATION_MS = 3_000;
/** Time until everything between partitions has ended, in milliseconds. */
const QUIET_MS = 30_000;
/**
 * One of so many seeds goes on for more than an hour after its faults, so that everything ends that a partition keeps
 * for a time. Its clients make a call every few seconds. It is not one of those that run twice. Times are in milliseconds.
 */
const LONG_EVERY = 60;
const LONG_MS = 75 * 60_000;
const LONG_STEP_MS_MAX = 10_000;
/** Time in which followers apply what their leader has just done, in milliseconds. */
const CATCH_UP_MS = 1_000;
/** How often the time with faults is halved to find the shortest story of a failure. */
const HALVES = 6;
/** Longest wait of a client for an answer, in milliseconds. */
const ANSWER_MS_MAX = 30_000;

/** Value types of what belongs to running instances. */
const RUNNING: ReadonlySet<ValueTypeName> = new Set([
  'PROCESS_INSTANCE',
  'VARIABLE',
  'JOB',
  'INCIDENT',
  'MESSAGE_SUBSCRIPTION',
  'PROCESS_MESSAGE_SUBSCRIPTION',
]);

/** What a run has shown. */
export interface BrokersOutcome {
  readonly seed: number;
  /** The broken promise; empty if there is none. */
  readonly failure: string;
  readonly virtualMs: number;
  readonly commands: number;
  readonly acknowledged: number;
  readonly crashes: number;
  /** Digests of all partitions at the end: the same seed gives the same. */
  readonly hash: string;
  readonly story: readonly string[];
}

export interface RunOptions {
  /** Virtual time after which the faults and the clients end, in milliseconds. Default {@link FAULTS_MS}. */
  readonly faultsMs?: number;
  /** What the seed does not draw. */
  readonly knobs?: Partial<Knobs>;
}

/** Runs a cluster with the faults that a seed draws. Equal seeds go the same way. */
export function runSeed(seed: number, { faultsMs = FAULTS_MS, knobs = {} }: RunOptions = {}): Promise<BrokersOutcome> {
  return new World(seed, knobs).run(faultsMs);
}

/** Runs a seed that breaks a promise with less and less time for faults. Returns the shortest run that still breaks one. */
export async function tellSeed(seed: number): Promise<BrokersOutcome> {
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

/** A promise that was broken. */
class Broken extends Error {}

class World {
  readonly #seed: number;
  readonly #random: Random;
  readonly #knobs: Knobs;
  readonly #cluster: SimBrokers;
  readonly #clients: SimClients;
  readonly #faults: Faults;
  /** Partitions that clients can use. */
  #partitions = PARTITIONS;
  /** Whether a broker adds partitions now. */
  #isAdding = false;

  constructor(seed: number, fixed: Partial<Knobs>) {
    this.#seed = seed;
    this.#random = createSeededRandom(seed);
    const knobs = { ...drawKnobs(this.#random), ...fixed };
    this.#knobs = knobs;
    const upTo = (ms: number): number => 1 + this.#random.integer(ms);
    this.#cluster = new SimBrokers(this.#random.uint32(), {
      brokers: knobs.brokers,
      gateways: knobs.gateways,
      partitions: PARTITIONS,
      replicationFactor: 3,
      syncMs: () => (this.#faults.areOver ? 0 : this.#random.integer(knobs.syncMsMax)),
      areClocksWrong: knobs.clockStepShare > 0,
    });
    this.#clients = new SimClients(this.#cluster, this.#random, isConnected(knobs));
    this.#faults = new Faults(this.#cluster, this.#random, knobs, (member) => this.#clients.died(member));
    Object.assign(this.#cluster.network.faults, { delayMs: () => upTo(knobs.delayMsMax), breakShare: knobs.breakShare });
  }

  async run(faultsMs: number): Promise<BrokersOutcome> {
    const { scheduler, messages } = this.#cluster;
    let [failure, hash] = ['', ''];
    try {
      for (const member of this.#cluster.members) this.#cluster.start(member);
      await this.#whole();
      await this.#insist(async () => outcomeOf(await this.#clients.deploy()));
      await this.#work(faultsMs);
      this.#faults.end();
      if (this.#seed % LONG_EVERY === 1) await this.#goOn();
      hash = await this.#check();
    } catch (error) {
      failure = error instanceof Broken ? error.message : error instanceof Error ? (error.stack ?? error.message) : String(error);
    }
    return {
      seed: this.#seed,
      failure: messages.find((message) => message.includes('FAULT')) ?? failure,
      virtualMs: scheduler.elapsedMs(),
      commands: this.#clients.calls,
      acknowledged: this.#clients.promises.acknowledged,
      crashes: this.#faults.kills,
      hash,
      story: [JSON.stringify(this.#knobs), ...messages],
    };
  }

  /** Clients and workers use the cluster while it has faults. */
  async #work(faultsMs: number): Promise<void> {
    const { scheduler } = this.#cluster;
    const startMs = scheduler.elapsedMs();
    while (scheduler.elapsedMs() < startMs + faultsMs) {
      const stepMs = Math.floor(STEP_MS_MAX ** this.#random.fraction());
      this.#faults.draw(stepMs);
      if (scheduler.elapsedMs() >= startMs + FAULTS_MS * this.#knobs.addedAt) void this.#addPartitions();
      if (this.#random.fraction() < DEPLOYMENT_SHARE) void this.#clients.deploy();
      for (let count = this.#random.integer(this.#knobs.commandsMax + 1); count > 0; count--) this.#clients.act();
      await scheduler.runFor(stepMs);
    }
  }

  /** Clients and workers use the healed cluster for a long time. */
  async #goOn(): Promise<void> {
    const { scheduler } = this.#cluster;
    const endMs = scheduler.elapsedMs() + LONG_MS;
    while (scheduler.elapsedMs() < endMs) {
      this.#clients.act();
      await scheduler.runFor(this.#random.integer(LONG_STEP_MS_MAX));
    }
  }

  /** Adds the partitions that are missing, through any broker. It is repeated until it succeeds. */
  async #addPartitions(): Promise<void> {
    const partitions = PARTITIONS + this.#knobs.added;
    const ready = this.#cluster.nodes.filter((node) => this.#cluster.gateway(node) !== undefined);
    const node = ready[this.#random.integer(ready.length)];
    if (this.#isAdding || node === undefined || this.#partitions === partitions) return;
    this.#isAdding = true;
    const problem = await Promise.race([this.#cluster.addPartitions(node, partitions), this.#clients.death(node)]);
    this.#isAdding = false;
    if (problem === undefined) this.#partitions = partitions;
  }

  /** Compares what is there with what was answered. Throws {@link Broken}; returns the digest of all states. */
  async #check(): Promise<string> {
    await this.#whole();
    await this.#until(async () => {
      void this.#addPartitions();
      return this.#partitions === PARTITIONS + this.#knobs.added;
    }, 'the partitions were not added');
    await this.#whole();
    await this.#until(async () => !(await this.#cluster.areMessagesMoving(0)), 'the messages have not moved');
    await this.#until(async () => this.#clients.publishing.size === 0, 'a client that publishes a message has no answer');
    for (const label of [...this.#clients.unpublished]) await this.#insist(() => this.#clients.publish(label));
    await this.#cluster.scheduler.runFor(CORRELATION_MS);
    await this.#checkMessages();
    // All leases end.
    await this.#cluster.scheduler.runFor(Math.max(QUIET_MS, LEASE_MS * 2));
    const open = await this.#openJobs();
    const [violation] = [...this.#clients.faults, ...this.#clients.promises.violations(open)];
    if (violation !== undefined) throw new Broken(violation);
    for (const job of open) await this.#insist(() => this.#clients.complete(job));
    await this.#cluster.scheduler.runFor(QUIET_MS);
    if ((await this.#openJobs()).length > 0) throw new Broken('there are open jobs after all were completed');
    const [label] = this.#clients.awaited;
    if (label !== undefined)
      throw new Broken(`nobody has answered the call that awaits the result of instance ${label}, although that has ended`);
    await this.#checkRest();
    return this.#checkReplicas();
  }

  /** No instance waits any more: the messages of all were published. */
  async #checkMessages(): Promise<void> {
    for (let id = 1; id <= this.#partitions; id++) {
      const late = (await this.#cluster.state(id)).find(({ valueType }) => valueType === 'PROCESS_MESSAGE_SUBSCRIPTION');
      if (late !== undefined)
        throw new Broken(`partition ${id}: subscription ${late.key} waits for its message ${CORRELATION_MS} ms after all is whole`);
    }
  }

  /** After all instances have ended, nothing of them is left, and all partitions have the same definitions. */
  async #checkRest(): Promise<void> {
    const definitions = new Set<string>();
    for (let id = 1; id <= this.#partitions; id++) {
      const records = await this.#cluster.state(id);
      const left = records.find(({ valueType }) => RUNNING.has(valueType));
      if (left !== undefined) throw new Broken(`partition ${id} has ${left.valueType} ${left.key} after all instances have ended`);
      const versions = records.flatMap(({ valueType, value }) =>
        valueType === 'PROCESS' && 'bpmnProcessId' in value ? [`${value.bpmnProcessId} ${value.version}`] : [],
      );
      definitions.add(versions.sort().join(', '));
    }
    if (definitions.size > 1) throw new Broken(`the partitions have different definitions: ${[...definitions].join(' | ')}`);
  }

  /** All replicas of a partition have the same state. Returns the digests. */
  async #checkReplicas(): Promise<string> {
    const replicas = this.#cluster.nodes.flatMap((node) => this.#cluster.replicas(node));
    const digests: string[] = [];
    for (let id = 1; id <= this.#partitions; id++) {
      const own = replicas.filter((replica) => replica.id === id);
      let hashes = await Promise.all(own.map((replica) => replica.stateHash()));
      // A partition forgets old requests by itself. Its followers learn that with the next heartbeat.
      if (new Set(hashes.map(({ position }) => position)).size > 1) {
        await this.#cluster.scheduler.runFor(CATCH_UP_MS);
        hashes = await Promise.all(own.map((replica) => replica.stateHash()));
      }
      const states = new Set(hashes.map(({ position, hash }) => `${position} ${hash}`));
      if (states.size !== 1) throw new Broken(`the replicas of partition ${id} have ${states.size} states: ${[...states].join(', ')}`);
      digests.push(...states);
    }
    return digests.join(' ');
  }

  /** Waits until every partition has a leader and all its replicas, and every member takes calls. */
  async #whole(): Promise<void> {
    const { nodes, members, scheduler } = this.#cluster;
    await this.#until(
      async () => {
        const all = nodes.flatMap((node) => this.#cluster.replicas(node).map((replica) => replica.status()));
        const statuses = all.filter(({ id }) => id <= this.#partitions);
        const leaders = new Set(statuses.flatMap(({ id, role }) => (role === 'leader' ? [id] : [])));
        const voters = statuses.filter(({ role }) => role === 'leader' || role === 'follower');
        const areReady = members.every((member) => this.#cluster.gateway(member) !== undefined);
        return areReady && leaders.size === this.#partitions && voters.length === this.#partitions * 3;
      },
      'the cluster is not whole',
      () => this.#roles(),
    );
    // The members learn who leads.
    await scheduler.runFor(2_000);
  }

  /** The role of each broker in each partition that it has. */
  #roles(): string {
    const rolesOf = (node: number): string =>
      this.#cluster
        .replicas(node)
        .map((replica) => `${replica.id} ${replica.status().role}`)
        .join(', ');
    return this.#cluster.nodes.map((node) => `broker ${node}: ${rolesOf(node)}`).join('; ');
  }

  /** Waits until something is true in the healed cluster. */
  async #until(isTrue: () => Promise<boolean>, problem: string, detail = (): string => ''): Promise<void> {
    for (let waitedMs = 0; !(await this.#settled(isTrue())); waitedMs += SHARE_MS) {
      if (waitedMs > WHOLE_MS_MAX) throw new Broken(`${problem} after ${WHOLE_MS_MAX} ms without faults. ${detail()}`);
      await this.#cluster.scheduler.runFor(SHARE_MS);
    }
  }

  /** Repeats a call until it is accepted. */
  async #insist(call: () => Promise<Outcome>): Promise<void> {
    await this.#until(async () => (await call()) === 'acknowledged', 'the cluster accepts nothing');
  }

  async #openJobs(): Promise<readonly SeenJob[]> {
    const jobs: SeenJob[] = [];
    for (;;) {
      const more = await this.#settled(this.#clients.openJobs());
      if (more.length === 0) return jobs;
      jobs.push(...more);
    }
  }

  /** Lets virtual time pass until a promise has settled. */
  async #settled<T>(promise: Promise<T>): Promise<T> {
    let isDone = false;
    const done = promise.finally(() => {
      isDone = true;
    });
    done.catch(() => undefined);
    for (let waitedMs = 0; !isDone && waitedMs < ANSWER_MS_MAX; waitedMs++) await this.#cluster.scheduler.runFor(1);
    if (!isDone) throw new Broken(`the healed cluster does not answer within ${ANSWER_MS_MAX} ms`);
    return done;
  }
}
