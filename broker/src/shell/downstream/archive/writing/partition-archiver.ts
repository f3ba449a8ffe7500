/**
 * Archives one replica while it leads: uploads its committed log in chunks, takes bases (full backups), and repairs the archive if the
 * store loses objects. A restore point is a time for which the archive has a base and the log after it. A mark is a small document that
 * says how far the archived log reaches.
 *
 * A follower only reads the leader's marks, and keeps the log that is not archived yet, in case it becomes the leader. Nothing in the
 * broker waits for the archiver.
 */

import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { timeline as timelineValue } from '../../../../core/protocol/values/timeline.ts';
import { type Cancel, until } from '../../../platform/timers.ts';
import { type Base, partsOfBase } from '../format/bases.ts';
import { AnotherPast } from '../format/disputes.ts';
import { getMark } from '../format/marks.ts';
import { claimArchive, type PartitionPlace } from '../format/timelines.ts';
import { Activity, IDLE_MARK_MS } from '../pace.ts';
import { type ArchiveEnd, findArchiveEnd } from './archive-end.ts';
import type { ArchivedReplica, ArchiverParts } from './archiver-parts.ts';
import { BaseSchedule, type InTurn, isReached } from './base-schedule.ts';
import { CHUNK_BYTES, LogUpload } from './log-upload.ts';
import { MarkWriter } from './mark-writer.ts';
import { notShared, SoleWriter } from './sole-writer.ts';
import { findLossAt, findMissingPartition, type Loss, StoreWatch } from './store-checks.ts';

const HOLDS_LOG =
  "The log is kept for the archive, which is behind: repair its store as 'millrace status' says, or allow a gap with --archive-backlog";

/** Time between two chunks, between two checks of the role and the size of the log, and between a follower's reads. In milliseconds. */
const CHUNK_MS = 1_000;
const POLL_MS = 200;
const FOLLOW_MS = 10_000;
/** So often a leader reads the owner and the end of the archive again: somebody may have replaced the store. In milliseconds. */
const CHECK_MS = 600_000;
/** Limit of the wait for the last chunk at a stop, and for the log of a backup. In milliseconds. */
const CLOSE_MS_MAX = 3_000;
const BACKUP_LOG_MS_MAX = 60_000;
/** Limit of each wait of a barrier, in milliseconds. */
const BARRIER_MS_MAX = 3_000;
/** A new replica writes its first record up to so long before its archiver exists, in milliseconds. */
const OPENING_MS_MAX = 5_000;

/** How the archive of a replica is doing. Of a follower, only `gaps` counts. */
export interface ArchiveStatus {
  readonly partitionId: number;
  readonly isLeader: boolean;
  /** Age of the newest point that can be restored. Without one, the time since this broker has opened the replica. */
  readonly ageMs: number;
  /** Whether there is such a point, as far as this broker knows. */
  readonly isRestorable: boolean;
  /** Time of the newest base in milliseconds since 1970; 0 if none is known. */
  readonly baseMs: number;
  /** Gaps that this replica has left in the archive since it was opened. */
  readonly gaps: number;
  /** Why nothing is archived at present; empty if all is well. */
  readonly problem: string;
  /** The longest time for which the archive keeps a record, in milliseconds. Older builds do not send it. */
  readonly keptMs?: number;
}

export interface TakenBase {
  readonly partitionId: number;
  readonly timeMs: number;
  readonly position: number;
  readonly bytes: number;
}

/** What lasts as long as the replica leads in one term. */
interface Lead {
  readonly term: number;
  readonly place: PartitionPlace;
  readonly writer: SoleWriter;
  readonly bases: BaseSchedule;
  readonly abort: AbortController;
  readonly watch: StoreWatch;
  readonly marks: MarkWriter;
  upload: LogUpload | undefined;
  /** The base of the newest restore point. */
  base?: Base | undefined;
  /** What a check has found missing in the store. Cleared once an upload has begun to replace it. */
  loss?: Loss | undefined;
  /** From a loss until there is a restore point again. */
  isRebuilding?: boolean;
}

