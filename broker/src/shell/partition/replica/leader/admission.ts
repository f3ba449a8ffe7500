/**
 * The entrance of a partition's leader. It checks each command of a caller, and either refuses it or puts it into the inbox, the queue for
 * the next batch of the log. A refused command is never written, so its caller can safely repeat it.
 *
 * The checks are, in order: the leader is running, the command's size, the feature level, memory and disk space, and the load. Reads bypass
 * the log, and go to a queue of their own.
 */

import { queueName } from '../../../../core/engine/state/jobs.ts';
import { isRead, isWatch } from '../../../../core/protocol/command-intents.ts';
import { withoutHints } from '../../../../core/protocol/hints.ts';
import type { AnyCommand, CommandOf } from '../../../../core/protocol/record.ts';
import { job, ROOM_PAUSE_MS } from '../../../../core/protocol/values/job.ts';
import { type AdmissionClass, admissionClassOf, dataBytes, diskShareOf, wouldBeBuffered } from '../budgets/admission-class.ts';
import type { MemoryBudget } from '../budgets/memory-budget.ts';
import { DISK_FULL_REASON } from '../disk-monitor.ts';
import type { Answer, SubmitOptions } from '../partition.ts';
import { ActivationQueue } from './activation-queue.ts';
import { estimateBytes, LATE_REASON, type WaitingCommand } from './inbox.ts';
import { count, type PartitionLoopParts } from './loop-parts.ts';
import type { LoopQueues, Pacer } from './pacer.ts';
import { READS_MAX } from './reads.ts';

/** Limit of the commands in one batch, in bytes. */
const COMMANDS_BYTES_MAX = 1024 * 1024;
/** Limit of one command, in bytes. Zeebe 8.6 has the same. */
const COMMAND_BYTES_MAX = 4 * 1024 * 1024;
/** Heap of a call that waits for its answer, such as the result of an instance, in bytes. */
const REQUEST_BYTES = 2 * 1024;

/** Time for followers to read the jobs that their leader has given out, in milliseconds. */
const FOLLOWERS_LAG_MS = 1_000;

/** The answer while a planned promotion of a standby cluster has stopped all writes here. */
const QUIESCENT: Answer = {
  kind: 'unavailable',
  reason:
    "the cluster hands over to its standby: repeat the call there. If the standby is gone, run 'millrace admin promote --cancel ARCHIVE'",
  written: 'no',
};

export class Admission {
  /** The feature level that the next batch will configure. A partition that has never processed a command has no level yet. */
  comingLevel = 0;
  readonly #parts: PartitionLoopParts;
  readonly #queues: LoopQueues;
  readonly #pacer: Pacer;
  readonly #activations: ActivationQueue | undefined;
  /** The smallest size of the instances in memory that an activation has seen since `sinceMs`. Their growth is measured from it. */
  #lowest = { bytes: 0, sinceMs: Number.NEGATIVE_INFINITY };

  constructor(parts: PartitionLoopParts, queues: LoopQueues, pacer: Pacer) {
    this.#parts = parts;
    this.#queues = queues;
    this.#pacer = pacer;
    this.#activations = parts.pages.memory && new ActivationQueue(parts.pages.memory.budget);
  }

  /** Whether the load makes the leader refuse every command that begins work. */
  get isFull(): boolean {
    return this.#queues.inbox.isFull || this.#parts.pages.refusal() !== undefined;
  }

  /** Whether schedules and timer start events must wait, because memory or disk space is too short for new work. */
  get holdsStarts(): boolean {
    const { disk, pages } = this.#parts;
    return disk.refusal() !== undefined || pages.memory?.budget.admits('start', pages.memory.unweighedBytes) === false;
  }

