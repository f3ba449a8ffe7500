/** Asks the leader of a partition about its group, and changes the group for an operator. Any member can do that. */
import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import { nodeIdOf } from '../../partition/replica/raft/replica-id.ts';
import type { Platform } from '../../platform/platform.ts';
import { sleep } from '../../platform/timers.ts';
import type { PeerRequests } from '../peers/peer-requests.ts';
import type { ResponseOf } from '../peers/requests.ts';
import type { PartitionGroup } from '../plan/partition-plan.ts';
import type { Leaders } from '../routing/leaders.ts';
import type { KnownBrokers } from '../view/known-brokers.ts';
import type { GroupRequestName, Step } from './group-changes.ts';

/** Time between two steps while a replica joins or leaves, in milliseconds. */
export const STEP_MS = 300;
/** Longest wait for a replica to be added or removed, in milliseconds. */
const CHANGE_MS_MAX = 60_000;
/** Limit of the wait for an answer, in milliseconds. A change of the members takes its time. */
const ANSWER_MS_MAX = 30_000;
/** The shorter limit for requests that do not change the members. */
const QUICK_ANSWER_MS_MAX = 5_000;

/** Why a change is not in force. */
interface ChangeProblem extends Problem {
  /** Whether the change goes on, and only takes longer. */
  readonly isGoingOn: boolean;
}

export interface GroupClientOptions {
  readonly requests: PeerRequests;
  readonly leaders: Leaders;
  readonly brokers: Pick<KnownBrokers, 'isKnown'>;
  readonly platform: Pick<Platform, 'clock' | 'timers'>;
  /** Ends all waits. */
  readonly closing: AbortSignal;
}

export class GroupClient {
  readonly #options: GroupClientOptions;

  constructor(options: GroupClientOptions) {
    this.#options = options;
  }

  /** Makes brokers poll their groups now. A broker that misses the request polls later by itself. */
  async wake(nodeIds: readonly number[]): Promise<void> {
    await Promise.all(nodeIds.map((nodeId) => this.#options.requests.ask(String(nodeId), 'pollGroups', {}, QUICK_ANSWER_MS_MAX)));
  }

  /**
   * Gives a broker a replica of a partition. Resolves when it has all data and votes, or with the reason
   * why it does not. Repeat the call to go on.
   */
  async add(partitionId: number, nodeId: number, waitMsMax = CHANGE_MS_MAX): Promise<ChangeProblem | undefined> {
    const { requests } = this.#options;
    return this.#repeat(waitMsMax, async () => {
      const group = await this.ask(partitionId, 'group', 0);
      if (isProblem(group)) return group;
      const own = group.replicas.filter(({ id }) => nodeIdOf(id) === nodeId);
      if (own.some(({ isLearner }) => !isLearner)) return { isDone: true };
      const opened = own.length > 0 ? {} : await requests.ask(String(nodeId), 'openReplica', { partitionId }, ANSWER_MS_MAX);
      return isProblem(opened) ? opened : { isDone: false };
    });
  }

  /**
   * Takes the replica of a partition from a broker, once another broker has the history of the partition. Resolves when
   * it is no member any more, or with the reason. It is refused when fewer than `stayingMin` voters would stay.
   */
  async remove(partitionId: number, nodeId: number, stayingMin: number, waitMsMax = CHANGE_MS_MAX): Promise<ChangeProblem | undefined> {
    const group = await this.groupOf(partitionId);
    // A broker that is gone for so long that nobody knows it can still be in the group.
    if (!isProblem(group) && !group.nodeIds.includes(nodeId) && !this.#options.brokers.isKnown(nodeId))
      return {
        problem: `there is no broker ${nodeId}; partition ${partitionId} is on brokers ${[...group.nodeIds].sort((left, right) => left - right).join(', ')}`,
        isGoingOn: false,
      };
    const late = await this.#repeat(waitMsMax, async () => {
      const copied = await this.#options.requests.ask(String(nodeId), 'historyIsCopied', { partitionId }, QUICK_ANSWER_MS_MAX);
      // Nobody can copy from a broker that does not answer.
      return isProblem(copied) ? { isDone: true } : copied;
    });
    if (late !== undefined)
      return {
        problem: `broker ${nodeId} keeps partition ${partitionId} until another one has copied its history: repeat the command to go on`,
        isGoingOn: true,
      };
    const problem = await this.#repeat(waitMsMax, () => this.ask(partitionId, 'leave', nodeId, stayingMin));
    // The broker deletes its data at once. If it does not answer now, it polls by itself later.
    if (problem === undefined) await this.wake([nodeId]);
    return problem;
  }

  /** What the leader of a partition says about it. */
  async groupOf(partitionId: number): Promise<PartitionGroup | Problem> {
    const group = await this.ask(partitionId, 'group', 0);
    return isProblem(group) ? group : { nodeIds: [...new Set(group.replicas.map(({ id }) => nodeIdOf(id)))], plan: group.plan };
  }

  async #repeat(waitMsMax: number, step: () => Promise<Step | Problem>): Promise<ChangeProblem | undefined> {
    const { clock, timers } = this.#options.platform;
    const endMs = clock.monotonicMs() + waitMsMax;
    let last: Step | Problem = { isDone: false };
    // A step can take long: a broker that is down may not even refuse the connection.
    while (clock.monotonicMs() < endMs && !this.#options.closing.aborted) {
      last = await step();
      if (!isProblem(last) && last.isDone) return undefined;
      if (!isProblem(last) && last.refusal !== undefined) return { problem: last.refusal, isGoingOn: false };
      await sleep(timers, STEP_MS);
    }
    return isProblem(last)
      ? { ...last, isGoingOn: false }
      : { problem: 'the change takes longer, and goes on: repeat the command to wait for its end', isGoingOn: true };
  }

  /** Sends a request to the leader of a partition. `id`: the replica that joins, or the broker that leaves. */
  async ask<Name extends GroupRequestName>(
    partitionId: number,
    name: Name,
    id: number,
    stayingMin = 0,
  ): Promise<ResponseOf<Name> | Problem> {
    const { requests, leaders } = this.#options;
    const leader = leaders.leaderOf(partitionId);
    if (leader === undefined) return { problem: `partition ${partitionId} has no leader at present` };
    return requests.ask(leader, name, { partitionId, id, stayingMin }, ANSWER_MS_MAX);
  }
}
