/** Decides whether the command of a caller gets into the inbox, and answers those that never reach the log. */

import { queueName } from '../../../../core/engine/state/jobs.ts';
import { withoutDispensable } from '../../../../core/protocol/dispensable.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { calledBytes, effectOf } from '../budgets/command-effect.ts';
import { DISK_FULL_REASON } from '../disk-monitor.ts';
import type { Answer, SubmitOptions } from '../partition.ts';
import { ActivationQueue } from './activation-queue.ts';
import { estimateBytes, LATE_REASON, type WaitingCommand } from './inbox.ts';
import { count, type PartitionLoopParts } from './loop-parts.ts';
import type { LoopQueues, Pacer } from './pacer.ts';

/** Limit of the commands in one batch, in bytes. */
const COMMANDS_BYTES_MAX = 1024 * 1024;
/** Limit of one command, in bytes. Zeebe 8.6 has the same. */
const COMMAND_BYTES_MAX = 4 * 1024 * 1024;
/** Heap of a call that waits for its answer, such as the result of an instance, in bytes. */
const REQUEST_BYTES = 2 * 1024;
/** Calls with smaller inputs go on however full the disk is, as steps do. In bytes. */
const LARGE_CALL_BYTES = 4 * 1024;

const QUIESCENT: Answer = {
  kind: 'unavailable',
  reason:
    "the cluster hands over to its standby: repeat the call there. If the standby is gone, run 'millrace admin promote --cancel ARCHIVE'",
  written: 'no',
};

export class Admission {
  /** The feature level of the settings that go in front of the next command. An unused partition has no level before that. */
  comingLevel = 0;
  readonly #parts: PartitionLoopParts;
  readonly #queues: LoopQueues;
  readonly #pacer: Pacer;
  readonly #activations: ActivationQueue | undefined;

  constructor(parts: PartitionLoopParts, queues: LoopQueues, pacer: Pacer) {
    this.#parts = parts;
    this.#queues = queues;
    this.#pacer = pacer;
    this.#activations = parts.pages.memory && new ActivationQueue(parts.pages.memory.budget);
  }

  /** See {@link Partition.isFull}. */
  get isFull(): boolean {
    return this.#queues.inbox.isFull || this.#parts.pages.refusal() !== undefined;
  }

  /** Whether memory or disk are too full for the instances that no caller asks for. */
  get holdsStarts(): boolean {
    const { disk, pages } = this.#parts;
    return disk.refusal(false) !== undefined || pages.memory?.budget.admits('begins', pages.memory.unweighedBytes) === false;
  }

  /** See {@link Partition.submit}. */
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
    const plain = rejection && withoutDispensable(command);
    if (plain !== undefined) return this.#admit(plain, options);
    if (rejection !== undefined) return Promise.resolve({ kind: 'record', record: rejection, position: 0 });
    const exempt = options.exempt === true;
    const reason = this.#exhaustion(command, bytes, exempt);
    if (reason !== undefined) {
      count(metrics, 'commandsRefused', 1);
      return Promise.resolve({ kind: 'exhausted', reason });
    }
    return this.#enqueue(command, options, bytes);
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
  }

  #enqueue(command: AnyCommand, { signal, requestId, exempt }: SubmitOptions, bytes: number): Promise<Answer> {
    return new Promise((resolve) => {
      const id = this.#parts.requests.add(resolve, signal, requestId);
      if (command.valueType === 'INSTANCE_WATCH' && this.#queues.committed.processUnwritten(command, id)) return;
      this.#queues.inbox.add({ command, requestId: id, bytes, endsWork: exempt === true });
      this.#queues.committed.forecast.waiting(command);
      this.#pacer.wake();
    });
  }

  #exhaustion(command: AnyCommand, bytes: number, exempt: boolean): string | undefined {
    if (this.#pacer.isPaused) return DISK_FULL_REASON;
    const ofMemory = exempt ? this.#activationRefusal(command) : this.#memoryRefusal(command, bytes);
    return this.#diskRefusal(command, bytes, exempt) ?? ofMemory ?? this.#queues.inbox.refusal(bytes, exempt);
  }

  #diskRefusal(command: AnyCommand, bytes: number, exempt: boolean): string | undefined {
    const { disk, engine } = this.#parts;
    const inputBytes = calledBytes(command);
    if (inputBytes >= LARGE_CALL_BYTES) return disk.callRefusal(inputBytes);
    const reason = disk.refusal(exempt, bytes, this.#queues.inbox.bytes);
    if (reason === undefined || exempt) return reason;
    const effect = effectOf(command, engine.state);
    return effect === 'begins' || effect === 'buffers' ? reason : disk.refusal(true);
  }

  #memoryRefusal(command: AnyCommand, bytes: number): string | undefined {
    const { pages, requests, engine } = this.#parts;
    if (pages.memory === undefined) return pages.refusal();
    const { budget, unweighedBytes } = pages.memory;
    const comingBytes = bytes + unweighedBytes + this.#queues.inbox.bytes + REQUEST_BYTES * requests.size;
    // Below the lowest limit, the kind of the command does not matter.
    const fits = budget.admits('buffers', comingBytes) || budget.admits(effectOf(command, engine.state), comingBytes);
    return fits ? pages.refusal() : budget.refused();
  }

  /** Workers could otherwise bring a whole backlog into memory. Their demand is tried again. */
  #activationRefusal(command: AnyCommand): string | undefined {
    const budget = this.#parts.pages.memory?.budget;
    return this.#readsJobs(command) && budget?.holdsJobsBack === true ? budget.refused() : undefined;
  }

  /** Whether a command may activate jobs that are paged out. */
  #readsJobs(command: AnyCommand): boolean {
    if (command.valueType !== 'JOB_BATCH') return false;
    const { jobs, residency } = this.#parts.engine.state;
    if (!residency.isUsed) return false;
    const { tenantIds, type } = command.value;
    // A type with a limit can have too many lanes to look at each.
    return tenantIds.some((id) => jobs.queue.paged.count(queueName(id, type)) > 0 || jobs.lanes.turnsOf(id, type).length > 0);
  }

  #refuse(waiting: readonly WaitingCommand[], answer: Answer): void {
    for (const { requestId } of waiting) this.#parts.requests.settle(requestId, answer);
  }
}
