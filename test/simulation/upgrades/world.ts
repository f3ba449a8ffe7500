/**
 * Runs a cluster with clients and faults while its members change between two builds, go back, and finalize. Leaders
 * often die right after an answer, because only then their successors process an answered command again.
 */
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { type Value, valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import type { Partition } from '../../../broker/src/shell/partition/replica/partition.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import type { SeenJob } from '../../durability/promises.ts';
import { failureOf } from '../broken-promise.ts';
import { drawKnobs, Faults, type Knobs } from '../brokers/faults.ts';
import { SimBrokers } from '../brokers/sim-brokers.ts';
import { LEASE_MS, outcomeOf, SimClients } from '../brokers/sim-clients.ts';
import type { BrokersOutcome } from '../brokers/world.ts';
import { withMember } from '../planted-member.ts';
import { differentKeys, NEW, NEW_LEVEL, OLD } from './builds.ts';
import { Answers, Broken, checkLevels, checkSubscriptions, type Invariant, type Logs } from './invariants.ts';
import { type Change, drawChanges, Operator } from './operator.ts';

/** Virtual time between two draws, and the longest wait for anything in a healed cluster, in milliseconds. */
const STEP_MS = 50;
const WAIT_MS_MAX = 60_000;
/** Faults go on so long in each step of the update, in milliseconds. Then they pause until its member is ready. */
const FAULTS_MS = 3_000;
/** Longest time that the operator lets pass before the next step, in milliseconds. */
const THINK_MS_MAX = 600;
/** Shares of the steps of time with a call of a client, and with a signal. */
const CALL_SHARE = 0.5;
const SIGNAL_SHARE = 0.03;
/** With a wrong clock, the replica with the pinned build may be kept from leading. `brokers` has those faults. */
const LEFT_OUT = { clockStepShare: 0, added: 0 };
const CALM = { killShare: 0, powerFailureShare: 0, cutShare: 0, healShare: 1, pauseShare: 0, brokenDiskShare: 0, fullDiskShare: 0 };

/** What a run has shown. `answers`: those that were compared with the logs. */
export interface UpgradeOutcome extends BrokersOutcome {
  readonly answers: number;
  readonly changes: number;
  readonly finalized: number;
  /** How often a new leader has left the lead to the pinned build. */
  readonly handOvers: number;
}

/** Runs a cluster through the update and the faults that a seed draws. Equal seeds go the same way. */
export function runSeed(seed: number): Promise<UpgradeOutcome> {
  return withMember(differentKeys, () => new World(seed).run());
}

class World {
  readonly #seed: number;
  readonly #random: Random;
  readonly #drawn: Knobs;
  /** What `#faults` goes by: the drawn knobs, or calm ones. */
  readonly #knobs: Knobs;
  readonly #partitionIds: readonly number[];
  /** Share of the created instances and the sent subscriptions after which the leader dies. */
  readonly #crashShare: number;
  readonly #cluster: SimBrokers;
  readonly #clients: SimClients;
  readonly #faults: Faults;
  readonly #operator: Operator;
  readonly #answers = new Answers();
  readonly #subscriptions: Value<'MESSAGE_SUBSCRIPTION'>[] = [];
  /** Faults happen until this virtual time. */
  #faultsUntilMs = 0;
  /** Happens right after the next instance is created. */
  #afterAnswer: (() => void) | undefined;
  #isFinalized = false;

  constructor(seed: number) {
    const random = createSeededRandom(seed);
    this.#seed = seed;
    this.#random = random;
    this.#drawn = { ...drawKnobs(random), ...LEFT_OUT };
    this.#knobs = { ...this.#drawn };
    this.#partitionIds = random.integer(2) === 0 ? [1] : [1, 2];
    this.#crashShare = [0.03, 0.15][random.integer(2)] ?? 0;
    const { brokers, gateways, syncMsMax, delayMsMax, breakShare } = this.#drawn;
    const partitions = this.#partitionIds.length;
    const syncMs = (): number => random.integer(syncMsMax);
    this.#cluster = new SimBrokers(random.uint32(), { brokers, gateways, partitions, replicationFactor: 3, syncMs, areClocksWrong: false });
    this.#cluster.replicaOpened = (node, replica) => this.#listenTo(node, replica);
    this.#cluster.commandSent = (node, command) => {
      if (command.valueType !== 'MESSAGE_SUBSCRIPTION' || command.intent !== 'CREATE') return;
      this.#subscriptions.push(command.value);
      this.#mayCrash(node);
    };
    Object.assign(this.#cluster.network.faults, { delayMs: () => 1 + random.integer(delayMsMax), breakShare });
    this.#clients = new SimClients(this.#cluster, random, false);
    this.#faults = new Faults(this.#cluster, random, this.#knobs, (member) => this.#clients.died(member));
    this.#operator = new Operator(this.#cluster, partitions);
  }

  async run(): Promise<UpgradeOutcome> {
    const { members, builds, messages, scheduler } = this.#cluster;
    const changes = drawChanges(members, this.#random);
    let [failure, hash] = ['', ''];
    try {
      for (const member of members) builds.set(member, OLD);
      for (const member of members) this.#cluster.start(member);
      await this.#whole();
      await this.#insist(async () => outcomeOf(await this.#clients.deploy()) === 'acknowledged');
      for (const change of changes) await this.#change(change);
      if (changes.at(-1)?.build === NEW) await this.#finalize();
      this.#faults.end();
      this.#faultsUntilMs = 0;
      hash = await this.#check();
    } catch (error) {
      failure = failureOf(error);
    }
    return {
      seed: this.#seed,
      failure: messages.find((message) => message.includes('FAULT') || message.includes('stopped after a fault')) ?? failure,
      virtualMs: scheduler.elapsedMs(),
      commands: this.#clients.calls,
      acknowledged: this.#clients.promises.acknowledged,
      crashes: this.#faults.kills,
      answers: this.#answers.count,
      changes: changes.length,
      finalized: this.#isFinalized ? 1 : 0,
      handOvers: messages.filter((message) => message.includes('a replica with that build must lead')).length,
      hash,
      story: [JSON.stringify({ ...this.#drawn, partitions: this.#partitionIds.length, crashShare: this.#crashShare }), ...messages],
    };
  }

  get #hasFaults(): boolean {
    return this.#cluster.scheduler.elapsedMs() < this.#faultsUntilMs;
  }

  #mayCrash(node: number): void {
    if (this.#hasFaults && this.#random.fraction() < this.#crashShare) this.#faults.kill(node);
  }

  /** Notes all answers of a replica, also the activations of jobs. */
  #listenTo(node: number, replica: Partition): void {
    const platform = this.#cluster.process(node)?.platform;
    const { submit } = replica;
    replica.submit = async (command, options) => {
      const answer = await submit.call(replica, command, options);
      // The promises of a process that was killed go on, and reach nobody.
      if (this.#cluster.process(node)?.platform !== platform) return answer;
      this.#answers.add(replica.id, answer);
      if (answer.kind !== 'record' || command.valueType !== 'PROCESS_INSTANCE_CREATION') return answer;
      this.#afterAnswer?.();
      this.#mayCrash(node);
      return answer;
    };
  }

  /** Restarts a member with another build, and waits until it is ready. */
  async #change({ member, build }: Change): Promise<void> {
    const cluster = this.#cluster;
    this.#faultsUntilMs = cluster.scheduler.elapsedMs() + FAULTS_MS;
    await this.#work(this.#random.integer(THINK_MS_MAX));
    // A gateway that is down keeps nobody from finalizing.
    if (cluster.nodes.some((node) => cluster.builds.get(node) === OLD) && this.#random.integer(4) === 0) {
      if (await this.#tryFinalize()) throw new Broken('finalize waits for all members', 'the level rose while a broker has the old build');
    }
    const stop = (stopped: readonly number[]): void => {
      this.#afterAnswer = undefined;
      cluster.tell(member, `GETS THE BUILD ${build.id.toUpperCase()}`);
      cluster.builds.set(member, build);
      for (const one of stopped) this.#faults.kill(one);
    };
    const way = this.#random.integer(4);
    if (way === 0) {
      // The power fails in just this moment.
      this.#afterAnswer = () => stop(cluster.members);
      await this.#workUntil(() => this.#afterAnswer === undefined, 'a majority finds a leader');
    } else {
      if (way > 1) await this.#handOver(member);
      stop([member]);
    }
    await this.#workUntil(
      () => this.#operator.unready(member) === '',
      'the update goes on',
      () => `member ${member} is not ready: ${this.#operator.unready(member)}`,
    );
  }

  /** What a broker does when it is told to stop. */
  async #handOver(member: number): Promise<void> {
    const replicas = [...(this.#cluster.process(member)?.member.replicas.byId.values() ?? [])];
    await this.#workFor(Promise.race([Promise.all(replicas.map((replica) => replica.handOver())), this.#clients.death(member)]));
  }

  async #tryFinalize(): Promise<boolean> {
    const member = this.#random.integer(this.#cluster.members.length);
    this.#cluster.tell(member, 'IS ASKED TO FINALIZE');
    return (await this.#workFor(Promise.race([this.#operator.finalize(member), this.#clients.death(member)]))) === true;
  }

  async #finalize(): Promise<void> {
    const { scheduler } = this.#cluster;
    this.#faultsUntilMs = scheduler.elapsedMs() + FAULTS_MS;
    while (!(await this.#tryFinalize())) {
      if (scheduler.elapsedMs() > this.#faultsUntilMs + WAIT_MS_MAX) throw new Broken('the upgrade ends', 'finalize is refused');
      await this.#work(THINK_MS_MAX);
    }
    this.#isFinalized = true;
    await this.#work(THINK_MS_MAX);
  }

  /** Only the new build knows signals, and must refuse them until the level has risen. */
  #signal(): void {
    const member = this.#random.integer(this.#cluster.members.length);
    const process = this.#cluster.process(member);
    if (process?.platform.build !== NEW) return;
    const value = valueTypes.SIGNAL.codec.complete({ signalName: 'new' });
    void process.member.usable.all[0]?.submit({ valueType: 'SIGNAL', intent: 'BROADCAST', key: -1, value });
  }

  async #check(): Promise<string> {
    await this.#whole();
    const logs = await this.#logs();
    this.#answers.check(logs);
    checkSubscriptions(logs, this.#subscriptions);
    checkLevels(logs);
    const warning = this.#cluster.messages.find((message) => message.includes('processes its last commands again'));
    if (warning !== undefined) throw new Broken('the pinned build ends its commands', warning.slice(0, 80));
    await this.#checkWork();
    const level = this.#isFinalized ? NEW_LEVEL : OLD.levels.max;
    const isOver = (node: number): boolean =>
      [...(this.#cluster.process(node)?.member.replicas.byId.values() ?? [])].every(
        (replica) => replica.partition.status().pin?.holder === 'own' && replica.state().partition.level === level,
      );
    await this.#until(() => this.#cluster.nodes.every(isOver), 'the upgrade ends');
    return this.#checkReplicas();
  }

  /** Each instance that was confirmed has its job, unless that was completed. */
  async #checkWork(): Promise<void> {
    const clients = this.#clients;
    await this.#until(() => clients.publishing.size === 0, 'confirmed work stays');
    for (const label of [...clients.unpublished]) await this.#insist(async () => (await clients.publish(label)) === 'acknowledged');
    // Streams end, and then their leases.
    await this.#cluster.scheduler.runFor(2 * LEASE_MS);
    const open: SeenJob[] = [];
    for (let more = await this.#settled(clients.openJobs()); more.length > 0; more = await this.#settled(clients.openJobs()))
      open.push(...more);
    const [violation] = [...clients.faults, ...clients.promises.violations(open)];
    if (violation !== undefined) throw new Broken('confirmed work stays', violation);
  }

  async #checkReplicas(): Promise<string> {
    const digests: string[] = [];
    for (const id of this.#partitionIds) {
      await this.#whole();
      const hashes = await Promise.all(this.#replicasOf(id).map((replica) => replica.stateHash()));
      const states = new Set(hashes.map(({ hash }) => hash));
      if (states.size !== 1) throw new Broken('replicas equal', `partition ${id} has ${states.size} states`);
      digests.push(...states);
    }
    return digests.join(' ');
  }

  /** A run is too short for the log to be deleted, but a replica that was copied lacks its beginning. */
  async #logs(): Promise<Logs> {
    const logs = new Map<number, AnyRecord[]>(this.#partitionIds.map((id) => [id, []]));
    const readers = this.#partitionIds.map((id) => {
      const [longest] = this.#replicasOf(id).toSorted((left, right) => left.status().firstPosition - right.status().firstPosition);
      return { id, reader: longest?.readRecords(0) };
    });
    // No virtual time passes meanwhile, so all logs end at the same moment.
    for (const { id, reader } of readers) {
      for (let read = await reader?.next(1_000); read !== undefined && read.length > 0; read = await reader?.next(1_000))
        logs.get(id)?.push(...read);
      reader?.close();
    }
    return logs;
  }

  #replicasOf(partitionId: number): readonly Partition[] {
    return this.#cluster.nodes.flatMap((node) => this.#cluster.replicas(node).filter(({ id }) => id === partitionId));
  }

  /** Waits until all members are ready, and each partition has a leader and three replicas with the same committed log. */
  async #whole(): Promise<void> {
    const isWhole = (id: number): boolean => {
      const statuses = this.#replicasOf(id).map((replica) => replica.status());
      const places = new Set(statuses.flatMap((own) => [own.lastPosition, own.committedPosition, own.pin?.position]));
      return (
        statuses
          .map(({ role }) => role)
          .sort()
          .join() === 'follower,follower,leader' && places.size === 1
      );
    };
    const areReady = (): boolean => this.#cluster.members.every((member) => this.#operator.unready(member) === '');
    await this.#until(() => this.#partitionIds.every(isWhole) && areReady(), 'a majority finds a leader');
  }

  #roles(): string {
    const describe = (replica: Partition): string => {
      const { id, role, committedPosition, pin } = replica.status();
      return `${id} ${role} at ${committedPosition}, pin ${pin?.holder}`;
    };
    return this.#cluster.nodes.map((node) => `broker ${node}: ${this.#cluster.replicas(node).map(describe).join(', ')}`).join('; ');
  }

  /** Clients work for so long, and faults happen if it is their time. */
  async #work(forMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < forMs; passedMs += STEP_MS) {
      Object.assign(this.#knobs, this.#hasFaults ? this.#drawn : CALM);
      this.#faults.draw(STEP_MS);
      if (this.#random.fraction() < CALL_SHARE) this.#clients.act();
      if (this.#random.fraction() < SIGNAL_SHARE) this.#signal();
      await this.#pass();
    }
  }

  async #pass(): Promise<void> {
    await this.#cluster.scheduler.runFor(STEP_MS);
    this.#operator.watch();
  }

  async #until(isTrue: () => boolean, invariant: Invariant, detail = () => this.#roles(), step = () => this.#pass()): Promise<void> {
    for (let waitedMs = 0; !isTrue(); waitedMs += STEP_MS) {
      if (waitedMs > WAIT_MS_MAX) throw new Broken(invariant, detail());
      await step();
    }
  }

  #workUntil(isTrue: () => boolean, invariant: Invariant, detail?: () => string): Promise<void> {
    return this.#until(isTrue, invariant, detail, () => this.#work(STEP_MS));
  }

  #workFor<T>(promise: Promise<T>): Promise<T> {
    return this.#settled(promise, () => this.#work(STEP_MS));
  }

  /** Lets virtual time pass until a promise has settled. */
  async #settled<T>(promise: Promise<T>, step?: () => Promise<void>): Promise<T> {
    let isDone = false;
    const done = promise.finally(() => {
      isDone = true;
    });
    done.catch(() => undefined);
    await this.#until(() => isDone, 'a majority finds a leader', undefined, step);
    return done;
  }

  /** Repeats a call until it succeeds. */
  async #insist(call: () => Promise<boolean>): Promise<void> {
    const endMs = this.#cluster.scheduler.elapsedMs() + WAIT_MS_MAX;
    while (!(await this.#settled(call())))
      if (this.#cluster.scheduler.elapsedMs() > endMs) throw new Broken('a majority finds a leader', 'the cluster accepts nothing');
  }
}
