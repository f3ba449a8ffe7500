/**
 * The replica of a partition on this broker. It connects Raft, the log, the store and the engine's state, and moves between the roles of
 * follower and leader. A follower applies the committed log to its state. A leader runs a {@link PartitionLoop} on that same state.
 *
 * Work that changes the state outside of the loop is queued with `inTurn`, so that one task ends before the next begins. The "pin" matters
 * only in a rolling upgrade: it names the build of the broker that must process the commands which a former leader has left without events.
 */

import { offeredJobs } from '../../../core/engine/jobs/limits/job-selection.ts';
import { limitUse } from '../../../core/engine/jobs/limits/limit-use.ts';
import { failedRunBytesMax } from '../../../core/engine/runs/failed-runs.ts';
import type { State } from '../../../core/engine/state/state.ts';
import type { DiskState } from '../../../core/membership/properties.ts';
import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { ConfigChange } from '../../../core/raft/configuration.ts';
import type { Entry, Packet, SnapshotState } from '../../../core/raft/types.ts';
import { until } from '../../platform/timers.ts';
import type { Log } from '../log/log.ts';
import type { Snapshot } from '../store/snapshot.ts';
import { activityOf } from './activity.ts';
import { JobDispatch } from './jobs/job-dispatch.ts';
import { KeyTimes } from './jobs/key-times.ts';
import { nextJobs } from './jobs/next-jobs.ts';
import { changeMembers } from './leader/change-members.ts';
import { createLeader, type Leader } from './leader/leader.ts';
import { LeaderTime } from './leader/leader-time.ts';
import { CLOSING_REASON } from './leader/loop-phase.ts';
import type { PartitionLoop } from './leader/partition-loop.ts';
import { Requests } from './leader/requests.ts';
import type { LogRetentions } from './log-retentions.ts';
import type { OpenPartitionOptions, OpenPartitionProblem } from './open-options.ts';
import type { Answer, Partition, PartitionStatus } from './partition.ts';
import { Pin } from './pin.ts';
import { Consensus } from './raft/consensus.ts';
import { type ExportSource, LogExportSource } from './records/export-source.ts';
import { type CommittedLog, LogRecordReader } from './records/record-reader.ts';
import type { ReplicaHealth } from './replica-health.ts';
import { type ReplicaEvent, type ReplicaState, standingOf, transition } from './replica-state.ts';
import { replicaStatus, withRemedy } from './replica-status.ts';
import { SnapshotReceiver } from './snapshot/snapshot-receiver.ts';
import { SnapshotSender } from './snapshot/snapshot-transfer.ts';
import { addStandardRetentions } from './standard-retentions.ts';
import type { ReplicaParts } from './state/log-and-state.ts';
import { referencedObjects } from './state/referenced-objects.ts';
import { ReplicaContents } from './state/replica-contents.ts';
import type { RowStore } from './state/row-store.ts';
import { stateDigest } from './state/state-digest.ts';

/** Longest wait for another replica to take over, in milliseconds. */
const HAND_OVER_MS_MAX = 1_500;

export class Replica implements Partition, CommittedLog {
  readonly id: number;
  readonly number: number;
  /** The records and the state for exporters on this broker. */
  readonly exportSource: ExportSource;
  readonly retentions: LogRetentions;
  readonly dispatch: JobDispatch;
  readonly consensus: Consensus;
  readonly sender: SnapshotSender;
  readonly #options: OpenPartitionOptions;
  readonly #parts: ReplicaParts;
  readonly #contents: ReplicaContents;
  readonly #receiver: SnapshotReceiver;
  readonly #health: ReplicaHealth;
  readonly #time: LeaderTime;
  readonly #pin: Pin | undefined;
  readonly #requests = new Requests();
  readonly #keyTimes: KeyTimes;
  #state: ReplicaState<Leader> = { kind: 'opening' };
  /** Ends the wait of {@link start}. */
  #opened: () => void = () => undefined;

