/**
 * Changes the builds of a simulated cluster as a rolling update of Kubernetes does: the next member when this one is ready.
 * The operator makes mistakes on the way, and the product must refuse each or make it harmless.
 */
import { FinalizeUpgradeRequest } from '@millrace/proto/v1/admin';
import { clusterView } from '../../../broker/src/app/parts/member.ts';
import type { Build } from '../../../broker/src/core/protocol/levels.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { finalizeUpgrade } from '../../../broker/src/shell/gateway/service/admin/finalize-upgrade.ts';
import type { Faults } from '../world/faults.ts';
import type { ReplicaChecks } from '../world/replica-checks.ts';
import type { SimBrokers, Volume } from '../world/sim-brokers.ts';
import { LEASE_MS } from '../world/sim-clients.ts';
import type { Part, World } from '../world/world.ts';
import { NEW, OLD } from './builds.ts';

/** Faults go on so long in each step of the update, in milliseconds. Then they pause until its member is ready. */
const FAULTS_MS = 3_000;
/** Longest time that the operator lets pass before the next step, and the time until a mistake is noticed. In milliseconds. */
const THINK_MS_MAX = 600;
const MISTAKE_MS = 2_000;
/** Without faults, all members know each other's builds after so long, in milliseconds. */
const GOSSIP_MS_MAX = 3_000;
const MONTH_MS = 30 * 86_400_000;

/** `back` turns back on the way or at the end, and `again` then rolls forward once more. */
export const ROUTES = ['forward', 'back', 'again'] as const;

/**
 * During the update: finalize while a member is old, and one clock a month off. After it: finalize again, and the old build with
 * its present disk, with an empty one, and with a snapshot from before the update.
 */
export const MISTAKES = ['earlyFinalize', 'wrongClock', 'repeatedFinalize', 'oldBuild', 'oldReplacement', 'oldSnapshot'] as const;
type Mistake = (typeof MISTAKES)[number];

export interface OperatorKnobs {
  readonly route: (typeof ROUTES)[number];
  /** Whether the power fails in each step, and not in one of four. */
  readonly losesPower: boolean;
  /** Whether the wrong clock is always behind, and not in one of two seeds. */
  readonly setsClockBack: boolean;
  /** Whether the members are updated in the order of their numbers, so that gateways are last. */
  readonly isInOrder: boolean;
  readonly mistakes: readonly Mistake[];
}

/** One member gets a build. */
interface Change {
  readonly member: number;
  readonly build: Build;
}

export class Operator implements Part {
  /** To be called right after the next instance is created. */
  afterAnswer: (() => void) | undefined;
  readonly #world: World<SimBrokers>;
  readonly #cluster: SimBrokers;
  readonly #faults: Faults;
  readonly #replicas: ReplicaChecks;
  readonly #knobs: OperatorKnobs;
  readonly #health = new Map<number, () => readonly string[]>();
  /** The brokers that have replicas. */
  #holders: readonly number[] = [];
  readonly #old: Build;
  readonly #new: Build;
  #level: number;

