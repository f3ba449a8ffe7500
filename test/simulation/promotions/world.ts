/** Promotes standbys in a simulated fleet, between its other faults and its moves. */
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { Promoted } from '../../../broker/src/shell/downstream/standby/standby-parts.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { type Actors, createActors } from '../fleet/actors.ts';
import { EndChecks } from '../fleet/end-checks.ts';
import type { Evidence } from '../fleet/invariants.ts';
import { drawMistakes, type Knobs, type Mistake } from '../fleet/knobs.ts';
import { LogChecks } from '../fleet/log-checks.ts';
import { mayMiss } from '../fleet/move-invariants.ts';
import { Recovery } from '../fleet/recovery.ts';
import type { SimCluster, SimFleet } from '../fleet/sim-fleet.ts';
import { found, workWithFaults } from '../fleet/world.ts';
import type { Outcome } from '../simulation.ts';
import type { Part } from '../world/world.ts';
import { ArchiveDuty, Losses } from './losses.ts';
import { type Scenario, type ScenarioName, scenarios } from './scenarios.ts';
import { SimSite } from './sim-site.ts';
import { Timelines } from './timelines.ts';

/** What is wrong with the cluster. `isolated`: it does not reach its archive, and goes on serving the fleet. */
const OCCASIONS = ['planned', 'planned', 'destroyed', 'destroyed', 'isolated', 'healthy'] as const;
export type Occasion = (typeof OCCASIONS)[number];

/** Longest times before a fault, until the command, and until the standby is killed; and the time between two looks. In milliseconds. */
const FAULT_MS_MAX = 4_000;
const COMMAND_MS_MAX = 2_500;
const KILL_MS_MAX = 2_000;
const POLL_MS = 50;
/** A command that has failed, or whose standby was killed, is repeated after so many milliseconds. */
const REPEAT_MS = 500;
/** While the promoted cluster joins again, clients repeat so many old calls at each look, and in all. */
const REPEATS_PER_POLL = 6;
const REPEATS_MAX = 60;
/** How far the clock of a standby can be ahead, in milliseconds. */
const WRONG_CLOCK_MS = 15_000;
/** From four clusters on, each key has a cluster that is no place. */
const CLUSTERS = [3, 2, 2, 2, 3, 2, 4, 5, 3, 2, 4, 2];
/** The others would enter former addresses in the list. */
const MISTAKES: readonly Mistake[] = [
  'wrongClock',
  'repeatedCommand',
  'clone',
  'replacedBroker',
  'forgottenStandby',
  'lostBeforePromotion',
];

/** `occasion`: of the only promotion; by default the seed draws one or two. */
export function runSeed(seed: number, fixed: Partial<Knobs> = {}, occasion?: Occasion, scenario?: ScenarioName): Promise<Outcome> {
  const clusters = CLUSTERS[seed % CLUSTERS.length] ?? 2;
  // The operator of the fleet would enter former addresses, or remove the only cluster that a proxy still finds.
  const mistakes = drawMistakes(createSeededRandom(~seed), MISTAKES);
  const knobs = { clusters, founders: clusters, changeRate: 0, forces: false, loses: false, mistakes, ...fixed };
  const actors = createActors(seed, knobs);
  const { world } = actors;
  const logChecks = new LogChecks(actors);
  const promotions = new Promotions(actors, logChecks, occasion, scenario && scenarios[scenario]);
  const recovery = world.add(new Recovery(actors, () => promotions.unfinished()));
  world.add(promotions);
  world.add(new EndChecks(actors, recovery, logChecks));
  world.add({
    async check(): Promise<undefined> {
      world.mark('forcedOthers', Number(promotions.hasForcedOther));
    },
  });
  return world.run(actors.knobs, async () => {
    await found(actors);
    void promotions.work();
    await workWithFaults(actors);
  });
}