  constructor(options: OpenPartitionOptions, parts: ReplicaParts) {
    const { timers, clock } = options.platform;
    this.id = options.id;
    this.number = options.number;
    this.#options = options;
    this.#parts = parts;
    this.#keyTimes = new KeyTimes(clock);
    this.#pin = parts.group.builds && new Pin(options, parts.group.builds);
    const wake = (): void => (this.#loop === undefined ? this.#apply([]) : this.#loop.wake());
    this.#contents = new ReplicaContents({
      options,
      replica: parts,
      snapshots: { logDeleted: () => this.consensus.logDeleted(), wake },
      failed: (reason) => this.#fail(reason),
    });
    this.retentions = this.#contents.retentions;
    this.#health = this.#contents.health;
    this.sender = new SnapshotSender({ timers, store: () => this.#contents.store, ended: (to) => this.consensus.snapshotEnded(to) });
    this.dispatch = new JobDispatch({
      countWaiting: (tenantId, type) => (this.#loop === undefined ? 0 : offeredJobs(this.state, tenantId, type)),
      contested: (tenantIds, type) => {
        const { lanes } = this.state.jobs;
        return lanes.isUsed ? tenantIds.flatMap((tenantId) => lanes.contested(tenantId, type)) : undefined;
      },
      submit: (command) => this.submit(command, { exempt: true }),
      delivered: (type, jobs) => options.jobWaits?.add(type, jobs, this.#keyTimes),
      level: () => this.state.partition.level,
      timers,
      holders: options.leaseHolders,
      partitionId: options.id,
    });
    this.consensus = this.#createConsensus();
    this.#receiver = new SnapshotReceiver({ options, replica: parts, consensus: this.consensus });
    addStandardRetentions(this.retentions, options, {
      disk: this.#health.disk,
      segmentBytes: this.log.segmentFrameBytes,
      exportedPosition: () => this.#exportedPosition(),
      transferredPosition: () => this.sender.keptPosition,
      hasFollowers: () => !this.consensus.isAlone,
    });
    this.exportSource = new LogExportSource(this, {
      lastPosition: () => this.#lastPosition,
      lastRestore: () => this.state.timeline.lastRestore,
      snapshot: () =>
        this.#contents.betweenEntries(() => this.#contents.machine.snapshot({ position: this.#lastPosition, timestampMs: clock.nowMs() })),
    });
    this.#time = new LeaderTime(options, { clockMoved: () => this.#state.leader?.loop.wake(), compared: () => this.#timeCompared() });
  }

  /** Begins to take part in the group. A replica without others is open when it leads, or has failed. */
  async start(): Promise<void> {
    const opened = new Promise<void>((resolve) => {
      this.#opened = resolve;
    });
    if (!this.consensus.isAlone) this.#move({ kind: 'follow' });
    this.consensus.start();
    await opened;
  }

  submit: Partition['submit'] = (command, options) => this.#loop?.submit(command, options) ?? Promise.resolve(this.#unavailable());

  openJobDemand: Partition['openJobDemand'] = (subscription) => this.dispatch.open(subscription);

  nextJobs: NonNullable<Partition['nextJobs']> = async (tenantId, type) =>
    this.#loop && nextJobs(this.state, this.#keyTimes, { tenantId, type, taken: this.dispatch.reserved(type) });

  onJobsCanceled: NonNullable<Partition['onJobsCanceled']> = (listener) => this.dispatch.canceled.listen(listener);

  readRecords: Partition['readRecords'] = (position) => new LogRecordReader(this, position);

  refreshStatus: Partition['refreshStatus'] = () => Promise.resolve();

  onCommit: CommittedLog['onCommit'] = (listener, acceptsDelay) => {
    if (!acceptsDelay) this.#loop?.wake(); // Events may wait for the next command.
    return this.consensus.onCommit(listener, acceptsDelay);
  };

  stateHash: Partition['stateHash'] = () =>
    this.#contents.betweenEntries(async () => ({
      position: this.#loop?.recordedPosition ?? this.#processedPosition,
      hash: await stateDigest(this.state, this.#contents.machine.pages.pagedOutDigest()),
    }));

  referencedObjects: NonNullable<Partition['referencedObjects']> = (after) =>
    this.#contents.betweenEntries(async () =>
      this.#loop === undefined ? { problem: 'its leader is changing' } : referencedObjects(this.state, this.#contents.machine.pages, after),
    );

  get isFull(): boolean {
    return this.#loop?.isFull ?? false;
  }

  /** The log as it is now: a snapshot of another replica may take its place. */
  get log(): Log {
    return this.#contents.log;
  }

  /** Everything up to here is committed, and durable on this broker. */
  get committedPosition(): number {
    return this.consensus.committedPosition;
  }

  /** The engine's state, as far as this replica has applied the log. */
  get state(): State {
    return this.#contents.machine.engine.state;
  }

