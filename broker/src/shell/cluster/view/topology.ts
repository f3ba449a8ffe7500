/**
 * Who is in the cluster, and who leads which partition. Members tell each other by gossip, so this
 * is a hint for routing: the leader that is named may just have lost its role.
 */

import { Membership } from '../../../core/membership/membership.ts';
import { decodePacket, encodePacket } from '../../../core/membership/packet-codec.ts';
import { decodeProperties, encodeProperties, findLeader, type MemberProperties } from '../../../core/membership/properties.ts';
import type { MemberState, MemberStatus } from '../../../core/membership/types.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import { sleep } from '../../platform/timers.ts';
import type { ConnectedPeers } from '../peers/connected-peers.ts';
import type { PartitionCounts } from './cluster-partitions.ts';
import { RivalLeaders, type RivalParts } from './rival-leaders.ts';

/** Time between two ticks of the membership. Its default settings are made for this. */
const TICK_MS = 100;
/** Wait for the answer to a probe, in ticks. Relayed probes get as long again. */
const ACK_TICKS = 5;
/** Lags change all the time. They are told at most once in this time, in ticks. */
const LAG_TICKS = 100;
/** Limit of the time for telling the others that this member leaves, in ticks. */
const LEAVE_TICKS_MAX = 30;

export interface TopologyOptions extends Pick<RivalParts, 'confirmsLead'> {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'timers'>;
  readonly peers: ConnectedPeers;
  /** Addresses at which other members may be found, as `host:port`. */
  readonly contactPoints: readonly string[];
  /** Members get so many times longer to answer a probe. Default 1. */
  readonly timeoutFactor?: number;
  /** Returns what this member says about itself now. Called often. */
  describe(): MemberProperties;
  /** Called with the numbers that another member has told. They may be old. */
  partitionCountsReceived(counts: PartitionCounts): void;
  readonly log: Logger;
}

/** A member of the cluster, also one that is gone. */
export interface KnownMember {
  readonly id: string;
  /** `host:port` for other members. */
  readonly address: string;
  readonly status: MemberStatus;
  readonly properties: MemberProperties;
}

export class Topology {
  readonly #options: TopologyOptions;
  readonly #membership: Membership;
  readonly #members = new Map<string, KnownMember>();
  /** Properties of the members that take part. */
  readonly #reachable = new Map<string, MemberProperties>();
  /** The leader of each partition, with its term. */
  readonly #leaders = new Map<number, string>();
  /** When the partitions without a leader have lost it, by the monotonic clock. */
  readonly #leaderlessSinceMs = new Map<number, number>();
  readonly #startMs: number;
  readonly #rivals: RivalLeaders;
  readonly #listeners = new Set<(partitionId: number) => void>();
  /** What this member last said about itself, without and with its lags. */
  #told: Uint8Array;
  #toldWithLags: Uint8Array;
  #lagInTicks = LAG_TICKS;
  #cancelTick: () => void = () => undefined;

