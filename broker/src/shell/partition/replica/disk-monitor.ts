/**
 * Watches the free disk space for one replica, and notices a disk that hangs.
 *
 * Two reserves are kept free: a fixed one, and the "claims", which estimate what accepted work will still write. When only they are left,
 * the disk counts as full, and new work is refused. Commands for accepted work may then use a share of the reserves, and small commands
 * that end work all of them. The end of the log's last segment is only for the events of committed commands: without them the state cannot
 * be stored, and so no log could be deleted.
 */

import type { Clock } from '../../platform/clock.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import type { Log } from '../log/log.ts';
import type { DiskClaims } from './budgets/disk-claims.ts';

/** Time between two checks, in milliseconds. */
const CHECK_INTERVAL_MS = 1_000;
/** Share of the last segment that only events may use. */
const EVENTS_SHARE = 0.25;
/**
 * How long there must be enough space before the disk no longer counts as full, in milliseconds.
 * Near the limit, space comes and goes every few seconds, and the partition must not change its
 * mind each time.
 */
const RECOVERY_MS = 20_000;

/** One byte of a command takes so many on the disk: in the log, the history, the store, and the store's compaction. */
const DISK_BYTES_PER_BYTE = 4;
/** The share of its room that a replica may use up between two checks, and between two flushes of its store. */
const STEP_SHARE = 1 / 4;
const STEP_BYTES_MIN = 1024 * 1024;

/** A disk hangs if its syncs take so long between two checks, in milliseconds. */
const HANG_MS_MIN = 5_000;

/** What clients read. It says what to do and names no folder. */
export const DISK_FULL_REASON =
  'the disk of the broker is nearly full; retry later. Let workers finish jobs, add space, or let the broker delete old history with --keep-free-percent';
const ALLOWANCE_REASON =
  'the disk of the broker is nearly full, and accepted work has used up its allowance; retry later. Let workers finish jobs, cancel runs, add space, or let the broker delete old history with --keep-free-percent';

/** What the monitor needs of its partition. */
export interface DiskMonitorParts {
  log(): Pick<Log, 'checkSpace' | 'hasNextSegment' | 'syncTimes'>;
  /** Returns this replica's part of the free bytes that accepted work does not need. Default: it needs none. */
  readonly room?: ((freeBytes: number) => number) | undefined;
  /** The space that accepted work will still need, over all replicas on the disk. Default: none. */
  readonly claims?: Pick<DiskClaims, 'bytes' | 'replicas'> | undefined;
  /** Returns what fills the disk and needs an operator, as a text to append to a message. Default: nothing does. */
  readonly cause?: (() => string) | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  /** `diskFull` is set to 1 while commands that create work are refused. `syncs` and `syncMilliseconds` are sums. */
  readonly metrics: Record<string, number>;
  /** Called when the disk becomes nearly full, and when it no longer is. */
  changed(isFull: boolean, cause: string): void;
  /** Called when the disk no longer tells its free space. */
  unmeasured(problem: string): void;
  /** Called when a sync does not end, and when such a sync has ended. If it has blocked the thread, only the latter is known. */
  hung(forMs: number, hasEnded: boolean): void;
}

/** The monitor of one partition. It runs until {@link stop}. */
export class DiskMonitor {
  readonly #parts: DiskMonitorParts;
  #cancel: Cancel = () => {};
  #isFull = false;
  #cause = '';
  #isMeasured = true;
  #isHanging = false;
  /** The syncs of the log at the last check. */
  #checked: { readonly log: object; readonly count: number; readonly totalMs: number } | undefined;
  /** Whether the rest of the log is only for events. */
  #isForEvents = false;
  /** Monotonic time since which there is enough space again; undefined while there is not. */
  #enoughSinceMs: number | undefined;
  #freeBytes = 0;
  #reserveBytes = 0;
  #commandBytes = Number.POSITIVE_INFINITY;
  #uncheckedBytes = 0;

  constructor(parts: DiskMonitorParts) {
    this.#parts = parts;
    this.#run();
  }

  /** Whether commands that create work are refused. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** What fills the disk and needs an operator, as text to append to a message. Empty unless the disk is nearly full. */
  get cause(): string {
    return this.#cause;
  }

  /** Free bytes of the disk at the last check, without the fixed reserve. */
  get freeBytes(): number {
    return this.#freeBytes;
  }

  /** The fixed reserve, which only the stores may use. */
  get reserveBytes(): number {
    return this.#reserveBytes;
  }

  /** Bytes of new commands for which there was room at the last check. */
  get commandBytes(): number {
    return this.#commandBytes;
  }