  /**
   * Resolves with the engine's answer, or with a refusal. Never rejects. Activations that read jobs from the disk run only a few at a time.
   */
  submit(command: AnyCommand, options: SubmitOptions): Promise<Answer> {
    if (this.#activations === undefined || !this.#readsJobs(command)) return this.#admit(command, options);
    return this.#activations.run(() => this.#admit(command, options));
  }

  #admit(command: AnyCommand, options: SubmitOptions): Promise<Answer> {
    const { engine, metrics } = this.#parts;
    const { phase } = this.#queues;
    if (!phase.isOpen) return Promise.resolve(phase.unavailable('no'));
    if (engine.state.timeline.isQuiescent && command.intent !== 'QUIESCE') return Promise.resolve(QUIESCENT);
    const bytes = estimateBytes(command);
    if (bytes > COMMAND_BYTES_MAX) {
      return Promise.resolve({ kind: 'tooLarge', reason: `the command is too large: it has ${bytes} bytes (limit ${COMMAND_BYTES_MAX})` });
    }
    const rejection = engine.refusalOf(command, this.comingLevel);
    if (rejection !== undefined) {
      const plain = withoutHints(command);
      const record = engine.refusalOf(plain, this.comingLevel);
      return record === undefined ? this.#admit(plain, options) : Promise.resolve({ kind: 'record', record, position: 0 });
    }
    if (isRead(command)) return this.#read(command, options);
    const allBytes = isPlain(command) ? bytes : Math.max(bytes, dataBytes(command.value));
    const ofRoom = this.#roomRefusal(command, allBytes, options);
    const reason = ofRoom ?? this.#loadRefusal(command, allBytes, options.exempt === true);
    if (reason !== undefined) {
      count(metrics, 'commandsRefused', 1);
      const isPastAllowance = ofRoom !== undefined && options.allowance === 'handler';
      return Promise.resolve({ kind: 'exhausted', reason, ...(isPastAllowance && { isPastAllowance }) });
    }
    return this.#enqueue(command, options, allBytes);
  }