  constructor(options: TopologyOptions) {
    const { peers, platform, contactPoints, describe, timeoutFactor = 1 } = options;
    const own = describe();
    this.#options = options;
    this.#startMs = platform.clock.monotonicMs();
    this.#rivals = new RivalLeaders({ ...options, clock: platform.clock, timeoutFactor });
    this.#told = encodeProperties(withoutLags(own));
    this.#toldWithLags = encodeProperties(own);
    this.#membership = new Membership({
      id: peers.id,
      address: peers.address,
      incarnation: platform.clock.nowMs(),
      properties: this.#toldWithLags,
      contactPoints,
      ackTicks: Math.round(ACK_TICKS * timeoutFactor),
      probeTicks: Math.round(2 * ACK_TICKS * timeoutFactor),
      random: (below) => platform.random.integer(below),
    });
    peers.onPacket('membership', (_from, payload) => this.#receive(payload));
    this.#tick();
  }

  /** All members that are known, this one included. */
  members(): readonly KnownMember[] {
    return [...this.#members.values()];
  }

  member(id: string): KnownMember | undefined {
    return this.#members.get(id);
  }

  /** Returns the id of the member that leads a partition, as far as is known. */
  leaderOf(partition: number): string | undefined {
    return findLeader(this.#reachable, partition);
  }

  /** Returns how long this member has known no leader of a partition, in milliseconds. 0 while it knows one. */
  leaderlessMs(partition: number): number {
    if (this.leaderOf(partition) !== undefined) return 0;
    // If no broker of the partition has been seen yet, it counts as leaderless since this member started.
    const sinceMs = this.#leaderlessSinceMs.get(partition) ?? this.#startMs;
    return this.#options.platform.clock.monotonicMs() - sinceMs;
  }

  /** Why a partition that this member leads has two leaders. Undefined if it has not. */
  rivalProblem(partition: number): string | undefined {
    return this.#rivals.problemOf(partition);
  }

  /** Whether a member has told that its replica of a partition needs a restart. */
  hasFailed(member: string, partition: number): boolean {
    return this.#reachable.get(member)?.partitions.some((own) => own.partition === partition && own.health === 'dead') ?? false;
  }

  /** Returns the ids of the other members that have a replica of a partition, the leader first. */
  othersWith(partition: number): readonly string[] {
    const leader = this.leaderOf(partition);
    const others = [...this.#reachable].flatMap(([id, { partitions }]) =>
      id !== this.#options.peers.id && partitions.some((own) => own.partition === partition) ? [id] : [],
    );
    return others.sort((left, right) => Number(right === leader) - Number(left === leader));
  }

  /**
   * Calls the listener after a partition has got another leader, or the same one in a new term.
   * Returns a function that removes the listener.
   */
  onChange(listener: (partitionId: number) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Tells all members at once what has changed in `describe`. Call it when this member has become
   * the leader of a partition. Without it, the others learn it within a second.
   */
  update(): void {
    if (!this.#refresh()) return;
    const { peers } = this.#options;
    const own = this.#membership.members.find(({ id }) => id === peers.id);
    if (own === undefined) return;
    const empty = { kind: 'gossip', from: own.id, address: own.address, sequence: 0, origin: '', subject: '' } as const;
    for (const { id, address } of this.#members.values())
      if (id !== own.id && this.#reachable.has(id))
        peers.sendTo(address, 'membership', encodePacket({ ...empty, target: id, updates: [own] }));
    this.#handleReady();
  }

  /** Tells the others that this member leaves. Resolves when they know, or after three seconds. */
  async leave(): Promise<void> {
    this.#membership.leave();
    for (let ticks = 0; ticks < LEAVE_TICKS_MAX && !this.#membership.hasLeft; ticks++) await sleep(this.#options.platform.timers, TICK_MS);
  }

  close(): void {
    this.#cancelTick();
    this.#listeners.clear();
  }

  #tick(): void {
    this.#cancelTick = this.#options.platform.timers.schedule(TICK_MS, () => this.#tick());
    this.#refresh();
    this.#membership.tick();
    this.#handleReady();
    this.#rivals.look(this.#options.peers.id, this.#members.values(), this.#options.platform.clock.monotonicMs());
  }

  /** Takes over what this member says about itself. Returns whether more than a lag has changed. */
  #refresh(): boolean {
    const own = this.#options.describe();
    const bytes = encodeProperties(withoutLags(own));
    const hasChanged = !isEqual(bytes, this.#told);
    if (!hasChanged && --this.#lagInTicks > 0) return false;
    this.#lagInTicks = LAG_TICKS;
    const withLags = encodeProperties(own);
    if (isEqual(withLags, this.#toldWithLags)) return false;
    this.#told = bytes;
    this.#toldWithLags = withLags;
    this.#membership.setProperties(withLags);
    return hasChanged;
  }

  #receive(payload: Uint8Array): void {
    const packet = decodePacket(payload);
    if (isProblem(packet)) return this.#options.log.warn({}, packet.problem);
    this.#membership.step(packet);
    this.#handleReady();
  }

  #handleReady(): void {
    while (this.#membership.hasReady) {
      const { packets, changes } = this.#membership.ready();
      for (const { to, packet } of packets) this.#options.peers.sendTo(to, 'membership', encodePacket(packet));
      for (const change of changes) this.#take(change);
      if (changes.length === 0) continue;
      this.#forgetGone();
      this.#reportLeaders();
    }
  }

  /**
   * Forgets departed members without replicas, because any number of gateways can come and go. A broker with replicas stays listed as
   * missing.
   */
  #forgetGone(): void {
    const known = new Set(this.#membership.members.map(({ id }) => id));
    for (const [id, { properties }] of this.#members) if (!known.has(id) && properties.partitions.length === 0) this.#members.delete(id);
  }

  #reportLeaders(): void {
    const partitions = new Set([...this.#reachable.values()].flatMap((member) => member.partitions.map(({ partition }) => partition)));
    for (const partition of [...partitions, ...this.#leaders.keys()]) {
      const leader = this.leaderOf(partition);
      const found = this.#reachable.get(leader ?? '')?.partitions.find((candidate) => candidate.partition === partition);
      const text = `${leader} in term ${found?.term}`;
      if (this.#leaders.get(partition) === text) continue;
      this.#leaders.set(partition, text);
      if (leader === undefined) this.#leaderlessSinceMs.set(partition, this.#options.platform.clock.monotonicMs());
      else this.#leaderlessSinceMs.delete(partition);
      for (const listener of [...this.#listeners]) listener(partition);
    }
  }

  #take({ id, address, status, properties: bytes }: MemberState): void {
    const { peers, log } = this.#options;
    const properties = decodeProperties(bytes);
    if (isProblem(properties)) return log.warn({ member: id }, properties.problem);
    const known = this.#members.get(id);
    this.#members.set(id, { id, address, status, properties });
    if (status === 'alive' || status === 'suspect') this.#reachable.set(id, properties);
    else this.#reachable.delete(id);
    peers.setAddress(id, address);
    if (id !== peers.id) this.#options.partitionCountsReceived(properties);
    if (id === peers.id || known?.status === status) return;
    if (status === 'dead') log.warn({ member: id, address, status }, 'a member does not answer and counts as dead');
    else log.info({ member: id, address, status }, 'a member has a new status');
  }
}

function withoutLags(properties: MemberProperties): MemberProperties {
  return { ...properties, partitions: properties.partitions.map((partition) => ({ ...partition, lagRecords: 0 })) };
}

function isEqual(left: Uint8Array, right: Uint8Array): boolean {
  return Buffer.compare(left, right) === 0;
}
