/** What goes wrong in a simulated cluster. A seed draws a few strong kinds of faults, and how often they happen. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { hostOf, type SimBrokers } from './sim-brokers.ts';
import { instant, type Part, type Span, type World } from './world.ts';

/** Shares of {@link Knobs} are for this virtual time, in milliseconds. */
export const SHARE_MS = 40;
/** Longest time that a process stands still, and that its disk fails before somebody kills it, in milliseconds. */
const PAUSE_MS_MAX = 3_000;
const BROKEN_DISK_MS_MAX = 1_000;
/** Longest time until a full disk has space again, in milliseconds. */
const FULL_DISK_MS_MAX = 2_000;
/** Largest step of a clock, in milliseconds. */
const CLOCK_STEP_MS_MAX = 10_000;

/** Knobs under which nothing fails, and what has failed comes back. */
export const CALM = {
  ...{ killShare: 0, powerFailureShare: 0, cutShare: 0, healShare: 1, pauseShare: 0, handOverShare: 0 },
  ...{ brokenDiskShare: 0, fullDiskShare: 0, clockStepShare: 0 },
} satisfies Partial<Knobs>;

/** What a seed draws. Shares say how often something happens in {@link SHARE_MS}. */
export interface Knobs {
  readonly brokers: number;
  readonly gateways: number;
  readonly killShare: number;
  readonly powerFailureShare: number;
  readonly cutShare: number;
  /** With a low share, links stay cut until others lead. */
  readonly healShare: number;
  readonly pauseShare: number;
  /** A broker gives the lead of its partitions away. */
  readonly handOverShare: number;
  readonly losesDisk: boolean;
  readonly brokenDiskShare: number;
  readonly fullDiskShare: number;
  readonly clockStepShare: number;
  /** Longest duration of a sync and longest delay of a message, in milliseconds. */
  readonly syncMsMax: number;
  readonly delayMsMax: number;
  /** Share of messages at which a connection breaks. */
  readonly breakShare: number;
  readonly commandsMax: number;
  /** Partitions that are added. */
  readonly added: number;
  /** When that begins, as a share of the time with faults. */
  readonly addedAt: number;
}

export function drawKnobs(random: Random): Knobs {
  const oneOf = (...values: readonly number[]): number => values[random.integer(values.length)] ?? 0;
  return {
    brokers: oneOf(3, 3, 4, 5),
    gateways: oneOf(0, 1),
    killShare: oneOf(0, 0.01, 0.03),
    powerFailureShare: oneOf(0, 0, 0.003),
    cutShare: oneOf(0, 0, 0.01, 0.03),
    healShare: oneOf(0.05, 0.01),
    pauseShare: oneOf(0, 0, 0, 0.005),
    handOverShare: 0,
    losesDisk: random.fraction() < 0.3,
    brokenDiskShare: oneOf(0, 0, 0, 0.004),
    fullDiskShare: oneOf(0, 0, 0, 0, 0.003),
    clockStepShare: oneOf(0, 0, 0, 0.005),
    syncMsMax: oneOf(1, 1, 5, 60),
    delayMsMax: oneOf(1, 1, 10, 60),
    breakShare: oneOf(0, 0, 0, 0.0005),
    commandsMax: oneOf(1, 2, 4),
    added: oneOf(0, 1, 2, 2),
    addedAt: random.fraction(),
  };
}

type OpenSpan = { -readonly [End in keyof Span]: number };

export class Faults implements Part {
  /** Faults come so many times more often than their shares say. */
  haste = 1;
  readonly deaths: (Span & { readonly member: number })[] = [];
  readonly #world: World<SimBrokers>;
  readonly #cluster: SimBrokers;
  readonly #random: Random;
  readonly #drawn: Knobs;
  #knobs: Knobs;
  #untilMs = 0;
  readonly #disconnections: OpenSpan[] = [];
  #cutSpan: OpenSpan | undefined;
  readonly #down = new Set<number>();
  readonly #paused = new Set<number>();
  readonly #full = new Set<number>();
  /** Brokers whose disk fails. They need a restart. */
  readonly #broken = new Set<number>();
  #hasLostDisk = false;
  #areOver = false;
  #healings = 0;

  /** Nothing fails before {@link begin}. */
  constructor(world: World<SimBrokers>, knobs: Knobs) {
    this.#world = world;
    this.#cluster = world.cluster;
    this.#random = world.random;
    this.#drawn = this.#knobs = knobs;
  }

  get areActive(): boolean {
    return this.#world.nowMs < this.#untilMs;
  }

  get areOver(): boolean {
    return this.#areOver;
  }

  /** The times in which members that run could take each other for dead, or disagree on the time. */
  get disconnections(): readonly Span[] {
    return this.#disconnections;
  }