  /** Takes the commands for the next batch out of the inbox. Those that have waited too long are refused. */
  take(nowMs: number): readonly WaitingCommand[] {
    const { inbox } = this.#queues;
    const late = inbox.takeLate(nowMs);
    if (late.length > 0) {
      count(this.#parts.metrics, 'commandsRefused', late.length);
      this.#refuse(late, { kind: 'exhausted', reason: LATE_REASON });
    }
    return inbox.take(COMMANDS_BYTES_MAX, nowMs);
  }

  refuseAll(answer: Answer): void {
    this.#refuse(this.#queues.inbox.takeAll(), answer);
    this.#queues.reads.refuseAll(answer);
  }

  #read(command: AnyCommand, { signal, requestId }: SubmitOptions): Promise<Answer> {
    const { reads } = this.#queues;
    if (this.#pacer.isPaused) return Promise.resolve({ kind: 'exhausted', reason: DISK_FULL_REASON });
    if (reads.isFull) return Promise.resolve({ kind: 'exhausted', reason: `${READS_MAX} reads wait for the partition; retry later` });
    return new Promise((resolve) => {
      reads.add(command, this.#parts.requests.add(resolve, signal, requestId));
      this.#pacer.wake();
    });
  }

  #enqueue(command: AnyCommand, { signal, requestId, exempt, keepsSealed }: SubmitOptions, bytes: number): Promise<Answer> {
    return new Promise((resolve) => {
      const id = this.#parts.requests.add(resolve, signal, requestId);
      if (isWatch(command) && this.#queues.committed.processUnwritten(command, id)) return;
      // A progress report gets the priority of a job's outcome. Its worker waits only briefly for it, and if the outcome overtook the
      // report, the engine would reject the report.
      const endsWork = exempt === true || command.valueType === 'JOB_PROGRESS';
      this.#queues.inbox.add({ command, requestId: id, bytes, endsWork, keepsSealed });
      this.#queues.committed.forecast.waiting(command);
      this.#pacer.wake();
    });
  }

  /** Returns why memory or disk space does not allow the command; undefined if they do. */
  #roomRefusal(command: AnyCommand, bytes: number, options: SubmitOptions): string | undefined {
    if (this.#pacer.isPaused) return DISK_FULL_REASON;
    const { disk, pages, engine } = this.#parts;
    const { inbox } = this.#queues;
    const isBufferFull = command.valueType === 'MESSAGE' && pages.memory?.budget.admitsBuffered(this.#withComing(bytes)) === false;
    if (isBufferFull && options.exempt !== true && wouldBeBuffered(command, engine.state)) return pages.memory?.budget.refused();
    // While there is room for new work, the class of a command does not matter.
    if (disk.refusal(bytes, inbox.bytes) === undefined && this.#memoryAdmits('start', bytes)) return undefined;
    const admissionClass = admissionClassOf(command, engine.state, options);
    const ofDisk = disk.allowanceRefusal(diskShareOf(command, admissionClass), bytes, inbox.bytes);
    if (ofDisk !== undefined || pages.memory === undefined || this.#memoryAdmits(admissionClass, bytes)) return ofDisk;
    const { budget } = pages.memory;
    // Running jobs cannot be paged out. If they all waited for memory, none would ever free any. So unless paging can still make room, the
    // job returns to its queue without using an attempt.
    if (holdsJobUp(command) && !budget.admits(admissionClass, bytes) && budget.excessRowBytes === 0) this.#giveBack(command);
    return budget.refused();
  }

  #giveBack({ key, value: { leaseToken } }: CommandOf<'JOURNAL'> | CommandOf<'RUN_OUTPUT'>): void {
    const value = job.codec.complete({ leaseToken, retryBackoff: ROOM_PAUSE_MS });
    if (leaseToken !== '') void this.#admit({ valueType: 'JOB', intent: 'YIELD', key, value }, { exempt: true });
  }

  #loadRefusal(command: AnyCommand, bytes: number, exempt: boolean): string | undefined {
    return (exempt ? this.#activationRefusal(command) : this.#parts.pages.refusal()) ?? this.#queues.inbox.refusal(bytes, exempt);
  }

  #memoryAdmits(admissionClass: AdmissionClass, bytes: number): boolean {
    return this.#parts.pages.memory?.budget.admits(admissionClass, this.#withComing(bytes)) ?? true;
  }

  /** Adds the bytes of accepted commands that the memory budget has not counted yet. */
  #withComing(bytes: number): number {
    const { pages, requests } = this.#parts;
    return bytes + (pages.memory?.unweighedBytes ?? 0) + this.#queues.inbox.bytes + REQUEST_BYTES * requests.size;
  }

  /** Refuses an activation that would load jobs into a full memory. The job dispatch repeats it after a pause. */
  #activationRefusal(command: AnyCommand): string | undefined {
    const budget = this.#parts.pages.memory?.budget;
    if (budget === undefined || !this.#readsJobs(command)) return undefined;
    if (budget.holdsJobsBack) return budget.refused();
    return this.#outrunsFollowers(budget) ? 'the replicas are still reading earlier jobs from the disk; retry later' : undefined;
  }

  /**
   * Whether this leader loads jobs faster than its followers can afford. A follower must load the same jobs, and its memory is shared with
   * other partitions, whose leaders cannot see that. So each partition may grow by only its share of the budget per second. The limit is on
   * growth and not on size, because instances that cannot be paged out must not block activations for good.
   */
  #outrunsFollowers(budget: MemoryBudget): boolean {
    if (this.#parts.hasFollowers?.() !== true) return false;
    const [{ bytes }, nowMs] = [this.#parts.engine.state.pages, this.#parts.monotonicMs()];
    if (bytes < this.#lowest.bytes || nowMs - this.#lowest.sinceMs >= FOLLOWERS_LAG_MS) this.#lowest = { bytes, sinceMs: nowMs };
    return bytes - this.#lowest.bytes > budget.bytes / budget.replicas;
  }

  /** Whether a command may activate jobs that are paged out. */
  #readsJobs(command: AnyCommand): boolean {
    if (command.valueType !== 'JOB_BATCH') return false;
    const { jobs, residency } = this.#parts.engine.state;
    if (!residency.isUsed) return false;
    const { tenantIds, type } = command.value;
    // A job type with a limit has one queue ("lane") for each limit key. They may be too many to check, so assume that one is paged out.
    return tenantIds.some((id) => jobs.queue.paged.count(queueName(id, type)) > 0 || jobs.lanes.turnsOf(id, type).length > 0);
  }

  #refuse(waiting: readonly WaitingCommand[], answer: Answer): void {
    for (const { requestId } of waiting) this.#parts.requests.settle(requestId, answer);
  }
}

/** Whether a running job cannot go on without this command. */
function holdsJobUp(command: AnyCommand): command is CommandOf<'JOURNAL'> | CommandOf<'RUN_OUTPUT'> {
  return command.valueType === 'JOURNAL' || (command.valueType === 'RUN_OUTPUT' && command.intent === 'EMIT');
}

/** Whether a command is on the hot path and can be large only through its variables. That spares measuring all its fields. */
function isPlain(command: AnyCommand): boolean {
  if (command.valueType === 'JOB') return command.intent === 'COMPLETE' && command.value.result === job.codec.initial.result;
  if (command.valueType === 'PROCESS_INSTANCE_CREATION') return command.value.journal.length + command.value.checkpoint.length === 0;
  return command.valueType === 'JOB_BATCH';
}
