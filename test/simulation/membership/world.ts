/**
 * One run of a cluster of members. A seed draws the faults. Then all faults end, and all members
 * must agree. At last one member dies, one leaves and one changes, and all others must learn it.
 */

import { Membership } from '../../../broker/src/core/membership/membership.ts';
import { decodePacket, encodePacket, PACKET_BYTES_MAX } from '../../../broker/src/core/membership/packet-codec.ts';
import type { MemberState, Packet } from '../../../broker/src/core/membership/types.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { failureOf } from '../broken-promise.ts';
import { EventQueue } from '../event-queue.ts';
import { drawKnobs, type Knobs } from './knobs.ts';

const TICK_MS = 100;
/** Virtual time with faults. Milliseconds. */
const FAULTS_MS = 90_000;
/** Time in which a member that leaves has told it. */
const LEAVE_MS = 3000;
/** Time for which one link is cut while all else works. */
const BROKEN_LINK_MS = 20_000;
/** Packets under way above which something sends in a circle. */
const EVENTS_MAX = 50_000;
/** Most packets that one member may send in a tick, on average, while news travels. */
const PACKETS_PER_TICK_MAX = 3;
/** Most packets that one event may lead to: relays, gossip, a probe, and two full states. */
const PACKETS_PER_EVENT_MAX = 24;

/** Ticks after the end of all faults in which all members agree. */
const healingTicks = (members: number): number => 300 + 50 * Math.log2(members);
/** Ticks in which all others know that a member is dead. */
const detectionTicks = (members: number): number => 100 + 30 * Math.log2(members);
/**
 * Ticks in which all others know what a member says about itself. Nearly always gossip needs 1 to 10;
 * the few that it misses learn it with their next exchange of full states.
 */
const spreadTicks = (members: number): number => 150 + 10 * Math.log2(members);

/** What a run was like. */
export interface Outcome {
  readonly seed: number;
  /** Empty when all promises were kept. */
  readonly failure: string;
  /** Virtual time that passed. */
  readonly virtualMs: number;
  readonly events: number;
  readonly packets: number;
  readonly crashes: number;
  /** Members that were considered dead by another one and were not. */
  readonly falseDeaths: number;
  /** Restarts that an earlier life of a member had left pending. */
  readonly staleRestarts: number;
  /** Ticks until all members agreed again, until all knew a death, and until all knew a change. */
  readonly healedTicks: number;
  readonly detectedTicks: number;
  readonly spreadTicks: number;
  /** Over all packets: the same seed must give the same. */
  readonly hash: number;
  /** What happened last, when asked for. */
  readonly story: readonly string[];
}

interface SimMember {
  readonly index: number;
  readonly name: string;
  /** Undefined while the process is down. */
  core: Membership | undefined;
  /** Number of the process; what an earlier one asked for comes to nothing. */
  life: number;
  address: string;
  /** Highest incarnation that it ever had. */
  incarnation: number;
  pausedUntilMs: number;
}

type Happening =
  | { readonly kind: 'tick'; readonly member: SimMember; readonly life: number }
  | { readonly kind: 'packet'; readonly to: string; readonly bytes: Uint8Array }
  | { readonly kind: 'run'; readonly run: () => void };

/** Runs a seed against an implementation of the core. */
export function runSeed(seed: number, MembershipClass = Membership, isTold = false): Outcome {
  const world = new World(seed, MembershipClass, isTold);
  let failure = '';
  try {
    world.run();
  } catch (error) {
    failure = failureOf(error);
  }
  return world.outcome(failure);
}

export function tellSeed(seed: number): Outcome {
  return runSeed(seed, Membership, true);
}

