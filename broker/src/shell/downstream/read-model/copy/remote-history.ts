/** The requests between brokers by which a replica finds and copies another replica's history (its SQLite database), page by page. */

import { partitionNumber } from '../../../../core/protocol/key.ts';
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import type { ConnectedPeers } from '../../../cluster/peers/connected-peers.ts';
import type { PeerRequests } from '../../../cluster/peers/peer-requests.ts';
import type { ResponseOf } from '../../../cluster/peers/requests.ts';
import type { LocalAnswers } from '../local-answers.ts';
import type { CopyRequest, GivenHistory } from './copied-pages.ts';
import type { OtherReplicas } from './copy-receiver.ts';
import type { CopySender } from './copy-sender.ts';

/** Longest wait for an answer, in milliseconds. */
const ANSWER_MS_MAX = 10_000;

/** What a broker tells the others of its history. */
type ReportedHistory = ResponseOf<'history'>;

/** The connection of this broker to the others. */
interface Connection {
  readonly peers: Pick<ConnectedPeers, 'hasEnded' | 'onRequest' | 'request'>;
  readonly requests: PeerRequests;
  /** `nodeIds`: the brokers that have a replica, the leader first. */
  readonly groups: { groupOf(partitionId: number): Promise<{ readonly nodeIds: readonly number[] } | Problem> };
}

/** Reads the histories of other brokers, and gives them that of this one. */
export class RemoteHistory implements OtherReplicas {
  readonly #connection: Connection;
  readonly #nodeId: number;

  constructor(connection: Connection, nodeId: number) {
    this.#connection = connection;
    this.#nodeId = nodeId;
  }

  async brokers(partitionId: number): Promise<readonly string[] | undefined> {
    const group = await this.#connection.groups.groupOf(partitionId);
    if (isProblem(group)) return undefined;
    // The leader has most to do, so it is asked last.
    const [leader, ...followers] = group.nodeIds;
    return [...followers, leader].filter((id) => id !== undefined && id !== this.#nodeId).map(String);
  }

  look(broker: string, partitionId: number): Promise<ReportedHistory | Problem> {
    return this.#connection.requests.ask(broker, 'history', { partitionId }, ANSWER_MS_MAX);
  }

  async ask(broker: string, partitionId: number, page: number): ReturnType<OtherReplicas['ask']> {
    const { peers } = this.#connection;
    // A copy does not outlive the process that reads it.
    if (peers.hasEnded(broker)) return { kind: 'refused', problem: `broker ${broker} has ended` };
    const request: CopyRequest = { partitionId, page };
    return await peers.request(broker, 'history', Buffer.from(JSON.stringify(request)), { timeoutMs: ANSWER_MS_MAX });
  }

  /** Gives the history of this broker to others. Answers and sender are undefined without a read model. */
  serve(answers: LocalAnswers | undefined, sender: CopySender | undefined, clusterId: number): void {
    const { requests, peers } = this.#connection;
    const own = async (partitionId: number): Promise<ReportedHistory | Problem> => {
      const history = await answers?.history(partitionNumber(clusterId, partitionId));
      if (isProblem(history)) return history;
      return { ...(history ?? { position: 0, completeSinceMs: 0 }), isKept: answers !== undefined };
    };
    requests.answer('history', (_from, { partitionId }) => own(partitionId));
    requests.answer('historyIsCopied', async (_from, { partitionId }) => {
      const brokers = (await this.brokers(partitionId)) ?? [];
      return { isDone: isCopied(await own(partitionId), await Promise.all(brokers.map((broker) => this.look(broker, partitionId)))) };
    });
    peers.onRequest('history', async (from, payload) => {
      const request = JSON.parse(Buffer.from(payload).toString()) as CopyRequest;
      return (await sender?.answer(from, request)) ?? { problem: 'this broker has no read model' };
    });
  }
}

/** Whether this broker's history can be given up: another broker has all of it, or no other broker keeps a history at all. */
export function isCopied(own: ReportedHistory | Problem, others: readonly (ReportedHistory | Problem)[]): boolean {
  // The read model is starting.
  if (isProblem(own)) return false;
  if (own.position === 0) return true;
  const known = others.filter((history): history is ReportedHistory => !isProblem(history));
  if (known.some(({ position, completeSinceMs }) => position > 0 && completeSinceMs <= own.completeSinceMs)) return true;
  return known.length > 0 && known.length === others.length && !known.some(({ isKept }) => isKept);
}

declare module '../../../cluster/peers/requests.ts' {
  interface Exchanges {
    history: Exchange<OfPartition, GivenHistory & { readonly isKept: boolean }>;
  }
}
