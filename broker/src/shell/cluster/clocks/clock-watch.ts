/**
 * Compares the clock and the time zone of this member with those of the brokers. The clocks of the others are kept
 * relative to the monotonic clock, so a jump of the own system clock is seen before its time is used.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import type { ClusterTime } from '../../partition/replica/open-options.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import { isSameZone } from '../../platform/time-zones.ts';
import type { Cancel } from '../../platform/timers.ts';
import { TrustedTime } from '../../platform/trusted-time.ts';
import type { PeerRequests } from '../peers/peer-requests.ts';
import type { Peers } from '../peers/peers.ts';
import { ClockLead } from './clock-lead.ts';
import { CLOCK_OFFSET_MS_MAX, type MajorityZone, majorityTime, majorityZone, resumedLogTime } from './clock-majority.ts';
import { RoundTrips } from './round-trips.ts';

/** Time between two comparisons, in milliseconds. */
const COMPARE_MS = 1_000;
/** A slower answer is dropped. Half of its time is the error of the measurement. In milliseconds. */
const ROUND_TRIP_MS_MAX = 1_000;
/** The clock of a broker that does not answer counts for so long, in milliseconds. */
const READING_MS_MAX = 60_000;
/** After its start, a broker waits so long for the clocks of a majority before it leads, in milliseconds. */
const FIRST_READINGS_MS_MAX = 2_000;
/** A larger move of the system clock against the monotonic one is a jump, in milliseconds. */
const JUMP_MS_MIN = 250;

export interface ClockWatchParts {
  /** Undefined for a gateway. It measures, and its own clock does not count. */
  readonly nodeId: number | undefined;
  readonly clusterSize: number;
  readonly timeZone: string;
  /** How many times longer than the default the election time-out is. */
  readonly timeoutFactor: number;
  /** With `--clock controlled`, a test moves each clock by itself, so only time zones are compared. */
  readonly isControlled: boolean;
  readonly platform: Pick<Platform, 'clock' | 'timers'>;
  readonly requests: PeerRequests;
  readonly peers: Pick<Peers, 'onConnection'>;
  readonly log: Logger;
  /** The other brokers of the cluster. */
  others(): readonly { readonly nodeId: number; readonly alive: boolean }[];
}

/** How the clock of a broker compares with the majority's. */
export interface ClockStatus {
  /** Positive when it is ahead. Undefined when it was not compared. */
  readonly offsetMs: number | undefined;
  readonly timeZone: string | undefined;
  /** What is wrong with clock or zone, and the remedy. Empty when nothing is. */
  readonly problem: string;
}

/** What a broker has answered. */
interface Reading {
  /** Its system time minus the monotonic time of this member. */
  readonly baseMs: number;
  /** By the monotonic clock. */
  readonly readAtMs: number;
  readonly timeZone: string;
}

export class ClockWatch implements ClusterTime {
  readonly clock: Clock;
  readonly #parts: ClockWatchParts;
  readonly #readings = new Map<number, Reading>();
  readonly #trusted = new TrustedTime();
  readonly #listeners = new Set<() => void>();
  readonly #roundTrips: RoundTrips;
  readonly #lead: ClockLead;
  readonly #startMs: number;
  /** System time minus this member's monotonic time: of this member, of each broker whose clock is known, and of their majority. */
  #ownBaseMs = 0;
  #bases: ReadonlyMap<number, number> = new Map();
  #majorityBaseMs = 0;
  #zones: ReadonlyMap<number, string> = new Map();
  #zone: MajorityZone;
  /** The kind of clock problem that was last logged for this broker, so that each kind is logged once. Empty for none. */
  #reported = '';
  #cancel: Cancel = () => undefined;
  #isClosed = false;