  /** The rows that {@link state} has only in the store. */
  get pagedRows(): RowStore {
    return this.#contents.machine.pages.rows;
  }

  get diskState(): DiskState {
    return this.#health.diskState;
  }

  /** Copies the rows of the store, for the archive. They are the committed state of some seconds ago. */
  storedState(): Promise<Snapshot<Uint8Array>> {
    return this.#contents.betweenEntries(() => this.#contents.store.copy());
  }

  status(): PartitionStatus {
    return replicaStatus(this, {
      contents: this.#contents,
      state: this.#state,
      pin: this.#pin,
      exportedPosition: this.#exportedPosition(),
    });
  }

  readonly limitUse: NonNullable<Partition['limitUse']> = () => (this.#loop === undefined ? [] : limitUse(this.state));
  readonly failedRunUse: NonNullable<Partition['failedRunUse']> = () =>
    this.#loop && this.state.failedRuns.totals.bytes / failedRunBytesMax(this.#contents.machine.engine.config);
  readonly scheduleUse: NonNullable<Partition['scheduleUse']> = () =>
    this.#loop && { ...this.state.schedules.index.sums, dueAtMs: this.state.schedules.due.next() };
  readonly activity: NonNullable<Partition['activity']> = () => activityOf(this.#contents.machine.engine);

  /** Appends a command of another partition. Without the lead it is lost, and its sender repeats it. */
  receive(command: AnyCommand): void {
    this.#loop?.submitInternal(command);
  }

  /** Sends the requests of this partition to others again. Without the lead there is nothing to do. */
  repeatRequests(): void {
    this.#loop?.repeatRequests();
    this.#state.leader?.effects.forwarded.repeat();
  }

  /** Ids of the clusters that are late with the message subscriptions of this partition. Only the leader knows them. */
  laggingClusters(): readonly number[] {
    return this.#loop?.laggingClusters() ?? [];
  }

  /** Handles a packet of another replica. A snapshot is fetched before Raft hears of it. */
  receivePacket(packet: Packet): void {
    if (packet.kind === 'snapshot' && packet.snapshot !== null) this.#receiver.offered({ ...packet, snapshot: packet.snapshot });
    else this.consensus.receive(packet);
  }

  /**
   * Hands leadership to the replica that is most up to date, so that a planned stop costs no election.
   * Callers get the answers to their commands before. Resolves when another replica leads, or when none
   * has taken over in time; then this one goes on. `to`: the replica that shall lead if it can.
   */
  async handOver(to?: number): Promise<void> {
    const loop = this.#loop;
    const { successors } = this.consensus.handOver;
    const target = successors.find(({ id }) => id === to) ?? successors[0];
    if (loop === undefined || target === undefined) return;
    if (this.#state.kind === 'leading') this.#move({ kind: 'handOver' });
    await loop.close();
    // Requests of other partitions are lost now. They are repeated when a leader is known again, and it may be this one.
    this.#options.roleChanged?.();
    this.consensus.transferTo(target.id);
    await until(this.#options.platform.timers, () => this.#loop !== loop, HAND_OVER_MS_MAX);
    if (this.#loop === loop) this.#stepDown(loop);
  }

  /** Changes the members of the group. Only the leader can. Resolves when the change is in force, or with the reason why it may not be. */
  async changeConfiguration(change: ConfigChange): Promise<Problem | undefined> {
    const loop = this.#loop;
    if (loop === undefined) return { problem: this.#unavailable().reason };
    const { timers } = this.#options.platform;
    return await changeMembers({ consensus: this.consensus, loop, timers, isLeading: () => this.#loop === loop }, change);
  }

  /** Refuses new commands, answers committed ones, stores the state, and closes all files. */
  async close(): Promise<void> {
    this.#move({ kind: 'close' });
    this.#time.close();
    this.#health.disk.stop();
    const loop = this.#loop;
    await loop?.close();
    await this.#receiver.close();
    await this.#contents.stop();
    // On a full disk the log may lack events of processed commands. A stored state with these
    // events would hide them from record readers.
    const isWhole = loop === undefined || loop.isFullyCommitted;
    if (isWhole && this.#state.failure === undefined) await this.#contents.finish(this.#processedPosition);
    await this.consensus.close();
    await this.sender.close();
    await this.#contents.close();
    this.#move({ kind: 'closed' });
  }

  get #loop(): PartitionLoop | undefined {
    return this.#state.leader?.loop;
  }

  /** Position of the newest record whose effects are in the state. */
  get #lastPosition(): number {
    return this.#loop?.lastPosition ?? this.#contents.machine.appliedPosition;
  }

  get #processedPosition(): number {
    return this.#loop?.processedPosition ?? this.#contents.machine.processedPosition;
  }

  /** The only place where the state changes. A broken invariant fails this replica, not the broker. */
  #move(event: ReplicaEvent<Leader>): void {
    const { log, store } = this.#contents;
    try {
      this.#state = transition(this.#state, event, {
        isElected: this.consensus.isLeader,
        hasAppliedOwnTerm: this.consensus.mayProcess,
        committedPosition: this.committedPosition,
        processedPosition: this.#processedPosition,
        storedPosition: store.committedPosition,
        durablePosition: Math.max(store.durablePosition, this.#parts.file.record.origin.index),
        firstLogPosition: log.firstPosition,
      });
    } catch (fault) {
      this.#fail(`the partition stopped after a fault: ${fault instanceof Error ? fault.stack : String(fault)}`);
      if (event.kind === 'stepDown') this.#move(event);
    }
    this.consensus.handOver.setStanding(standingOf(this.#state));
    if (this.#state.kind !== 'opening') this.#opened();
  }

  #fail(cause: string): void {
    const { damage } = this.#contents;
    const reason = damage === undefined ? cause : withRemedy(damage, this.consensus);
    if (this.#state.failure === undefined) this.#health.failed(reason);
    this.#move({ kind: 'fail', reason });
    this.#options.roleChanged?.();
  }

  /** Entries that this broker has appended as the leader are in the state already. */
  #apply(entries: readonly Entry[]): void {
    if (this.#loop === undefined) {
      for (const slice of this.#contents.slicesOf(entries)) this.#applyInTurn(slice);
      return;
    }
    for (const entry of entries) if (entry.kind === 'change') this.consensus.applyChange(entry);
    this.consensus.applied(entries.at(-1)?.last ?? this.committedPosition);
  }

  #applyInTurn(entries: readonly Entry[]): void {
    const last = entries.at(-1)?.last ?? this.committedPosition;
    this.#contents.inTurn(async () => {
      // A call without entries only asks to store the state. If this replica has begun to lead since, that state may be uncommitted.
      if (entries.length === 0 && (this.#loop !== undefined || this.#state.kind === 'steppingDown')) return;
      await this.#contents.apply(entries, (entry) => {
        if (entry.kind === 'change') this.consensus.applyChange(entry);
      });
      // Also while only a part of one command's events has arrived: none of them is applied yet, and the rest may need the disk space that
      // storing frees.
      const mustPause = this.#stateCommitted(this.#contents.machine.processedPosition);
      this.consensus.applied(last);
      this.#leadIfDue();
      if (mustPause) await this.#contents.pause();
    });
  }

  /** The state is that of `position`, and everything in it is committed. Returns whether that took some milliseconds. */
  #stateCommitted(position: number): boolean {
    this.#keyTimes.issued(this.state.partition.lastKey);
    return this.consensus.areMembersStored && this.#contents.stateCommitted(position);
  }

  /** Leads once the state has everything that earlier leaders have committed, unless another replica must. Call it in turn. */
  #leadIfDue(): void {
    const { consensus } = this;
    if ((this.#state.kind !== 'opening' && this.#state.kind !== 'following') || !consensus.mayProcess) return;
    const { handOver } = consensus;
    const { pin } = this.state.partition.configuration;
    const { hasBacklog } = this.#contents.machine;
    const isNeeded = hasBacklog && this.#pin?.isLastHolder(pin, handOver.others) === true;
    if (handOver.mustYield && !isNeeded) return consensus.transferTo(handOver.successors[0]?.id ?? 0);
    if (!this.#time.isKnown(consensus.isAlone)) return;
    const successor = hasBacklog ? this.#pin?.successor(pin, handOver.others, consensus.term) : 'lead';
    if (typeof successor === 'object') consensus.transferTo(successor.id);
    else if (successor !== 'wait') this.#lead();
  }

  #lead(): void {
    const { log } = this.#options;
    const { processedPosition, unprocessed, lastTimestampMs } = this.#contents.machine.backlog();
    const leader = createLeader(
      {
        options: this.#options,
        parts: this.#parts,
        contents: this.#contents,
        consensus: this.consensus,
        dispatch: this.dispatch,
        requests: this.#requests,
        time: this.#time,
        owner: { eventsCommitted: (position) => this.#stateCommitted(position), fail: (reason) => this.#fail(reason) },
      },
      { processedPosition, lastTimestampMs },
    );
    const { loop, settings } = leader;
    this.#move({ kind: 'lead', leader });
    if (this.#loop !== loop) return;
    const { term } = this.consensus;
    log.info({ partition: this.id, term, processedPosition, unprocessed: unprocessed.length }, 'this broker leads the partition');
    loop.resume(unprocessed);
    this.#keepPin();
    settings.align();
    this.dispatch.resume();
    this.#options.roleChanged?.();
  }

  /**
   * Another broker leads. Events that were not committed must leave the state: the new leader processes
   * their commands again, and only its events count.
   */
  #stepDown(loop: PartitionLoop): void {
    this.#move({ kind: 'stepDown' });
    const appliedPosition = this.committedPosition;
    const stopped = loop.depose();
    this.#time.end();
    this.#options.log.info({ partition: this.id, term: this.consensus.term }, 'another broker leads the partition');
    this.#contents.inTurn(async () => {
      await stopped;
      if (loop.isStateCommitted) this.#contents.machine.resume(loop.processedPosition);
      else await this.#contents.reload();
      await this.#contents.replay(appliedPosition);
      this.#move({ kind: 'rolledBack' });
      this.#leadIfDue();
    });
  }

  #install(snapshot: SnapshotState): Promise<Log | OpenPartitionProblem> {
    return new Promise((resolve) =>
      this.#contents.inTurn(async () => {
        this.#move({ kind: 'install' });
        const log = await this.#contents.install(snapshot, () => this.sender.close());
        this.#move({ kind: 'installed' });
        resolve(log);
      }),
    );
  }

