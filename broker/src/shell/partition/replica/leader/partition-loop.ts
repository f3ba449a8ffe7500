/**
 * The loop of a partition. One turn appends the waiting commands as one batch and commits it, then
 * processes and answers them. Their events are appended with the next batch. Commands that arrive
 * during a commit wait for the next turn, so one sync serves all of them (group commit). `pacer.ts`
 * decides when each step happens.
 */
import type { MissingRows } from '../../../../core/engine/state/residency.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { atEndOfRound } from '../../../platform/event-loop.ts';
import { DISK_FULL_REASON } from '../disk-monitor.ts';
import type { Answer, SubmitOptions } from '../partition.ts';
import { Admission } from './admission.ts';
import { CommittedCommands } from './committed-commands.ts';
import { DueCommands } from './due-commands.ts';
import { Inbox } from './inbox.ts';
import { count, type PartitionLoopParts } from './loop-parts.ts';
import { LoopPhase } from './loop-phase.ts';
import { NextBatch } from './next-batch.ts';
import { Outbox } from './outbox.ts';
import { Pacer } from './pacer.ts';
import { Reads } from './reads.ts';
import type { ReplicationProblem } from './replication.ts';
import { needsScreening, screened } from './screening.ts';

/**
 * The loop of a partition on the broker that leads it, and its only writer. Each time in which the
 * broker leads has a loop of its own.
 *
 * - A command is processed only after it is committed, and an answer is sent only after that.
 * - The events of a step and its follow-up commands are in one batch, so a crash keeps all or none.
 * - {@link processedPosition} is the last command whose events are in the state.
 */
export class PartitionLoop {
  readonly inbox = new Inbox();
  readonly #parts: PartitionLoopParts;
  readonly #phase = new LoopPhase();
  readonly #due: DueCommands;
  readonly #next: NextBatch;
  readonly #committed: CommittedCommands;
  readonly #outbox: Outbox;
  readonly #reads: Reads;
  readonly #pacer: Pacer;
  readonly #admission: Admission;
  /** The last command whose events are all committed. */
  #settledPosition: number;
  /**
   * An earlier leader has left unprocessed commands. One of them may have blocked it for so long that it lost its role, so the followers
   * are warned of a silence before these are processed.
   */
  #hasInherited = false;