export class PartitionArchiver {
  readonly #parts: ArchiverParts;
  readonly #replica: ArchivedReplica;
  readonly #inTurn: InTurn;
  readonly #activity: Activity;
  #lead: Lead | undefined;
  /** The log up to here is in the archive. */
  #position = 0;
  #restorableMs = 0;
  /** A backup or a stop waits for the archive to reach this time. */
  #wantedMs = 0;
  #gaps = 0;
  #problem = '';
  /** By the monotonic clock. */
  readonly #openedAtMs: number;
  #dueAtMs = 0;
  #checkAtMs = 0;
  /** The value of `Log.appendedBytes` at which the next chunk is full. */
  #dueAtBytes = 0;
  /** Numbers of the last try that has begun, and of the last one that has ended. */
  #begun = 0;
  #ended = 0;
  #cancel: Cancel;
  #isClosed = false;

  /** The log retention that it adds is never removed, because a replica also deletes log when it closes. */
  constructor(parts: ArchiverParts, replica: ArchivedReplica, inTurn: InTurn = (run) => run(), activity?: Activity) {
    this.#parts = parts;
    this.#replica = replica;
    this.#inTurn = inTurn;
    this.#activity = activity ?? new Activity(parts.platform.clock, parts.store.isMetered === true, () => [this.lastPosition]);
    this.#openedAtMs = parts.platform.clock.monotonicMs();
    const { backlogBytesMax: bytesMax } = parts.settings;
    const bound = bytesMax === undefined ? { explain: () => [HOLDS_LOG] } : { bytesMax, breaksOnFullDisk: true };
    replica.retentions.add('archive', { neededAfter: () => this.#position, ...bound });
    this.#cancel = parts.platform.timers.schedule(0, () => void this.#look());
  }

  status(): ArchiveStatus {
    const { clock } = this.#parts.platform;
    const isRestorable = this.#restorableMs > 0;
    const ageMs = Math.max(0, Math.round(isRestorable ? clock.nowMs() - this.#restorableMs : clock.monotonicMs() - this.#openedAtMs));
    const { newestMs: baseMs = 0, problem = '' } = this.#lead?.bases ?? {};
    const { id: partitionId } = this.#replica.partition;
    const loss = this.#lead?.isRebuilding === true ? `${this.#lossText}, and a new base is being written` : '';
    const facts = { partitionId, isLeader: this.#isLeading, ageMs, isRestorable, baseMs, gaps: this.#gaps };
    return { ...facts, problem: this.#problem || problem || loss || (this.#lead?.writer.problem ?? '') };
  }

  /** The end of the replica's log. */
  get lastPosition(): number {
    return this.#replica.partition.status().lastPosition;
  }

  get lacksRecords(): boolean {
    return this.#position < this.lastPosition;
  }

  /** Takes a base, and another one if the store has lost what the first needs. Resolves when it can be restored. */
  async backUp(): Promise<TakenBase | Problem> {
    const gaps = this.#gaps;
    const taken = await this.#takeBase();
    return isProblem(taken) && (this.#lead?.loss !== undefined || this.#gaps > gaps) ? this.#takeBase() : taken;
  }

  /** Resolves when the store is seen to have all that the restore of a time needs, or with the reason why it has not. */
  async confirm(timeMs: number, lastLogPosition = 0): Promise<Problem | undefined> {
    const refusal = await this.#reach(timeMs, lastLogPosition);
    const lead = this.#lead;
    if (refusal !== undefined || lead === undefined) return refusal ?? this.#notLeading();
    try {
      if (lead.upload?.end !== undefined) await lead.writer.checkChunks(lead.upload.end);
      const loss = await findLossAt(lead.place, timeMs);
      if (loss === undefined) return undefined;
      noteLoss(lead, loss);
      return { problem: `${this.#lossText}: find out what deletes them, and try again` };
    } catch (error) {
      // The next upload repairs a missing owner and a damaged last chunk.
      this.#checkAtMs = 0;
      return { problem: (error as Error).message };
    }
  }

  /** Resolves when this broker's store has a time that the leaders of all partitions have confirmed, or with the reason why it has not. */
  async confirmShared(timeMs: number, partitionCount: number): Promise<Problem | undefined> {
    const place = this.#lead?.place;
    if (place === undefined) return this.#notLeading();
    return findMissingPartition(place, partitionCount, timeMs).then(
      (missingId) => (missingId === undefined ? undefined : { problem: notShared(place, missingId) }),
      (error: Error) => ({ problem: error.message }),
    );
  }

  async #takeBase(): Promise<TakenBase | Problem> {
    const refusal = await this.#reach(0);
    const [lead, end] = [this.#lead, this.#lead?.upload?.end];
    if (refusal !== undefined || lead === undefined || end === undefined) return refusal ?? this.#notLeading();
    let base: Base;
    try {
      base = await lead.bases.take('request', end);
    } catch (error) {
      return lead.abort.signal.aborted ? this.#notLeading() : { problem: (error as Error).message };
    }
    const bytes = partsOfBase(lead.place, base).reduce((sum, part) => sum + part.bytes, 0);
    const { timeMs, position, lastLogPosition } = base;
    return (await this.confirm(timeMs, lastLogPosition)) ?? { partitionId: lead.place.partitionId, timeMs, position, bytes };
  }

  /** Resolves when the archive has the log up to a time and a position, or with the reason why it has not. */
  async #reach(timeMs: number, lastLogPosition = 0, waitMsMax = BACKUP_LOG_MS_MAX): Promise<Problem | undefined> {
    const isThere = (): boolean => {
      const end = this.#lead?.upload?.end;
      return end !== undefined && this.#lead?.loss === undefined && isReached({ timeMs, lastLogPosition }, end);
    };
    // The failure of an earlier try says nothing about now.
    const begun = this.#begun;
    const hasFailed = (): boolean => this.#ended > begun && this.#problem !== '';
    if (!isThere()) [this.#dueAtMs, this.#wantedMs] = [0, Math.max(this.#wantedMs, timeMs)];
    await until(this.#parts.platform.timers, () => isThere() || hasFailed() || !this.#isLeading, waitMsMax);
    if (isThere()) return undefined;
    if (!this.#isLeading) return this.#notLeading();
    return {
      problem: this.#problem || `the archive ${this.#parts.store.location} is too slow: it lacks the newest log after ${waitMsMax} ms`,
    };
  }

  /** Archives what is committed, if the store works. Call it before the replica hands over or closes. */
  async flush(): Promise<void> {
    const timeMs = this.#activity.isIdle ? this.#parts.platform.clock.nowMs() : 0;
    if (this.#problem === '') await this.#reach(timeMs, this.lastPosition, CLOSE_MS_MAX);
  }

  /** Resolves when all that any leader of the partition has processed before this call can be restored, or with the reason why not. */
  async barrier(): Promise<Problem | undefined> {
    const { partition } = this.#replica;
    // Commit a command that changes nothing for users. That proves that no other broker leads.
    const answer = await partition.submit(
      { valueType: 'TIMELINE', intent: 'NOTE_CAUSES', key: -1, value: timelineValue.codec.initial },
      { exempt: true },
    );
    if (answer.kind !== 'record') return { problem: answer.reason };
    const { lastPosition, term } = partition.status();
    await until(this.#parts.platform.timers, () => partition.status().committedPosition >= lastPosition, BARRIER_MS_MAX);
    const refusal = await this.#reach(0, lastPosition, BARRIER_MS_MAX);
    if (refusal !== undefined || this.#lead?.term !== term) return refusal ?? this.#notLeading();
    return this.#lead.base === undefined ? { problem: `the archive has no base of partition ${partition.id} yet` } : undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
    this.#endLead();
  }

  get #isLeading(): boolean {
    return !this.#isClosed && this.#replica.partition.status().role === 'leader';
  }

  get #lossText(): string {
    return `objects of the archive ${this.#parts.store.location} were deleted or moved, or have lost their content`;
  }

  #notLeading(): Problem {
    return { problem: `the leader of partition ${this.#replica.partition.id} has changed: try again` };
  }

  async #look(): Promise<void> {
    const { platform, store, identity } = this.#parts;
    const { id: partitionId, role, term } = this.#replica.partition.status();
    const timeline = identity();
    if (this.#lead !== undefined && (role !== 'leader' || term !== this.#lead.term)) this.#endLead();
    if (timeline !== undefined) {
      const place = { store, timeline, partitionId };
      if (role === 'leader') await this.#archive((this.#lead ??= this.#beginLead(place, term)));
      else this.#follow(place);
    }
    const delayMs = Math.min(POLL_MS, this.#lead === undefined ? POLL_MS : this.#dueAtMs - platform.clock.monotonicMs());
    if (!this.#isClosed) this.#cancel = platform.timers.schedule(delayMs, () => void this.#look());
  }

  /** Reads the leader's mark in the background. It does not wait for the store, because the replica may begin to lead meanwhile. */
  #follow(place: PartitionPlace): void {
    const { clock } = this.#parts.platform;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#dueAtMs || this.#begun > this.#ended) return;
    this.#dueAtMs = nowMs + FOLLOW_MS;
    if (this.#activity.isIdle && !this.lacksRecords && this.#restorableMs > 0) {
      // An idle, fully archived log needs no read, so estimate. The estimate is used only after an election, until the mark is read.
      this.#restorableMs = Math.max(this.#restorableMs, clock.nowMs() - IDLE_MARK_MS);
      return;
    }
    const number = ++this.#begun;
    // The leader reports a store that does not work.
    void getMark(place)
      .catch(() => undefined)
      .then((mark) => {
        this.#ended = Math.max(this.#ended, number);
        if (mark !== undefined && this.#lead === undefined) this.#reached(mark);
      });
  }

  async #archive(lead: Lead): Promise<void> {
    const { platform, log } = this.#parts;
    const { appendedBytes } = this.#replica.committedLog.log;
    const nowMs = platform.clock.monotonicMs();
    if (nowMs < this.#dueAtMs && appendedBytes < this.#dueAtBytes) return;
    [this.#dueAtMs, this.#dueAtBytes] = [nowMs + CHUNK_MS, appendedBytes + CHUNK_BYTES];
    const [facts, number] = [{ partition: lead.place.partitionId }, ++this.#begun];
    try {
      const { loss } = lead;
      const upload = (loss === undefined && nowMs < this.#checkAtMs ? lead.upload : undefined) ?? (await this.#openUpload(lead, loss));
      await lead.writer.look(upload.end);
      if (await upload.next()) this.#dueAtMs = 0;
      if (lead.loss === loss) lead.loss = undefined;
      if (upload.end !== undefined) this.#uploaded(lead, upload.end);
      if (this.#problem !== '') log.info(facts, 'the archive is written again');
      this.#problem = '';
    } catch (error) {
      const { message } = error as Error;
      if (this.#problem === '' && !this.#isClosed) log.error(facts, `the partition is not archived, and goes on without: ${message}`);
      this.#problem = message;
      lead.marks.noteFailure();
      closeUpload(lead);
      if (error instanceof AnotherPast) await lead.writer.noteDispute();
    }
    if (this.#isClosed) closeUpload(lead);
    this.#ended = number;
  }

  #uploaded(lead: Lead, end: ArchiveEnd): void {
    this.#reached(end);
    if (this.#isClosed) return;
    lead.bases.look(end);
    lead.base = lead.bases.covering(end);
    if (lead.base === undefined) return;
    if (end.restorableMs > 0) lead.isRebuilding = false;
    if (lead.loss === undefined) lead.watch.look(lead.base, end, this.#activity.isIdle);
  }

  /** Reads where the upload goes on. Undefined: it begins anew, with the log that a new base needs. */
  async #findEnd(lead: Lead, loss: Loss | undefined): Promise<ArchiveEnd | undefined> {
    const { place, bases, base } = lead;
    const [found] = await Promise.all([findArchiveEnd(place, this.#replica.committedLog), bases.load()]);
    lead.abort.signal.throwIfAborted();
    const end = loss === 'log' ? undefined : found;
    const isLost = base !== undefined && (end === undefined || (!bases.has(base) && bases.covering(end) === undefined));
    if (isLost && lead.isRebuilding !== true) {
      lead.isRebuilding = true;
      this.#gaps++;
      this.#parts.log.error(
        { partition: place.partitionId },
        `the archive has a gap, because ${this.#lossText}. It is continued from a new base: find out what has deleted them, and see \`millrace backup list\` for the times that can be restored`,
      );
    }
    if (!isLost && bases.newestMs > 0) return end;
    // The mark may claim a restore point whose base is gone, so forget that point.
    this.#restorableMs = 0;
    return end && { ...end, restorableMs: 0 };
  }

  async #openUpload(lead: Lead, loss: Loss | undefined): Promise<LogUpload> {
    const { platform, store, clusterId, firstPartitionCount, log } = this.#parts;
    const { place, bases } = lead;
    await claimArchive(store, { identity: place.timeline, clusterId, firstPartitionCount });
    const end = await this.#findEnd(lead, loss);
    lead.writer.opened(end);
    this.#checkAtMs = platform.clock.monotonicMs() + CHECK_MS;
    this.#position = end?.position ?? 0;
    closeUpload(lead);
    lead.upload = new LogUpload(this.#parts, this.#replica, lead, end, {
      beginsAtOrigin: async (timeMs) => {
        // Offer the empty state as a base only if this process began the log. An older log may be from a release that did not record
        // dependencies between partitions, so it cannot be restored consistently.
        const openedMs = platform.clock.nowMs() - (platform.clock.monotonicMs() - this.#openedAtMs);
        if (timeMs >= openedMs - OPENING_MS_MAX) await bases.beginAtOrigin(timeMs);
      },
      hasBase: (reached) => bases.covering(reached) !== undefined,
      needsLater: (reached) =>
        !this.#activity.isIdle ||
        reached.untilMs < Math.max(this.#wantedMs, bases.newestMs) ||
        (reached.restorableMs < reached.untilMs && bases.covering(reached) !== undefined),
      gap: (firstPosition, lastPosition) => {
        this.#gaps++;
        log.error(
          { partition: place.partitionId, firstPosition, lastPosition },
          'the archive has a gap, because the log was deleted before it was archived. The time until the next base cannot be restored: check the store, or raise --archive-backlog',
        );
      },
    });
    return lead.upload;
  }

  #reached({ position, restorableMs = 0 }: { readonly position: number; readonly restorableMs?: number }): void {
    this.#position = position;
    if (restorableMs > 0) this.#restorableMs = restorableMs;
  }

  #beginLead(place: PartitionPlace, term: number): Lead {
    const abort = new AbortController();
    const writer = new SoleWriter(this.#parts, this.#replica, place);
    this.#dueAtMs = 0;
    const bases = new BaseSchedule({ parts: this.#parts, replica: this.#replica, place, signal: abort.signal }, this.#inTurn);
    const watch = new StoreWatch(place, this.#parts.platform.clock, (loss) => noteLoss(lead, loss));
    const lead: Lead = { term, place, writer, bases, abort, watch, marks: new MarkWriter(this.#parts, place), upload: undefined };
    return lead;
  }

  #endLead(): void {
    if (this.#lead === undefined) return;
    this.#lead.abort.abort();
    closeUpload(this.#lead);
    [this.#lead, this.#problem] = [undefined, ''];
  }
}

function noteLoss(lead: Lead, loss: Loss): void {
  if (lead.loss !== 'log') lead.loss = loss;
}

function closeUpload(lead: Lead): void {
  lead.upload?.close();
  lead.upload = undefined;
}