class World {
  readonly #seed: number;
  readonly #MembershipClass: typeof Membership;
  readonly #knobs: Knobs;
  readonly #random: Random;
  readonly #queue = new EventQueue<Happening>();
  readonly #members: SimMember[];
  /** Members by their present addresses, and by their contact points. */
  readonly #addresses: Map<string, SimMember>;
  /** Links that are cut, as `from * 64 + to`. */
  readonly #cut = new Set<number>();
  readonly #story: string[] | undefined;
  readonly #counts = {
    events: 0,
    packets: 0,
    crashes: 0,
    falseDeaths: 0,
    staleRestarts: 0,
    healedTicks: 0,
    detectedTicks: 0,
    spreadTicks: 0,
  };
  #isHealed = false;
  /** After healing nobody may suspect a member that works. */
  #isSteady = false;
  #hash = 0;

  constructor(seed: number, MembershipClass: typeof Membership, isTold: boolean) {
    this.#seed = seed;
    this.#MembershipClass = MembershipClass;
    this.#knobs = drawKnobs(createSeededRandom(seed));
    this.#random = createSeededRandom(seed + 0.5 * 2 ** 32);
    this.#story = isTold ? [] : undefined;
    this.#members = Array.from({ length: this.#knobs.members }, (_, index) => {
      return { index, name: `m${index}`, core: undefined, life: 0, address: '', incarnation: 0, pausedUntilMs: 0 };
    });
    // Contact points are names that always lead to the newest process.
    this.#addresses = new Map(this.#members.map((member) => [contactPointOf(member), member]));
  }

  outcome(failure: string): Outcome {
    return { seed: this.#seed, failure, virtualMs: this.#queue.nowMs, ...this.#counts, hash: this.#hash, story: this.#story ?? [] };
  }

  run(): void {
    this.#tell(() => `knobs ${JSON.stringify(this.#knobs)}`);
    for (const member of this.#members) this.#later(this.#random.fraction() * 3000, () => this.#start(member));
    this.#scheduleFaults();
    this.#runUntil(FAULTS_MS);
    this.#heal();
    const { length } = this.#members;
    this.#counts.healedTicks = this.#runWhile(healingTicks(length), 'All members agree after the last fault', () => this.#disagreement());
    // Members that found faults in themselves are slow for a while.
    this.#runUntil(this.#queue.nowMs + healingTicks(length) * TICK_MS);
    this.#isSteady = true;
    const packets = this.#counts.packets;
    const beginMs = this.#queue.nowMs;
    this.#checkBrokenLink();
    this.#checkDeath(length);
    this.#checkNews(length);
    const rate = (this.#counts.packets - packets) / length / ((this.#queue.nowMs - beginMs) / TICK_MS);
    if (rate > PACKETS_PER_TICK_MAX) throw new Error(`A member sends few packets: it sends ${rate.toFixed(2)} in a tick`);
  }

  /** Two members that cannot reach each other do so by way of others, and nobody is suspected. */
  #checkBrokenLink(): void {
    const one = this.#anyMember().index;
    const other = (one + 1) % this.#members.length;
    this.#cut.add(one * 64 + other);
    this.#cut.add(other * 64 + one);
    this.#tell(() => `the link between ${one} and ${other} is cut`);
    this.#runUntil(this.#queue.nowMs + BROKEN_LINK_MS);
    this.#cut.clear();
    // A probe that is under way may have lost its first packet.
    this.#runUntil(this.#queue.nowMs + 10 * TICK_MS);
  }

  #checkDeath(members: number): void {
    const victim = this.#anyMember();
    this.#crash(victim);
    this.#counts.detectedTicks = this.#runWhile(detectionTicks(members), 'All others find a dead member', () => this.#disagreement());
  }

  #checkNews(members: number): void {
    const running = this.#running;
    const changed = running[this.#random.integer(running.length)] as SimMember;
    changed.core?.setProperties(this.#properties());
    this.#carryOut(changed);
    const leaver = running[(running.indexOf(changed) + 1) % running.length] as SimMember;
    this.#leave(leaver);
    this.#counts.spreadTicks = this.#runWhile(spreadTicks(members), 'All others learn what a member says about itself', () =>
      this.#disagreement(leaver),
    );
    // Whoever left must be able to stop soon, and nobody may consider it dead.
    this.#runUntil(this.#queue.nowMs + 2 * LEAVE_MS);
    if (leaver.core) throw new Error(`Member ${leaver.index} leaves within ${LEAVE_MS} ms: it still waits`);
  }

  get #running(): readonly SimMember[] {
    return this.#members.filter(({ core }) => core !== undefined);
  }

  /** Whom the running members see in another way than it is, or an empty text. */
  #disagreement(leaver?: SimMember): string {
    const truth = this.#members.map((member) => member.core?.members.find(({ id }) => id === member.name));
    for (const observer of this.#running) {
      if (observer === leaver) continue;
      const seen = new Map(observer.core?.members.map((state) => [state.id, state]));
      for (const subject of this.#members) {
        const state = seen.get(subject.name);
        const problem = differenceOf(state, truth[subject.index], subject === leaver);
        if (problem !== '') return `member ${observer.index} ${problem} ${subject.index}`;
      }
    }
    return '';
  }

  #tell(text: () => string): void {
    this.#story?.push(`${(this.#queue.nowMs / 1000).toFixed(3)} ${text()}`);
  }

  #later(inMs: number, run: () => void): void {
    this.#queue.add(inMs, { kind: 'run', run });
  }

  /** Runs until there is no problem any more, and returns the ticks that it took. */
  #runWhile(ticksMax: number, promise: string, problem: () => string): number {
    for (let ticks = 0; ; ticks++) {
      const found = problem();
      if (found === '') return ticks;
      if (ticks > ticksMax) throw new Error(`${promise}: after ${ticks} ticks ${found}`);
      this.#runUntil(this.#queue.nowMs + TICK_MS);
    }
  }

  #runUntil(endMs: number): void {
    while (this.#queue.nextMs <= endMs) {
      if (this.#queue.size > EVENTS_MAX) throw new Error(`Packets do not breed: ${this.#queue.size} events wait`);
      this.#counts.events++;
      this.#happen(this.#queue.take());
    }
    this.#queue.nowMs = endMs;
  }

  #happen(happening: Happening): void {
    if (happening.kind === 'run') return happening.run();
    const member = happening.kind === 'tick' ? happening.member : this.#addresses.get(happening.to);
    if (!member?.core || (happening.kind === 'tick' && happening.life !== member.life)) return;
    if (member.pausedUntilMs > this.#queue.nowMs) return this.#queue.add(member.pausedUntilMs - this.#queue.nowMs, happening);
    if (happening.kind === 'tick') {
      member.core.tick();
      this.#queue.add(TICK_MS, happening);
    } else member.core.step(decode(happening.bytes));
    this.#carryOut(member);
  }

  #carryOut(member: SimMember): void {
    const { core } = member;
    if (!core?.hasReady) return;
    const { packets, changes } = core.ready();
    if (packets.length > PACKETS_PER_EVENT_MAX) throw new Error(`An event leads to few packets: it led to ${packets.length}`);
    for (const { to, packet } of packets) this.#send(member, to, packet);
    for (const change of changes) this.#observe(member, change);
  }

  #observe(observer: SimMember, { id, status, incarnation }: MemberState): void {
    const subject = this.#members[Number(id.slice(1))];
    if (!subject) throw new Error(`Members are real: ${id} is none`);
    if (subject === observer) subject.incarnation = Math.max(subject.incarnation, incarnation);
    if (incarnation > subject.incarnation)
      throw new Error(`Only a member raises its incarnation: ${observer.index} has ${incarnation} of ${id}`);
    this.#tell(() => `${observer.index} sees ${subject.index} ${status} in incarnation ${incarnation}`);
    if ((status !== 'dead' && status !== 'suspect') || subject.core === undefined) return;
    if (status === 'dead') this.#counts.falseDeaths++;
    if (this.#isSteady) throw new Error(`No member that answers is suspected: ${observer.index} sees ${subject.index} as ${status}`);
  }

  #send(from: SimMember, to: string, packet: Packet): void {
    const knobs = this.#knobs;
    const random = this.#random;
    const bytes = encodePacket(packet);
    if (bytes.length > PACKET_BYTES_MAX) throw new Error(`A packet has a limit of bytes: ${packet.kind} has ${bytes.length}`);
    this.#counts.packets++;
    this.#hash = (Math.imul(this.#hash ^ (bytes.length + from.index), 0x01000193) + Math.round(this.#queue.nowMs * 1000)) | 0;
    const receiver = this.#addresses.get(to);
    if (!receiver || this.#cut.has(from.index * 64 + receiver.index)) return;
    if (!this.#isHealed && random.fraction() < knobs.lossShare) return;
    this.#queue.add(this.#delay(), { kind: 'packet', to, bytes });
    if (!this.#isHealed && random.fraction() < knobs.duplicateShare) this.#queue.add(this.#delay(), { kind: 'packet', to, bytes });
  }

  #delay(): number {
    const { delayMs, jitterMs } = this.#knobs;
    return this.#isHealed ? 1 + this.#random.fraction() : delayMs - Math.log(1 - this.#random.fraction()) * jitterMs;
  }

  #start(member: SimMember): void {
    if (member.core) return;
    const { contactPoints, clockSetBackShare } = this.#knobs;
    const isSetBack = this.#random.fraction() < clockSetBackShare;
    const incarnation = isSetBack ? this.#random.integer(1000) : 1000 + Math.floor(this.#queue.nowMs);
    member.life++;
    this.#addresses.delete(member.address);
    member.address = `${member.name}:${member.life}`;
    this.#addresses.set(member.address, member);
    member.pausedUntilMs = 0;
    member.incarnation = Math.max(member.incarnation, incarnation);
    member.core = new this.#MembershipClass({
      id: member.name,
      address: member.address,
      incarnation,
      properties: this.#properties(),
      contactPoints: this.#members.slice(0, contactPoints).map(contactPointOf),
      random: (below) => this.#random.integer(below),
    });
    this.#tell(() => `${member.index} starts with incarnation ${incarnation}`);
    this.#queue.add(this.#random.fraction() * TICK_MS, { kind: 'tick', member, life: member.life });
  }

  #properties(): Uint8Array {
    return this.#random.bytes(this.#knobs.propertiesBytes);
  }

  #crash(member: SimMember): void {
    if (!member.core) return;
    this.#counts.crashes++;
    this.#tell(() => `${member.index} crashes`);
    this.#stop(member);
  }

  #stop(member: SimMember): void {
    member.core = undefined;
    if (this.#isSteady) return;
    const { life } = member;
    this.#later(this.#knobs.restartMs * (0.5 + this.#random.fraction()), () => {
      // Healing may have started it already, and a later check may have stopped it for good.
      if (member.life === life) this.#start(member);
      else this.#counts.staleRestarts++;
    });
  }

  #leave(member: SimMember): void {
    const { core } = member;
    if (!core) return;
    this.#tell(() => `${member.index} leaves`);
    core.leave();
    this.#carryOut(member);
    const stop = (): void => {
      if (member.core !== core) return;
      if (core.hasLeft || !this.#isSteady) this.#stop(member);
    };
    this.#later(LEAVE_MS, stop);
  }

  #heal(): void {
    this.#isHealed = true;
    this.#cut.clear();
    for (const member of this.#members) {
      member.pausedUntilMs = 0;
      this.#start(member);
    }
    this.#tell(() => 'all faults end');
  }

  /** Repeats a fault at random times, `rate` times a second on average. */
  #repeat(rate: number, run: (member: SimMember) => void): void {
    if (rate === 0) return;
    const wait = (): number => (-Math.log(1 - this.#random.fraction()) * 1000) / rate;
    const again = (): void => {
      if (this.#isHealed) return;
      run(this.#anyMember());
      this.#later(wait(), again);
    };
    this.#later(wait(), again);
  }

  #anyMember(): SimMember {
    return this.#members[this.#random.integer(this.#members.length)] as SimMember;
  }

  #scheduleFaults(): void {
    const { crashRate, partitionRate, pauseRate, leaveRate, changeRate } = this.#knobs;
    this.#repeat(crashRate, (member) => this.#crash(member));
    this.#repeat(leaveRate, (member) => this.#leave(member));
    this.#repeat(partitionRate, () => this.#partition());
    this.#repeat(changeRate, (member) => {
      member.core?.setProperties(this.#properties());
      this.#carryOut(member);
    });
    this.#repeat(pauseRate, (member) => {
      member.pausedUntilMs = Math.max(member.pausedUntilMs, this.#queue.nowMs + this.#random.fraction() * 15_000);
      this.#tell(() => `${member.index} stands still for ${Math.round(member.pausedUntilMs - this.#queue.nowMs)} ms`);
    });
  }

  /** Cuts the cluster in two, in one or in both directions, or heals all cuts. */
  #partition(): void {
    const random = this.#random;
    this.#cut.clear();
    if (random.fraction() < 0.3) return this.#tell(() => 'all links work');
    const isSymmetric = random.fraction() < 0.7;
    const side = new Set(this.#members.filter(() => random.fraction() < 0.5).map(({ index }) => index));
    for (const { index: from } of this.#members) {
      for (const { index: to } of this.#members) {
        if (side.has(from) === side.has(to)) continue;
        if (isSymmetric || side.has(from)) this.#cut.add(from * 64 + to);
      }
    }
    this.#tell(() => `members ${[...side]} are cut off${isSymmetric ? '' : ' and still receive'}`);
  }
}

const contactPointOf = ({ name }: SimMember): string => `contact-${name}`;

function decode(bytes: Uint8Array): Packet {
  const packet = decodePacket(bytes);
  if ('problem' in packet) throw new Error(`Packets can be read: ${packet.problem}`);
  return packet;
}

/** What is wrong with how a member is seen; `truth` is what it says itself, if it runs. */
function differenceOf(seen: MemberState | undefined, truth: MemberState | undefined, isLeaving: boolean): string {
  if (isLeaving || seen?.status === 'left') return seen?.status === 'left' && truth?.status !== 'alive' ? '' : 'does not know who left:';
  if (truth === undefined) return seen === undefined || seen.status === 'dead' ? '' : 'still counts on';
  if (seen?.status !== 'alive') return `sees as ${seen?.status ?? 'unknown'} the running member`;
  const isSame = seen.incarnation === truth.incarnation && seen.address === truth.address;
  return isSame && Buffer.compare(seen.properties, truth.properties) === 0 ? '' : 'has old news of';
}