  constructor(parts: PartitionLoopParts, lastPosition: number, processedPosition: number) {
    this.#parts = parts;
    this.#settledPosition = processedPosition;
    this.#due = new DueCommands({ ...parts, holdsStarts: () => this.#admission.holdsStarts, load: (missing) => this.#load(missing) }, () =>
      this.wake(),
    );
    this.#next = new NextBatch(parts, this.#due, lastPosition);
    this.#outbox = new Outbox(parts);
    const stages = { phase: this.#phase, due: this.#due, next: this.#next, outbox: this.#outbox };
    this.#committed = new CommittedCommands(parts, stages, processedPosition);
    this.#reads = new Reads(parts, { committed: this.#committed, outbox: this.#outbox }, () => this.wake());
    const queues = { ...stages, inbox: this.inbox, committed: this.#committed, reads: this.#reads };
    this.#pacer = new Pacer(parts, queues, () => this.#run());
    this.#admission = new Admission(parts, queues, this.#pacer);
  }

  get processedPosition(): number {
    return this.#committed.processedPosition;
  }

  /** The last processed command that has left a record. The other replicas do not know of later ones. */
  get recordedPosition(): number {
    return this.#committed.recordedPosition;
  }

  /** Position of the newest record. The state has all events up to here. */
  get lastPosition(): number {
    return this.#next.records.lastPosition;
  }

  /** The build that the committed log allows to answer before events are committed; empty for none. */
  get committedPin(): string {
    return this.#outbox.committedPin;
  }

  /** Whether it takes commands. */
  get isOpen(): boolean {
    return this.#phase.isOpen;
  }

  /** Whether every command that begins work is refused now. */
  get isFull(): boolean {
    return this.#admission.isFull;
  }

  /** Everything up to here is done. Events after the last command need no processing. */
  donePosition(committedPosition: number): number {
    return this.#committed.isEmpty && !this.#next.hasUncommittedCommands ? committedPosition : this.processedPosition;
  }

  /** Whether the log has all events of the processed commands, so that a replay gives the same state. */
  get isFullyCommitted(): boolean {
    return !this.#next.hasEvents && !this.#next.hasInternalCommands && this.#phase.value !== 'failed';
  }

  /** Whether the state has no effect of a command whose events may get lost with this leader. */
  get isStateCommitted(): boolean {
    return this.#phase.value !== 'failed' && this.#settledPosition === this.processedPosition;
  }

  /** Processes committed commands that an earlier leader left without events. */
  resume(commands: readonly AnyRecord[]): void {
    this.#committed.inherit(commands);
    this.#hasInherited = commands.length > 0;
    this.wake();
  }

  /** Sets the command with the partition's settings, which is written in front of the next other command. */
  configure(command: AnyCommand | undefined): void {
    this.#next.configuration = command;
    if (command?.valueType === 'PARTITION') this.#admission.comingLevel = command.value.level;
  }

  /** Ids of the other clusters that are late in confirming message subscriptions of this partition. */
  laggingClusters(): readonly number[] {
    return this.#outbox.laggingClusters();
  }

  /** Sends the unanswered requests to other partitions again. */
  repeatRequests(): void {
    this.#due.repeatRequests();
  }

  /**
   * Calls `append` between two batches, or when the loop has stopped. It returns whether it has appended an entry of
   * one position to the log.
   */
  appendBetween(append: () => boolean): void {
    this.#next.addBetween(append);
    if (this.#phase.hasStopped) this.#endRequests();
    else this.wake();
  }

  /** Resolves with the answer once the command is committed and processed, or with a refusal. Never rejects. */
  submit(command: AnyCommand, options: SubmitOptions = {}): Promise<Answer> {
    return this.#admission.submit(command, options);
  }

  /**
   * Appends a command that nobody waits for. The limits of the inbox do not apply. One above the feature level is
   * dropped: its partition is ahead of this one, and repeats it.
   */
  submitInternal(command: AnyCommand): void {
    if (!this.#takesWork || this.#parts.engine.refusalOf(command, this.#admission.comingLevel) !== undefined) return;
    this.#next.addInternal(command);
    this.#committed.forecast.waiting(command);
    this.wake();
  }

  /** Starts the loop, or makes sure that it takes another turn. */
  wake(): void {
    this.#pacer.wake();
  }

  /** Refuses new commands and answers the committed ones. Resolves when the loop has stopped. */
  async close(): Promise<void> {
    if (this.isOpen) this.#phase.value = 'draining';
    this.#stopIntake();
    if (this.#pacer.hasWork) this.wake();
    await this.#pacer.idle();
    if (this.#phase.value === 'draining') this.#phase.value = 'drained';
    this.#endRequests();
  }

  /**
   * Another broker leads the partition. Commands in the inbox were not written; of all others nobody
   * knows. Resolves when the loop has stopped.
   */
  depose(): Promise<void> {
    if (!this.#phase.hasStopped) this.#phase.value = 'deposed';
    this.#stopIntake();
    this.#endRequests();
    return this.#pacer.idle();
  }

  async #run(): Promise<void> {
    const { pieces } = this.#parts;
    const pacer = this.#pacer;
    try {
      pieces.begin();
      this.#collectDue();
      if (pacer.yieldsBeforeAppend) await pieces.next();
      do {
        this.#reads.beginTurn();
        if (pacer.collectsBeforeAppend) await new Promise<void>(atEndOfRound);
        if (this.#phase.hasStopped || (pacer.mustAppend && !(await this.#appendAndCommit()))) return;
        // A commit may finish without yielding to the event loop, so the time slice that began before it may be used up.
        if (pieces.isOver) await pieces.next();
        if (this.#phase.hasStopped) return;
        pacer.caughtUp();
        if (this.#settle()) await pieces.next();
        if (pacer.mayProcess) await this.#process();
        if (this.#reads.areDue) await this.#read();
        if (pacer.yieldsAfterAnswers) await pieces.next();
        this.#next.records.encode();
        this.#collectDue();
      } while (pacer.hasWork);
      pacer.resting();
    } catch (fault) {
      this.#fail(`the partition stopped after a fault: ${fault instanceof Error ? fault.stack : String(fault)}`);
    }
  }

  /** Appends what waits as one batch, and commits it. False: the loop must stop or pause. */
  async #appendAndCommit(): Promise<boolean> {
    const { clock, replication } = this.#parts;
    this.#pacer.appending();
    // This queues the activations of expected jobs, so it must precede the taking of the batch.
    this.#committed.forecast.endBatch();
    let nowMs = clock.nowMs();
    let waiting = this.#committed.isEmpty ? this.#admission.take(nowMs) : [];
    if (waiting.some(needsScreening)) {
      const passed = await screened(waiting, this.#parts, this.#phase);
      if (isProblem(passed)) this.#fail(passed.problem);
      if (isProblem(passed) || this.#phase.hasStopped) return false;
      [waiting, nowMs] = [passed, clock.nowMs()];
    }
    const refused = this.#next.append(waiting, nowMs);
    if (refused?.kind === 'disk-full') {
      this.#admission.refuseAll({ kind: 'exhausted', reason: DISK_FULL_REASON });
      this.#pacer.pause();
      return false;
    }
    const problem = refused ?? (await replication.commit());
    if (this.#phase.value === 'deposed') return false;
    this.#pacer.committed();
    if (problem === undefined) this.#committed.add(this.#next.takeCommitted());
    else this.#stop(problem);
    return problem === undefined;
  }

  /** Tells those who wait for it that all events are committed, if they are. Returns whether other work needs a turn. */
  #settle(): boolean {
    if (this.#next.hasEvents) return false;
    this.#settledPosition = this.processedPosition;
    this.#outbox.eventsCommitted();
    return this.#parts.owner.eventsCommitted(this.processedPosition);
  }

  async #process(): Promise<void> {
    if (this.#hasInherited || this.#committed.hasLargeModel) {
      this.#hasInherited = false;
      this.#parts.replication.announceSilence();
      await this.#parts.pieces.next();
    }
    const processed = await this.#committed.process();
    if (isProblem(processed)) this.#fail(processed.problem);
    else count(this.#parts.metrics, 'commands', processed);
  }

  async #read(): Promise<void> {
    const problem = await this.#reads.answer();
    if (problem !== undefined) this.#fail(problem.problem);
  }

  async #load(missing: MissingRows): Promise<void> {
    const problem = await this.#parts.pages.load(missing);
    if (problem !== undefined && this.isOpen) this.#fail(problem.problem);
  }

  get #takesWork(): boolean {
    return this.isOpen && !this.#parts.engine.state.timeline.isQuiescent;
  }

  #collectDue(): void {
    if (this.#takesWork && this.#committed.isEmpty) this.#next.addDue();
  }

  #stop({ kind, problem }: ReplicationProblem): void {
    if (kind === 'deposed') void this.depose();
    else this.#fail(problem);
  }

  #stopIntake(): void {
    this.#due.stop();
    this.#admission.refuseAll(this.#phase.unavailable('no'));
  }

  /** The loop has stopped. Everybody who waits gets an answer, also those who wanted to append something. */
  #endRequests(): void {
    this.#outbox.close();
    this.#parts.requests.settleAll(this.#phase.unavailable('unknown'));
    this.#next.abandon();
  }

  #fail(reason: string): void {
    if (this.#phase.value === 'failed') return;
    this.#phase.value = 'failed';
    this.#stopIntake();
    this.#endRequests();
    this.#parts.owner.fail(reason);
  }
}
