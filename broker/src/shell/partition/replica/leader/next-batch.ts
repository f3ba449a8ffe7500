/**
 * Collects the next batch that a partition's leader writes to its log, and appends it. A "step" is the processing of one command, which
 * yields events and follow-up commands. A "turn" of the leader's loop appends one batch, commits it, and processes its commands.
 */
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { DISK_FULL_REASON } from '../disk-monitor.ts';
import type { Answer } from '../partition.ts';
import { noteOfCauses } from './causes.ts';
import { CommandRecords } from './command-records.ts';
import type { DueCommands } from './due-commands.ts';
import type { WaitingCommand } from './inbox.ts';
import { count, type PartitionLoopParts } from './loop-parts.ts';
import { DEPOSED_REASON } from './loop-phase.ts';
import { RecordBatch } from './record-batch.ts';
import type { ReplicationProblem } from './replication.ts';

/** Limit of one frame, the unit in which the log stores records, in bytes. A larger batch is split. */
const FRAME_BYTES_MAX = 16 * 1024 * 1024;

const DEPOSED: Answer = { kind: 'unavailable', reason: DEPOSED_REASON, written: 'no' };
const DISK_FULL: Answer = { kind: 'exhausted', reason: DISK_FULL_REASON };

/** A command that nobody waits for: a follow-up of a step, a due date, or a command of another partition. */
interface InternalCommand {
  readonly command: AnyCommand;
  readonly isDue: boolean;
  /** For a follow-up command: the position of the command that caused it. A restore keeps both or neither. */
  readonly sourcePosition?: number;
}

/** A batch has the events of the previous turn, then internal commands, then the commands of callers. */
export class NextBatch {
  /** Mostly events of commands that are committed already. */
  readonly records: RecordBatch;
  /**
   * A command that configures the partition. It is written only in front of the next other command, so an idle partition writes nothing.
   */
  configuration: AnyCommand | undefined;
  readonly #parts: PartitionLoopParts;
  readonly #due: DueCommands;
  readonly #commandRecords: CommandRecords;
  /** Limited by what one step may create, and by the number of due commands that are collected at once. */
  readonly #internal: InternalCommand[] = [];
  readonly #betweenBatches: (() => boolean)[] = [];
  /** Commands that have their positions and are not committed yet. */
  #appended: AnyRecord[] = [];

  constructor(parts: PartitionLoopParts, due: DueCommands, lastPosition: number) {
    this.records = new RecordBatch(lastPosition, Math.min(FRAME_BYTES_MAX, parts.replication.batchBytes));
    this.#parts = parts;
    this.#due = due;
    this.#commandRecords = new CommandRecords(parts.random);
  }

  get hasEvents(): boolean {
    return this.records.records > 0;
  }

  get hasInternalCommands(): boolean {
    return this.#internal.length > 0;
  }

  get hasEntriesBetween(): boolean {
    return this.#betweenBatches.length > 0;
  }

  get hasUncommittedCommands(): boolean {
    return this.#appended.length > 0;
  }

  /** Adds a command that nobody waits for. `sourcePosition`: that of the command that caused it, if any. */
  addInternal(command: AnyCommand, sourcePosition = -1): void {
    this.#internal.push({ command, isDue: false, sourcePosition });
  }

  addDue(): void {
    for (const command of this.#due.collect()) this.#internal.push({ command, isDue: true, sourcePosition: -1 });
  }

  /**
   * Calls `append` after the next batch, for an entry of Raft's own, such as a change of members. It returns whether it took a position.
   */
  addBetween(append: () => boolean): void {
    this.#betweenBatches.push(append);
  }

  /** Calls the functions of {@link addBetween} when the loop has stopped, so that their callers do not wait for good. */
  abandon(): void {
    for (const append of this.#betweenBatches.splice(0)) append();
  }

  /**
   * Appends the batch with the waiting commands after it. On a full disk their callers may repeat
   * them, and the rest stays in the batch.
   */
  append(waiting: readonly WaitingCommand[], nowMs: number): ReplicationProblem | undefined {
    this.#commandRecords.beginBatch(nowMs);
    if (this.configuration !== undefined && this.#internal.length + waiting.length > 0) {
      this.#appended.push(this.#add(this.configuration, 0));
      this.configuration = undefined;
    }
    const note = noteOfCauses(this.#internal);
    if (note !== undefined) this.#appended.push(this.#add(note, 0));
    // The events of a step and its follow-up commands must be in one batch. A crash must not keep half of a step.
    for (const { command, isDue, sourcePosition } of this.#internal.splice(0)) {
      const record = this.#add(command, 0, sourcePosition);
      this.#appended.push(record);
      if (isDue) this.#due.appended(record);
    }
    const refused = this.#appendFrames(waiting);
    if (refused === undefined) for (const append of this.#betweenBatches.splice(0)) if (append()) this.records.skip();
    return refused;
  }

  /** All that was appended is committed. Returns its commands. */
  takeCommitted(): readonly AnyRecord[] {
    const commands = this.#appended;
    this.#appended = [];
    return commands;
  }

  #add(command: AnyCommand, requestId: number, sourcePosition?: number): AnyRecord {
    const record = this.#commandRecords.of(command, requestId, sourcePosition);
    this.records.add(record);
    return record;
  }

  #appendFrames(waiting: readonly WaitingCommand[]): ReplicationProblem | undefined {
    const { replication, requests, metrics } = this.#parts;
    const batch = this.records;
    const mark = batch.mark();
    const commands = waiting.map(({ command, requestId }) => this.#add(command, requestId));
    const records = batch.records;
    let written = 0;
    for (const frame of batch.frames()) {
      const refused = replication.append(frame);
      if (refused === undefined) {
        written += frame.count;
        continue;
      }
      // The frames of a batch belong together. After the first one, the others must follow when there is space again.
      if (written > 0) {
        batch.drop(written);
        this.#appended.push(...commands);
      } else {
        batch.cutTo(mark);
        for (const { requestId } of waiting) requests.settle(requestId, refused.kind === 'disk-full' ? DISK_FULL : DEPOSED);
      }
      return refused;
    }
    batch.clear();
    this.#appended.push(...commands);
    count(metrics, 'batches', 1);
    count(metrics, 'records', records);
    return undefined;
  }
}