  /** Bytes of commands after which the space is measured, and the store flushed, whatever the time. */
  get stepBytes(): number {
    return Math.max(STEP_BYTES_MIN, STEP_SHARE * this.#commandBytes);
  }

  /** Whether so many bytes of the state can be stored a second time, without the space that accepted work needs. */
  hasRoomFor(bytes: number): boolean {
    return !this.#isFull && bytes <= this.#commandBytes;
  }

  /** Whether a sync does not end, so nothing is committed. */
  get isHanging(): boolean {
    return this.#isHanging;
  }

  /**
   * Counts a command, and returns why it is refused if it is new work; undefined when it is accepted. `bytes`: its size.
   * `queuedBytes`: of the accepted commands that are not in the log yet.
   */
  refusal(bytes = 0, queuedBytes = 0): string | undefined {
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes > this.stepBytes || this.#isForEvents || !this.#parts.log().hasNextSegment) this.check();
    return this.#isFull || queuedBytes > this.#commandBytes ? DISK_FULL_REASON + this.#cause : undefined;
  }

  /**
   * Call it after {@link refusal}, with the same sizes. Returns why a command that may use up a `share` of the reserves is refused;
   * undefined if it is accepted. The share is 0 for new work, and Infinity for a small command that ends work.
   */
  allowanceRefusal(share: number, bytes = 0, queuedBytes = 0): string | undefined {
    if (this.#isForEvents) return DISK_FULL_REASON + this.#cause;
    if (share > 1 || !(this.#isFull || queuedBytes > this.#commandBytes)) return undefined;
    if (share === 0) return DISK_FULL_REASON + this.#cause;
    if (!this.#fits(share, bytes, queuedBytes)) return ALLOWANCE_REASON + this.#cause;
    // The unchecked bytes include refused commands, so only a measurement can tell.
    if (!this.#fits(share, bytes, queuedBytes + Math.max(0, this.#uncheckedBytes - bytes))) this.check();
    this.#uncheckedBytes = Math.max(this.#uncheckedBytes, bytes);
    return this.#fits(share, bytes, queuedBytes) ? undefined : ALLOWANCE_REASON + this.#cause;
  }

  /** Measures the free space now. */
  check(): void {
    const { metrics, clock } = this.#parts;
    const log = this.#parts.log();
    const { freeBytes, reserveBytes, segmentShareLeft, problem } = log.checkSpace();
    if (problem !== undefined && this.#isMeasured) this.#parts.unmeasured(problem);
    this.#isMeasured = problem === undefined;
    this.#freeBytes = freeBytes;
    this.#reserveBytes = reserveBytes;
    this.#commandBytes = (this.#parts.room?.(freeBytes) ?? Number.POSITIVE_INFINITY) / DISK_BYTES_PER_BYTE;
    this.#uncheckedBytes = 0;
    const isEnough = log.hasNextSegment && freeBytes > 0 && this.#commandBytes > 0;
    this.#isForEvents = !log.hasNextSegment && segmentShareLeft < EVENTS_SHARE;
    const nowMs = clock.monotonicMs();
    this.#enoughSinceMs = isEnough ? (this.#enoughSinceMs ?? nowMs) : undefined;
    const hasRecovered = this.#enoughSinceMs !== undefined && nowMs - this.#enoughSinceMs >= RECOVERY_MS;
    const isFull = !isEnough || (this.#isFull && !hasRecovered);
    metrics['diskFull'] = isFull ? 1 : 0;
    this.#cause = isFull ? (this.#parts.cause?.() ?? '') : '';
    if (isFull === this.#isFull) return;
    this.#isFull = isFull;
    this.#parts.changed(isFull, this.#cause);
  }

  stop(): void {
    this.#cancel();
  }

  /**
   * Whether a command stays within a share of the reserves. `earlierBytes`: the size of the accepted commands that the last measurement has
   * not seen. Each other replica on the disk is assumed to have accepted as much.
   */
  #fits(share: number, bytes: number, earlierBytes: number): boolean {
    const { bytes: claimedBytes, replicas } = this.#parts.claims ?? { bytes: 0, replicas: 1 };
    const leftBytes = this.#freeBytes - claimedBytes + share * (claimedBytes + this.#reserveBytes);
    return DISK_BYTES_PER_BYTE * (bytes + replicas * earlierBytes) <= leftBytes;
  }

  #checkSyncs(): void {
    const { metrics } = this.#parts;
    const log = this.#parts.log();
    const { count, totalMs, runningMs } = log.syncTimes;
    // A snapshot of another replica brings a new log, whose sums begin at 0.
    const before = this.#checked?.log === log ? this.#checked : { count: 0, totalMs: 0 };
    this.#checked = { log, count, totalMs };
    const endedMs = Math.round(totalMs) - Math.round(before.totalMs);
    metrics['syncs'] = (metrics['syncs'] ?? 0) + count - before.count;
    metrics['syncMilliseconds'] = (metrics['syncMilliseconds'] ?? 0) + endedMs;
    if (endedMs >= HANG_MS_MIN) this.#parts.hung(endedMs, true);
    if (runningMs >= HANG_MS_MIN && !this.#isHanging) this.#parts.hung(Math.round(runningMs), false);
    this.#isHanging = runningMs >= HANG_MS_MIN;
  }

  #run(): void {
    this.check();
    this.#checkSyncs();
    this.#cancel = this.#parts.timers.schedule(CHECK_INTERVAL_MS, () => this.#run());
  }
}