  /**
   * Called on each tick of Raft. A leader writes the pin that fits the builds of its replicas. A replica that was elected, but waits for
   * one with the pinned build, checks again whether it may lead.
   */
  #keepPin(): void {
    const state = this.#state;
    if (this.#pin === undefined) return;
    const { handOver } = this.consensus;
    const hasHeld = handOver.holdsPin;
    handOver.holdsPin = this.#pin.isContested(this.state.partition.configuration.pin, handOver.others);
    if (!this.consensus.isLeader) return;
    if (state.kind === 'following') this.#apply([]);
    if (state.kind !== 'leading') return;
    // Its clock is wrong, and it has led only because no other replica had the pinned build. That reason is gone.
    if (hasHeld && !handOver.holdsPin && handOver.mustYield) return void this.handOver();
    state.leader.settings.writePin(this.#pin.wanted(this.state.partition.configuration.pin, handOver.others));
  }

  /** The brokers have compared their clocks. That may decide who leads, and in which time zone. */
  #timeCompared(): void {
    const { kind, leader } = this.#state;
    if (!this.consensus.isLeader) return;
    if (leader === undefined) return this.#apply([]);
    if (kind === 'leading' && this.consensus.handOver.mustYield) return void this.handOver();
    // A group of one has no ticks, which would otherwise do this.
    this.#keepPin();
    leader.settings.align();
  }