  /** Faults happen for so long, and afterwards what has failed comes back by and by. Links are bad until {@link heal}. */
  begin(forMs = Infinity, more: Partial<Knobs> = {}): void {
    const knobs = { ...this.#drawn, ...more };
    const { faults } = this.#cluster.network;
    [this.#knobs, this.#untilMs, this.#areOver] = [knobs, this.#world.nowMs + forMs, false];
    if (knobs.breakShare > faults.breakShare) this.#disconnect();
    Object.assign(faults, { delayMs: () => 1 + this.#random.integer(knobs.delayMsMax), breakShare: knobs.breakShare });
  }

  /** Work goes on under faults for so long, and then all of them end. */
  async storm(forMs: number, more: Partial<Knobs> = {}): Promise<void> {
    this.begin(forMs, more);
    await this.#world.work(forMs);
    this.heal();
  }

  act(stepMs: number): void {
    const { members, nodes } = this.#cluster;
    const knobs = this.areActive ? this.#knobs : CALM;
    const happens = (share: number): boolean => share > 0 && this.#random.fraction() < (share * stepMs * this.haste) / SHARE_MS;
    if (happens(knobs.killShare)) this.kill(this.#anyOf(members));
    if (happens(knobs.powerFailureShare)) for (const member of members) this.kill(member);
    for (const member of [...this.#down]) if (happens(0.05)) this.#restart(member);
    if (happens(knobs.cutShare)) this.#cut();
    if (happens(knobs.healShare)) this.#healLinks();
    if (happens(knobs.handOverShare)) void this.#cluster.handOver(this.#anyOf(nodes));
    if (happens(knobs.pauseShare)) this.#pause(this.#anyOf(members));
    if (happens(knobs.brokenDiskShare)) this.#breakDisk(this.#anyOf(nodes));
    if (happens(knobs.fullDiskShare)) this.#fillDisk(this.#anyOf(nodes));
    if (happens(knobs.clockStepShare)) this.#stepClock(this.#anyOf(nodes));
  }

  /** Ends all faults: links and disks work, and all processes run. */
  heal(): void {
    [this.#areOver, this.#untilMs] = [true, 0];
    this.#healings++;
    this.#healLinks();
    for (const span of this.#disconnections) if (span.untilMs === Infinity) span.untilMs = this.#world.nowMs;
    Object.assign(this.#cluster.network.faults, { delayMs: () => 1, breakShare: 0 });
    for (const member of [...this.#paused]) this.#resume(member);
    for (const node of [...this.#broken]) this.kill(node);
    for (const node of [...this.#full]) this.#emptyDisk(node);
    for (const member of [...this.#down]) this.#start(member);
  }

  /** Ends a process. A later draw starts it again. */
  kill(member: number): void {
    if (this.#down.has(member)) return;
    this.#world.mark('crashes');
    this.deaths.push({ ...instant(this.#world.nowMs), member });
    this.#down.add(member);
    this.#paused.delete(member);
    this.#broken.delete(member);
    this.#cluster.tell(member, 'IS KILLED');
    this.#cluster.kill(member);
  }

  /** Starts a process again. One disk may be lost meanwhile, while all others work. */
  #restart(member: number): void {
    const isBroker = member < this.#knobs.brokers;
    if (isBroker && this.#knobs.losesDisk && !this.#hasLostDisk && this.#down.size === 1) {
      this.#hasLostDisk = true;
      this.#cluster.tell(member, 'THE DISK IS LOST');
      this.#cluster.replaceDisk(member);
    }
    this.#start(member);
  }

  #start(member: number): void {
    this.#down.delete(member);
    this.#cluster.restart(member);
  }

  /** Interrupts the links of one member, in one direction or in both. */
  #cut(): void {
    const { members, network } = this.#cluster;
    const one = this.#anyOf(members);
    const kind = this.#random.integer(3);
    this.#cutSpan ??= this.#disconnect();
    for (const other of members) {
      if (other === one) continue;
      if (kind !== 1) network.cut(hostOf(one), hostOf(other));
      if (kind !== 2) network.cut(hostOf(other), hostOf(one));
    }
  }

  #pause(member: number): void {
    if (this.#down.has(member) || this.#paused.has(member)) return;
    this.#paused.add(member);
    this.#disconnect(PAUSE_MS_MAX);
    this.#cluster.tell(member, 'STANDS STILL');
    this.#cluster.pause(member);
    this.#later(PAUSE_MS_MAX, () => this.#resume(member));
  }

  #resume(member: number): void {
    if (!this.#paused.delete(member)) return;
    this.#cluster.tell(member, 'GOES ON');
    this.#cluster.resume(member);
  }

  #breakDisk(node: number): void {
    if (this.#down.has(node) || this.#broken.has(node)) return;
    this.#broken.add(node);
    this.#cluster.tell(node, 'THE DISK FAILS');
    this.#cluster.breakDisk(node);
    this.#later(BROKEN_DISK_MS_MAX, () => this.kill(node));
  }

  #fillDisk(node: number): void {
    if (this.#down.has(node) || this.#full.has(node)) return;
    this.#full.add(node);
    this.#cluster.tell(node, 'THE DISK IS FULL');
    this.#cluster.fillDisk(node, true);
    this.#later(FULL_DISK_MS_MAX, () => this.#emptyDisk(node));
  }

  #emptyDisk(node: number): void {
    if (this.#full.delete(node)) this.#cluster.fillDisk(node, false);
  }

  #stepClock(node: number): void {
    const byMs = this.#random.integer(2 * CLOCK_STEP_MS_MAX) - CLOCK_STEP_MS_MAX;
    this.#cluster.tell(node, `THE CLOCK IS SET BY ${byMs} MS`);
    this.#cluster.stepClock(node, byMs);
    this.#disconnect(CLOCK_STEP_MS_MAX);
  }

  #healLinks(): void {
    this.#cluster.network.heal();
    if (this.#cutSpan !== undefined) this.#cutSpan.untilMs = this.#world.nowMs;
    this.#cutSpan = undefined;
  }

  #disconnect(forMs = Infinity): OpenSpan {
    const span = { fromMs: this.#world.nowMs, untilMs: this.#world.nowMs + forMs };
    this.#disconnections.push(span);
    return span;
  }

  /** Ends a fault at a random time, unless all have ended before. */
  #later(msMax: number, run: () => void): void {
    const [{ scheduler }, healings] = [this.#cluster, this.#healings];
    scheduler.at(scheduler.elapsedMs() + this.#random.integer(msMax), () => {
      if (this.#healings === healings) run();
    });
  }

  #anyOf(values: readonly number[]): number {
    return values[this.#random.integer(values.length)] ?? 0;
  }
}