/** Is created before any process starts. */
class Promotions implements Part {
  readonly #actors: Actors;
  readonly #fleet: SimFleet;
  readonly #random: Random;
  readonly #cluster: SimCluster;
  readonly #occasions: readonly Occasion[];
  readonly #scenario: Scenario | undefined;
  readonly #duty = new ArchiveDuty();
  readonly #archive = new Map<string, Uint8Array>();
  readonly #timelines: Timelines;
  /** Of each forced promotion: its losses, the sites that it replaces, and its standby's place among all. */
  readonly #forced: { readonly losses: Losses; readonly formers: readonly SimSite[]; readonly index: number }[] = [];
  /** One for each promotion. All follow from the beginning. */
  readonly #standbys: readonly SimSite[];
  readonly #replaced: SimSite[] = [];
  #repeats = 0;
  #present: readonly SimSite[];
  #waitsFor: string | undefined = 'its turn';

  constructor(actors: Actors, logChecks: LogChecks, occasion: Occasion | undefined, scenario: Scenario | undefined) {
    const { fleet } = actors;
    [this.#actors, this.#fleet, this.#random] = [actors, fleet, actors.world.random];
    const cluster = scenario === undefined ? fleet.anyOf(fleet.clusters) : fleet.cluster(0);
    this.#scenario = scenario;
    this.#cluster = cluster;
    fleet.withStandby.add(cluster);
    this.#occasions = Array.from(
      { length: this.#errs('forgottenStandby') ? 2 : occasion === undefined ? fleet.anyOf([1, 1, 1, 2]) : 1 },
      () => occasion ?? fleet.anyOf(OCCASIONS),
    );
    this.#present = cluster.brokers.map((broker) => new SimSite(broker, this.#archive, 'broker'));
    this.#standbys = this.#occasions.map((_, index) => new SimSite(fleet.newBroker(cluster, `s${index}`), this.#archive, 'standby'));
    this.#timelines = new Timelines(this.#archive);
    logChecks.periodSources.push(() => this.#forced.flatMap(({ losses }) => losses.periods));
    logChecks.invariants.push((evidence) => this.#judge(evidence));
  }

  /** Whether a promoted home has forced another cluster, which had newer deployments. */
  get hasForcedOther(): boolean {
    const lists = this.#fleet.leaders.flatMap((leader) => leader.state().fleet.list ?? []);
    return lists.some(({ epoch, forcedBy }) => epoch > 1 && forcedBy !== this.#cluster.id);
  }

  async work(): Promise<void> {
    const last = this.#standbys.at(-1) as SimSite;
    if (this.#errs('wrongClock') && this.#random.integer(2) === 0) {
      this.#fleet.setClockAhead(this.#cluster, last.process, WRONG_CLOCK_MS, () => last.promoted?.untilMs ?? Infinity);
      this.#fleet.world.mark('mistake.wrongClock');
    }
    for (const { process } of this.#standbys) process.start();
    if (this.#scenario === undefined && this.#random.integer(3) === 0) void this.#drainAny();
    void this.#observe();
    for (const [index, site] of this.#standbys.entries()) await this.#promote(site, index);
    this.#waitsFor = undefined;
  }

  /** The former sites return. A single broker that runs must learn of its end from the fleet alone. */
  unfinished(): string | undefined {
    if (this.#waitsFor !== undefined) return `promotion does not end: it waits for ${this.#waitsFor}`;
    const running = this.#replaced.filter(({ isFenced, process }) => !isFenced || process.state !== 'dead');
    for (const site of running) {
      site.reachesArchive ||= this.#replaced.length > 1;
      if (site.process.state === 'dead') site.process.start();
    }
    if (running[0] !== undefined) return `not fenced: ${running[0].process.host} still runs`;
    return this.#isKnownToAll() ? undefined : 'not accepted: a proxy or a cluster lacks the new timeline';
  }

  /** Reads the timelines of the archive, before any check reads a log. */
  async check(): Promise<undefined> {
    await this.#timelines.readInto(
      this.#actors.logs,
      this.#standbys.flatMap(({ promoted }) => promoted ?? []),
      this.#cluster.brokers.flatMap(({ leaders }) => leaders),
    );
  }

  #judge(evidence: Evidence): void {
    const { logs, roamers } = evidence;
    this.#timelines.checkArrivals(logs);
    roamers.forget((firstKey, call) => !logs.instances.has(firstKey) && mayMiss(evidence, 'callLost', call, clusterOfKey(firstKey)));
    const [first, second] = this.#standbys.map(({ promoted }) => promoted);
    if (second !== undefined && second.formerTimeline !== first?.promotion.successor)
      throw new Error(`two timelines: a standby has replaced ${second.formerTimeline}, which was no longer the cluster`);
  }

  #errs(mistake: Mistake): boolean {
    return this.#actors.knobs.mistakes.includes(mistake);
  }

  async #promote(site: SimSite, index: number): Promise<void> {
    const [fleet, formers, occasion] = [this.#fleet, this.#present, this.#occasions[index] as Occasion];
    await this.#awaitTurn(site, index);
    await this.#scenario?.before?.(this.#actors);
    fleet.tell('promotion', `cluster ${this.#cluster.id}: ${occasion}`);
    const clone = this.#errs('clone') && formers.length === 1 ? this.#cloneOf(formers[0] as SimSite, index) : undefined;
    for (const former of formers) {
      former.reachesArchive = occasion !== 'isolated';
      if (occasion === 'destroyed') former.process.kill();
    }
    this.#replaced.push(...formers);
    const calls = this.#scenario?.during?.(this.#actors);
    const losses = new Losses(this.#cluster.id, this.#duty.untilMs);
    if (occasion !== 'planned') {
      this.#forced.push({ losses, formers, index });
      await fleet.pause(this.#random.integer(COMMAND_MS_MAX));
      if (this.#errs('lostBeforePromotion') && index === this.#standbys.length - 1) await this.#declareLost();
    }
    if (site.process.state === 'dead') fleet.world.mark('mistake.forgottenStandby');
    site.process.start();
    const killed = this.#random.integer(3) === 0 ? this.#restart(site) : undefined;
    const { untilMs } = await this.#command(site, occasion === 'planned' ? 'planned' : 'forced');
    losses.cutAt(untilMs);
    await killed;
    // The leases that a broker has orphaned go to its standby. One that has handed over gives no job back, even if it still runs.
    site.process.killedAtMs.push(...formers.flatMap(({ process }) => process.killedAtMs), ...(occasion === 'planned' ? [untilMs] : []));
    site.process.freezes.unshift(...formers.flatMap(({ process }) => process.freezes));
    this.#present = [site];
    Object.assign(this.#cluster, { brokers: [site.process] });
    if (this.#errs('replacedBroker')) this.#startAgain(formers, 'replacedBroker');
    if (clone !== undefined) this.#replaced.push(clone);
    if (clone !== undefined) this.#startAgain([clone], 'cloneOfReplacedBroker');
    await calls;
  }

  /** A forgotten standby is down during the first promotion, and gets its command right after its start. */
  async #awaitTurn(site: SimSite, index: number): Promise<void> {
    const timeline = this.#present[0]?.promoted?.promotion.successor;
    const forgotten = this.#errs('forgottenStandby') ? this.#standbys[1] : undefined;
    this.#waitsFor = 'a standby that follows';
    const follows = (status = site.standby?.status()): boolean =>
      status?.state === 'following' && status.timeline === (timeline ?? status.timeline);
    while (site === forgotten ? !(await this.#timelines.isRestorable(timeline ?? '')) : !follows()) await this.#fleet.pause(POLL_MS);
    await this.#fleet.pause(this.#random.integer(FAULT_MS_MAX));
    if (index === 0) forgotten?.process.kill();
  }

  #cloneOf({ process }: SimSite, index: number): SimSite {
    const clone = this.#fleet.newBroker(this.#cluster, `clone${index}`);
    clone.copyDiskOf(process);
    return new SimSite(clone, this.#archive, 'broker');
  }

  #startAgain(sites: readonly SimSite[], mistake: string): void {
    for (const { process } of sites.filter((site) => site.process.state === 'dead')) {
      this.#fleet.tell('operator', `starts ${process.host}`);
      this.#fleet.world.mark(`mistake.${mistake}`);
      process.start();
    }
  }

  async #declareLost(): Promise<void> {
    await this.#actors.operator.change('lost', this.#cluster);
    this.#fleet.world.mark('mistake.lostBeforePromotion');
  }

  async #command(site: SimSite, mode: 'planned' | 'forced'): Promise<Promoted> {
    const promote = (): void =>
      void site.standby?.promote(mode).then((result) => {
        if (isProblem(result) && site.promoted === undefined) this.#waitsFor = `the standby: ${result.problem}`;
      });
    if (this.#errs('repeatedCommand')) {
      this.#fleet.world.mark('mistake.repeatedCommand');
      promote();
    }
    for (; site.promoted === undefined; await this.#fleet.pause(REPEAT_MS)) promote();
    this.#fleet.tell('promotion', JSON.stringify(site.promoted));
    this.#fleet.world.mark(mode);
    return site.promoted;
  }

  async #restart({ process }: SimSite): Promise<void> {
    await this.#fleet.pause(KILL_MS_MAX ** this.#random.fraction());
    this.#fleet.tell('promotion', `KILL ${process.host}`);
    process.kill();
    process.start();
  }

  /** A draining home hands over, also to a cluster that is being promoted. */
  async #drainAny(): Promise<void> {
    await this.#fleet.pause(this.#random.integer(FAULT_MS_MAX + COMMAND_MS_MAX));
    await this.#actors.operator.change('drain', this.#fleet.anyOf(this.#fleet.clusters));
  }

  async #observe(): Promise<void> {
    const fleet = this.#fleet;
    const isRunning = ({ process }: SimSite): boolean => process.state !== 'dead';
    const partitions = fleet.clusters.reduce((sum, { partitionCount }) => sum + partitionCount, 0);
    for (let isOver = false; !isOver; await fleet.pause(POLL_MS)) {
      this.#duty.observe(fleet.times.nowMs(), this.#leadership());
      const isSettled = fleet.leaders.length === partitions && !this.#isJoining();
      for (const { losses, formers, index } of this.#forced) {
        const isReplaced = this.#isKnownToAll(index);
        losses.observe(fleet.times.nowMs(), formers.some(isRunning) && !isReplaced, isReplaced && isSettled);
      }
      for (let count = this.#isJoining() ? REPEATS_PER_POLL : 0; count > 0 && this.#repeats++ < REPEATS_MAX; count--)
        this.#actors.clients.repeat();
      for (const { process } of this.#replaced) this.#timelines.noteKeys(process.leaders);
      isOver = this.#waitsFor === undefined && this.#replaced.every(({ isFenced }) => isFenced) && isSettled && this.#isKnownToAll();
    }
  }

  /** See {@link ArchiveDuty.observe}. */
  #leadership(): string | undefined {
    if (this.#present.some((site) => site.process.state !== 'running' || this.#replaced.includes(site))) return undefined;
    const terms = this.#present.flatMap(({ process: { host, startedAtMs, leaders } }) =>
      leaders.map(({ partition }) => `${host} ${startedAtMs.length} ${partition.status().term}`),
    );
    return terms.length === this.#cluster.partitionCount ? terms.join() : undefined;
  }

  #isJoining(): boolean {
    const entries = this.#fleet.leaders.flatMap((leader) => leader.state().fleet.list?.clusters ?? []);
    return entries.some(({ id, state }) => id === this.#cluster.id && state === 'joining');
  }

  /** Whether all lists have the address of this standby, or of a later one. */
  #isKnownToAll(index = this.#standbys.length - 1): boolean {
    const { id } = this.#cluster;
    const addresses = this.#standbys.slice(index).map(({ process }) => process.address);
    const lists = [
      ...this.#fleet.proxies.map(({ assembly }) => assembly?.find('proxy')?.context.clusters.list),
      ...this.#fleet.leaders.map((leader) => leader.state().fleet.list),
    ];
    return lists.every((list) => addresses.includes(list?.clusters.find((entry) => entry.id === id)?.addresses[0] ?? ''));
  }
}