  /** Position that no exporter needs any more. */
  #exportedPosition(): number {
    const { committedPosition } = this;
    return Math.min(committedPosition, this.#options.exportedPosition?.() ?? committedPosition);
  }

  #unavailable(): Extract<Answer, { kind: 'unavailable' }> {
    const { kind } = this.#state;
    const reason = kind === 'closing' || kind === 'closed' ? CLOSING_REASON : `this broker does not lead partition ${this.id}`;
    return { kind: 'unavailable', reason, written: 'no' };
  }

  #createConsensus(): Consensus {
    return new Consensus(this.#options.platform, this.#parts, {
      ticked: () => this.#keepPin(),
      roleChanged: () => {
        if (this.#loop !== undefined && !this.consensus.isLeader) this.#stepDown(this.#loop);
        this.#options.roleChanged?.();
      },
      apply: (entries) => this.#apply(entries),
      snapshotToSend: () => this.consensus.snapshotAt(this.#contents.store.committedPosition),
      snapshotOffered: (to, index) => this.sender.offered(to, index),
      install: (snapshot) => this.#install(snapshot),
      waitsForSpace: (isWaiting) => this.#health.replicationStopped(isWaiting),
      outdated: (reason) => this.#options.outdated?.(reason),
      failed: (reason) => this.#fail(reason),
    });
  }
}
