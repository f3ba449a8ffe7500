/**
 * A partition of the cluster, wherever its leader is. The gateway uses it like a partition of its own
 * broker.
 */

import { withoutHints } from '../../../core/protocol/hints.ts';
import { partitionNumber } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Answer, Partition, SubmitOptions } from '../../partition/replica/partition.ts';
import { STATE_SEARCH_MS_MAX } from '../../partition/replica/state/referenced-objects.ts';
import type { CommandReceiver } from './command-receiver.ts';
import { CommandSender, type ProxyParts } from './command-sender.ts';
import { HeldJobs } from './held-jobs.ts';
import { JobDemands } from './job-demands.ts';
import { RemoteRecords } from './remote-records.ts';

/** Longest wait for a leader to tell which jobs wait, in milliseconds. */
const NEXT_JOBS_TIMEOUT_MS = 1_000;

const UNKNOWN_LEVEL: Answer = {
  kind: 'unavailable',
  reason: 'the cluster is starting or has no leader, and its feature level is not known yet: repeat the call',
  written: 'no',
};

export class PartitionProxy implements Partition {
  readonly id: number;
  readonly number: number;
  readonly demands: JobDemands;
  /** The activated jobs that this member's workers hold. They are reported to each new leader, which returns the others to the queue. */
  readonly held: HeldJobs;
  /** The replica of this member, if it has one. */
  #local: Partition | undefined;
  readonly #sender: CommandSender;
  readonly #records: RemoteRecords;
  readonly #parts: ProxyParts;

  constructor(id: number, clusterId: number, parts: ProxyParts) {
    this.id = id;
    this.number = partitionNumber(clusterId, id);
    this.#sender = new CommandSender(id, parts);
    this.held = new HeldJobs(parts.platform.clock);
    this.demands = new JobDemands(id, parts, this.held);
    this.#records = new RemoteRecords(id, parts);
    this.#parts = parts;
  }

  /**
   * Sets the replica of this member and what submits commands there, or nothing when it has none any more.
   * Call {@link leaderChanged} afterwards.
   */
  setLocal(local?: Partition, receiver?: CommandReceiver): void {
    this.#local = local;
    this.#sender.setLocal(receiver);
    this.demands.setLocal(local);
  }

  get isFull(): boolean {
    return this.#local?.isFull ?? false;
  }

  async submit(given: AnyCommand, options?: SubmitOptions): Promise<Answer> {
    const command = this.#parts.refusalOf?.(given) === undefined ? given : withoutHints(given);
    if (this.#parts.refusalOf?.(command) !== undefined) return this.#submitAboveLevel(given, options);
    if (command.valueType !== 'JOB' && command.valueType !== 'JOURNAL') return this.#sender.submit(command, options);
    const deadlineMs = this.held.deadlineOf(command.key);
    const answer = await this.#sender.submit(command, options);
    this.held.answered(command, answer, deadlineMs);
    return answer;
  }

  /**
   * Handles a command that needs a higher feature level than this member knows of. A member that has just started, or is cut off, may be
   * out of date, so it asks the leader for the level before it rejects the command.
   */
  async #submitAboveLevel(command: AnyCommand, options: SubmitOptions | undefined): Promise<Answer> {
    const { knowsLevel, leaders, learnLevel, refusalOf } = this.#parts;
    if (knowsLevel?.() === false || leaders.leaderOf(this.id) === undefined) return UNKNOWN_LEVEL;
    const status = await this.leaderStatus().catch(() => undefined);
    if (status === undefined) return UNKNOWN_LEVEL;
    learnLevel?.(status.level ?? 0);
    const refusal = refusalOf?.(withoutHints(command));
    return refusal === undefined ? this.submit(command, options) : { kind: 'record', record: refusal, position: 0 };
  }

  openJobDemand: Partition['openJobDemand'] = (subscription) => this.demands.open(subscription);

  nextJobs: NonNullable<Partition['nextJobs']> = async (tenantId, type) => {
    const { leaders, requests } = this.#parts;
    const leader = leaders.leaderOf(this.id);
    if (leader === undefined) return undefined;
    const answer = await requests?.ask(leader, 'nextJobs', { partitionId: this.id, tenantId, type }, NEXT_JOBS_TIMEOUT_MS);
    return isProblem(answer) ? undefined : answer?.runs;
  };

  referencedObjects: NonNullable<Partition['referencedObjects']> = async (after) => {
    if (this.#local?.status().role === 'leader' && this.#local.referencedObjects) return this.#local.referencedObjects(after);
    const { leaders, requests } = this.#parts;
    const leader = leaders.leaderOf(this.id);
    if (leader === undefined || requests === undefined) return { problem: 'it has no leader at present' };
    return requests.ask(leader, 'referencedObjects', { partitionId: this.id, after }, STATE_SEARCH_MS_MAX);
  };

  onJobsCanceled: NonNullable<Partition['onJobsCanceled']> = (listener) => this.demands.onCanceled(listener);

  /** Reads the replica of this member, which may be behind the leader by a moment. */
  readRecords: Partition['readRecords'] = (position) => this.#local?.readRecords(position) ?? this.#records.read(position);

  status: Partition['status'] = () => this.#local?.status() ?? this.#records.status;

  limitUse: NonNullable<Partition['limitUse']> = () => this.#local?.limitUse?.() ?? [];

  refreshStatus: Partition['refreshStatus'] = () => this.#local?.refreshStatus() ?? this.#records.refreshStatus();

  leaderStatus: NonNullable<Partition['leaderStatus']> = async () => {
    const own = this.#local?.status();
    if (own?.role === 'leader') return own;
    await this.#records.refreshStatus();
    return this.#records.status;
  };

  /** The state of the replica of this member, or of the leader when it has none. */
  stateHash: Partition['stateHash'] = () => this.#local?.stateHash() ?? this.#records.stateHash();

  /** Must be called when a new leader asks all members to register. */
  register(leader: string, committedPosition: number): void {
    this.#sender.learn(committedPosition);
    this.demands.registerAt(leader);
  }

  /** Must be called when the partition has another leader, or the same one in a new term. */
  leaderChanged(): void {
    this.#sender.leaderChanged();
    this.demands.leaderChanged();
  }

  close(): void {
    this.#sender.close();
    this.demands.close();
  }
}