  /** All members get the old build. */
  constructor(world: World<SimBrokers>, faults: Faults, replicas: ReplicaChecks, knobs: OperatorKnobs, from = OLD, to = NEW) {
    const { cluster } = world;
    this.#world = world;
    this.#cluster = cluster;
    this.#faults = faults;
    this.#replicas = replicas;
    this.#knobs = knobs;
    this.#old = from;
    this.#new = to;
    this.#level = from.levels.max;
    for (const member of cluster.members) cluster.builds.set(member, this.#old);
    cluster.partsOf = (member) => [
      clusterView,
      (assembly) =>
        void this.#health.set(member, () =>
          assembly
            .health()
            .flatMap(({ name, healthy, isOptional, reason }) => (healthy || isOptional === true ? [] : `${name}: ${reason}`)),
        ),
    ];
    const isPinned = (id: number): boolean =>
      replicas.of(id).every((replica) => replica.status().pin?.position === replica.status().lastPosition);
    replicas.isAlsoWhole = () => replicas.partitionIds.every(isPinned) && cluster.members.every((member) => this.#unready(member) === '');
  }

  async upgrade(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster];
    const node = world.anyOf(cluster.nodes) ?? 0;
    const before = cluster.snapshot(node);
    this.#holders = cluster.nodes.filter((one) => cluster.replicas(one).length > 0);
    const changes = this.#drawChanges();
    const wrongClockAt = world.anyOf(changes);
    for (const change of changes) {
      const correct = change === wrongClockAt && this.#errs('wrongClock') ? this.#setClockWrong() : undefined;
      await this.#change(change);
      correct?.();
    }
    if (this.#knobs.route === 'back') return;
    this.#faults.begin(FAULTS_MS);
    await this.#finalize();
    if (this.#errs('repeatedFinalize')) await this.#finalize();
    if (this.#errs('oldBuild')) await this.#startOld(world.anyOf(cluster.members) ?? 0, 'own');
    if (this.#errs('oldReplacement')) await this.#startOld(node, 'empty');
    if (this.#errs('oldSnapshot')) await this.#startOld(node, before);
  }

  /** In place of an update: after a long power failure, two brokers return first, and the clock of one is behind for a while. */
  async returnWithClockBehind(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster];
    await world.work(MISTAKE_MS);
    cluster.stop(...cluster.members);
    await world.pass(2 * LEASE_MS);
    cluster.setClock(0, -MONTH_MS);
    cluster.start(0, 1);
    await world.work(LEASE_MS);
    cluster.setClock(0, 0);
    cluster.start(...cluster.members);
    await world.work(LEASE_MS);
  }

  /** In place of an update: the power fails right after an answer, and a majority with the new build returns first. */
  async returnWithNewMajority(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster];
    await this.check();
    this.afterAnswer = () => cluster.stop(...cluster.members);
    await world.workUntil(() => cluster.ready.length === 0, this.#replicas.problem('a majority finds a leader'));
    this.afterAnswer = undefined;
    for (const node of [0, 1]) cluster.builds.set(node, this.#new);
    cluster.start(0, 1);
    await world.work(MISTAKE_MS);
    cluster.start(2);
    await this.#ready(2);
    await this.#change({ member: 2, build: this.#new });
  }

  /** Each replica is pinned to its build, at the level that the operator has asked for. */
  async check(): Promise<undefined> {
    const isOver = (node: number): boolean =>
      [...(this.#cluster.process(node)?.member.replicas.byId.values() ?? [])].every(
        (replica) => replica.partition.status().pin?.holder === 'own' && replica.state().partition.level === this.#level,
      );
    await this.#world.until(() => this.#cluster.nodes.every(isOver), this.#replicas.problem('the upgrade ends'));
  }

  #errs(mistake: Mistake): boolean {
    if (this.#knobs.mistakes.includes(mistake)) this.#world.mark(`mistake.${mistake}`);
    return this.#knobs.mistakes.includes(mistake);
  }

  #drawChanges(): readonly Change[] {
    const [{ members }, { random }] = [this.#cluster, this.#world];
    const first = this.#knobs.isInOrder ? 0 : random.integer(members.length);
    const order = [...members.slice(first), ...members.slice(0, first)];
    const to = (build: Build, some: readonly number[]): Change[] => some.map((member) => ({ member, build }));
    const tried = order.slice(0, 1 + random.integer(order.length));
    const back = [...to(this.#new, tried), ...to(this.#old, tried.toReversed())];
    return { forward: to(this.#new, order), back, again: [...back, ...to(this.#new, order)] }[this.#knobs.route];
  }

  /** What `/health/ready` objects to; empty if the member is ready. */
  #unready(member: number): string {
    return this.#cluster.gateway(member) === undefined ? 'it has not started' : (this.#health.get(member)?.().join('; ') ?? '');
  }

  #ready(member: number): Promise<void> {
    return this.#world.workUntil(
      () => this.#unready(member) === '',
      () => `the update goes on: member ${member} is not ready: ${this.#unready(member)}`,
    );
  }

  /** Restarts a member with another build, and waits until it is ready. */
  async #change({ member, build }: Change): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster];
    world.mark('changes');
    this.#faults.begin(FAULTS_MS);
    await world.work(world.random.integer(THINK_MS_MAX));
    const old = cluster.members.filter((one) => cluster.builds.get(one) === this.#old);
    const hasReplicas = old.some((one) => this.#holders.includes(one));
    const isEarly = hasReplicas ? world.random.integer(2) === 0 : old.length > 0;
    if (isEarly && this.#errs('earlyFinalize')) await this.#finalizeEarly(hasReplicas);
    const stop = (stopped: readonly number[]): void => {
      this.afterAnswer = undefined;
      cluster.tell(member, `GETS THE BUILD ${build.id.toUpperCase()}`);
      cluster.builds.set(member, build);
      for (const one of stopped) this.#faults.kill(one);
    };
    const way = this.#knobs.losesPower ? 0 : world.random.integer(4);
    if (way === 0) {
      // The power fails in just this moment.
      this.afterAnswer = () => stop(cluster.members);
      await world.workUntil(() => this.afterAnswer === undefined, this.#replicas.problem('a majority finds a leader'));
    } else {
      if (way > 1) await this.#workFor(member, cluster.handOver(member));
      stop([member]);
    }
    await this.#ready(member);
  }

  /** A member without replicas keeps others from finalizing only while they reach it. If no old one has any, the faults pause. */
  async #finalizeEarly(hasReplicas: boolean): Promise<void> {
    if (!hasReplicas) {
      this.#faults.heal();
      for (const member of this.#cluster.members) await this.#ready(member);
      await this.#world.work(GOSSIP_MS_MAX);
    }
    if (await this.#tryFinalize())
      throw new Error(
        `finalize waits for all members: the level rose while a ${hasReplicas ? 'broker' : 'member without replicas'} has the old build`,
      );
    if (!hasReplicas) this.#faults.begin(FAULTS_MS);
  }

  /** Returns a function that corrects it. */
  #setClockWrong(): () => void {
    const cluster = this.#cluster;
    const [node, byMs] = [this.#world.anyOf(cluster.nodes) ?? 0, this.#world.anyOf([-MONTH_MS, MONTH_MS]) ?? 0];
    cluster.setClock(node, this.#knobs.setsClockBack ? -MONTH_MS : byMs);
    return () => cluster.setClock(node, 0);
  }

  async #finalize(): Promise<void> {
    const world = this.#world;
    let isDone = false;
    const attempt = async (): Promise<void> => {
      isDone = await this.#tryFinalize();
      await world.work(THINK_MS_MAX);
    };
    await world.until(() => isDone, 'the upgrade ends: finalize is refused', attempt);
    if (this.#level < this.#new.levels.max) world.mark('finalized');
    this.#level = this.#new.levels.max;
  }

  /** Runs `millrace admin finalize` at any member. Resolves with whether it has succeeded. */
  async #tryFinalize(): Promise<boolean> {
    const member = this.#world.anyOf(this.#cluster.members) ?? 0;
    const gateway = this.#cluster.gateway(member);
    this.#cluster.tell(member, 'IS ASKED TO FINALIZE');
    if (gateway === undefined) return false;
    const answer = await this.#workFor(
      member,
      finalizeUpgrade(FinalizeUpgradeRequest.fromPartial({ level: this.#new.levels.max }), gateway, {}),
    );
    return typeof answer !== 'string' && !isProblem(answer);
  }

  /** The old build opens no finalized folder and gets no connection. Then the operator takes the mistake back. */
  async #startOld(member: number, disk: 'own' | 'empty' | Volume): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster];
    // Only a broker that has seen the level can refuse by it.
    this.#faults.heal();
    await this.check();
    await world.work(MISTAKE_MS);
    const hasData = disk === 'own' && cluster.replicas(member).length > 0;
    cluster.stop(member);
    const own = cluster.snapshot(member);
    if (disk === 'empty') cluster.replaceDisk(member);
    else if (disk !== 'own') cluster.mount(member, disk);
    cluster.builds.set(member, this.#old);
    cluster.refused = (refusing, reason) => refusing === member && reason.includes(`is at feature level ${this.#new.levels.max}`);
    cluster.start(member);
    for (const endMs = world.nowMs + MISTAKE_MS; world.nowMs < endMs; await world.work()) {
      const running = cluster.process(member)?.member;
      if (running !== undefined && hasData) throw new Error(`an old build is refused: broker ${member} has opened its finalized folder`);
      if (running?.connection.peers.isConnected === true) throw new Error(`an old build is refused: member ${member} is connected`);
    }
    cluster.stop(member);
    if (disk !== 'own') cluster.mount(member, own);
    cluster.builds.set(member, this.#new);
    cluster.refused = () => false;
    cluster.start(member);
    await this.#ready(member);
  }

  /** Clients work until a member has answered, or has died. */
  #workFor<T>(member: number, answer: Promise<T>): Promise<T | string> {
    const problem = this.#replicas.problem('a majority finds a leader');
    return this.#world.settled(Promise.race([answer, this.#cluster.death(member)]), problem, () => this.#world.work());
  }
}