  constructor(parts: ClockWatchParts) {
    const { platform, requests, peers, timeZone } = parts;
    this.#parts = parts;
    this.#roundTrips = new RoundTrips(parts.timeoutFactor, parts.log);
    this.#lead = new ClockLead(parts.log);
    this.#zone = { zone: timeZone, isMajority: true };
    this.#startMs = platform.clock.monotonicMs();
    this.clock = { nowMs: () => this.nowMs(), monotonicMs: () => platform.clock.monotonicMs() };
    requests.answer('clock', async () => ({ nowMs: platform.clock.nowMs(), timeZone }));
    peers.onConnection((member, { isOpen }) => (isOpen && /^\d+$/.test(member) ? void this.#read(Number(member)) : undefined));
    this.#judge();
    this.#compareIn(COMPARE_MS);
  }

  /** Shared memory with the time that a majority of the brokers has confirmed. Any thread can read it with `trustedNowMs`. */
  get trustedTime(): SharedArrayBuffer {
    return this.#trusted.buffer;
  }

  get timeZone(): string {
    return this.#zone.zone;
  }

  get isCompared(): boolean {
    const { platform, clusterSize } = this.#parts;
    return this.#zones.size * 2 > clusterSize || platform.clock.monotonicMs() - this.#startMs >= FIRST_READINGS_MS_MAX;
  }

  get knowsOthers(): boolean {
    return this.#parts.isControlled || this.#bases.size > 1;
  }

  get isConfirmed(): boolean {
    const { nodeId, others, isControlled } = this.#parts;
    if (isControlled) return true;
    if (nodeId === undefined || !this.isCompared || this.#isFar(nodeId)) return false;
    const agreeing = [...this.#bases.keys()].filter((node) => !this.#isFar(node)).length;
    if (this.#bases.size > 1) return agreeing * 2 > this.#bases.size;
    // The last broker of a cluster that has shrunk has nobody to ask.
    return others().length === 0 && this.#parts.platform.clock.monotonicMs() - this.#startMs >= READING_MS_MAX;
  }

  /** The system time, or that of the majority while the system clock is far ahead of it. */
  nowMs(): number {
    const { clock } = this.#parts.platform;
    const nowMs = clock.nowMs();
    if (this.#parts.isControlled) return nowMs;
    const monotonicMs = clock.monotonicMs();
    if (Math.abs(nowMs - monotonicMs - this.#ownBaseMs) >= JUMP_MS_MIN) {
      this.#judge();
      this.#compareIn(0);
    }
    return this.#ownBaseMs - this.#majorityBaseMs > CLOCK_OFFSET_MS_MAX ? Math.floor(this.#majorityBaseMs + monotonicMs) : nowMs;
  }

  resumedMs(newestRecordMs: number): number {
    if (this.#parts.isControlled) return newestRecordMs;
    const [nowMs, monotonicMs] = [this.nowMs(), this.clock.monotonicMs()];
    const timesMs = [...this.#bases.values()].map((baseMs) => baseMs + monotonicMs);
    return resumedLogTime(newestRecordMs, nowMs, timesMs);
  }

  isOutvoted(nodeId: number): boolean {
    return this.#isFar(nodeId) || (this.#zone.isMajority && this.#hasOtherZone(nodeId));
  }

  onCompared(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** How the clock of a broker compares, as this member has measured it. Default: this broker. */
  status(nodeId = this.#parts.nodeId ?? -1): ClockStatus {
    const offsetMs = this.#bases.size > 1 ? this.#offsetMs(nodeId) : undefined;
    const timeZone = this.#zones.get(nodeId);
    const problems = [
      ...(this.#isFar(nodeId) ? [describeOffset(nodeId, offsetMs ?? 0)] : []),
      ...(this.#hasOtherZone(nodeId) ? [describeZone(nodeId, timeZone ?? '', this.#zone)] : []),
    ];
    return { offsetMs, timeZone, problem: problems.join('; ') };
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #offsetMs(nodeId: number): number | undefined {
    const baseMs = this.#bases.get(nodeId);
    return baseMs === undefined ? undefined : Math.round(baseMs - this.#majorityBaseMs);
  }

  #isFar(nodeId: number): boolean {
    return Math.abs(this.#offsetMs(nodeId) ?? 0) > CLOCK_OFFSET_MS_MAX;
  }

  #hasOtherZone(nodeId: number): boolean {
    return !isSameZone(this.#zones.get(nodeId) ?? this.#zone.zone, this.#zone.zone);
  }

  #compareIn(delayMs: number): void {
    this.#cancel();
    if (this.#isClosed) return;
    this.#cancel = this.#parts.platform.timers.schedule(delayMs, () => {
      this.#compareIn(COMPARE_MS);
      const alive = this.#parts.others().filter((other) => other.alive);
      void Promise.all(alive.map(({ nodeId }) => this.#ask(nodeId))).then(() => this.#compared());
    });
  }

  async #read(nodeId: number): Promise<void> {
    await this.#ask(nodeId);
    this.#compared();
  }

  async #ask(nodeId: number): Promise<void> {
    const { platform, requests } = this.#parts;
    const askedMs = platform.clock.monotonicMs();
    const answer = await requests.ask(String(nodeId), 'clock', {}, ROUND_TRIP_MS_MAX);
    const readAtMs = platform.clock.monotonicMs();
    // After a pause of this process, a late answer can be handled before its time-out fires, so the elapsed time is checked, too.
    if (isProblem(answer) || readAtMs - askedMs > ROUND_TRIP_MS_MAX) return;
    if (this.#parts.nodeId !== undefined) this.#roundTrips.note(nodeId, readAtMs - askedMs);
    this.#readings.set(nodeId, { baseMs: answer.nowMs - (askedMs + readAtMs) / 2, readAtMs, timeZone: answer.timeZone });
    this.#judge();
  }

  #compared(): void {
    if (this.#isClosed) return;
    this.#judge();
    this.#report();
    for (const listener of [...this.#listeners]) listener();
  }

  #judge(): void {
    const { platform, nodeId, timeZone, isControlled, others } = this.#parts;
    const monotonicMs = platform.clock.monotonicMs();
    this.#ownBaseMs = platform.clock.nowMs() - monotonicMs;
    const bases = new Map(nodeId === undefined ? [] : [[nodeId, this.#ownBaseMs]]);
    const zones = new Map(nodeId === undefined ? [] : [[nodeId, timeZone]]);
    for (const [node, reading] of this.#readings) {
      const isFresh = monotonicMs - reading.readAtMs <= READING_MS_MAX;
      if (isFresh && !isControlled) bases.set(node, reading.baseMs);
      // The time zone that BPMN processes use must not change because a broker is down, so its last reading still counts.
      if (isFresh || others().some((other) => other.nodeId === node)) zones.set(node, reading.timeZone);
    }
    this.#bases = bases;
    this.#majorityBaseMs = bases.size === 0 ? this.#ownBaseMs : majorityTime([...bases.values()]);
    this.#zones = zones;
    if (zones.size > 0) this.#zone = majorityZone(zones);
    if (isControlled) this.#trusted.set(Number.MAX_SAFE_INTEGER);
    else this.#trusted.set(this.isConfirmed ? this.#majorityBaseMs + monotonicMs : undefined);
  }

  #report(): void {
    const { nodeId, log } = this.#parts;
    if (nodeId === undefined || !this.isCompared) return;
    // A broker whose clock is far off does not lead, and has a warning of its own.
    const mayLead = this.#isFar(nodeId) ? [] : [...this.#bases].filter(([node]) => !this.#isFar(node));
    this.#lead.note(new Map(mayLead.map(([node, baseMs]) => [node, this.#ownBaseMs - baseMs])));
    const { problem, offsetMs, timeZone } = this.status();
    // The kind leaves out the offset, which changes with each reading and would be logged every time.
    const kind = problem === '' ? '' : `${this.#isFar(nodeId)} ${this.#hasOtherZone(nodeId)} ${this.#zone.zone}`;
    if (kind === this.#reported) return;
    this.#reported = kind;
    if (problem === '') log.info({ offsetMs, timeZone }, 'the time of this broker agrees with the others again');
    else log.warn({ offsetMs, timeZone }, problem);
  }
}

function describeOffset(nodeId: number, offsetMs: number): string {
  const distance = `${Math.round(Math.abs(offsetMs) / 1000)} s ${offsetMs > 0 ? 'ahead of' : 'behind'}`;
  return `the clock of broker ${nodeId} is ${distance} the others, so it leaves the lead to them and deletes no history: synchronize the clocks with NTP`;
}

function describeZone(nodeId: number, own: string, { zone, isMajority }: MajorityZone): string {
  const effect = isMajority ? ', so it leaves the lead to the others' : '';
  return `broker ${nodeId} has the time zone ${own} and the cluster uses ${zone}${effect}: give all brokers the same --time-zone`;
}
