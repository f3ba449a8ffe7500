/** Queries about partitions that another broker has, as JSON between brokers. */

import { partitionNumber } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import type { PeerRequests } from '../../cluster/peers/peer-requests.ts';
import type { LocalAnswers, PartialAnswer } from './local-answers.ts';
import type { AskOther } from './partition-answers.ts';
import type { Answers, Query } from './queries/thread-messages.ts';
import type { QueryOptions, QueryProblem } from './queries.ts';

/** Longest wait for an answer, in milliseconds, besides the wait for a position. */
const ANSWER_MS_MAX = 10_000;

type Answer = Answers[keyof Answers];
type File = NonNullable<Answers['file']>;

interface ReplicaLocations {
  /** The ids of the other members that have a replica of a partition, the leader first. */
  othersWith(partitionId: number): readonly string[];
}

/** Answers other brokers from the replicas of this one. */
export function answerQueries(requests: PeerRequests, local: LocalAnswers): void {
  requests.answer('query', async (_from, { number, question: query, visible, timeoutMs, after }) => {
    if (!local.has(number))
      return {
        refusal: { kind: 'unavailable', problem: `this broker does not answer for partition ${number} at present` },
        isAbsent: true,
      };
    const positions = after.map(({ partitionId, position }) => ({ partitionId, position: BigInt(position) }));
    const answer = await local.ask([number], query, { visible, timeoutMs, after: positions });
    return isProblem<QueryProblem>(answer) ? { refusal: answer } : { ...answer, answers: answer.answers.map(toJson) };
  });
}

/** Returns a function that asks the leader of a partition, or another replica if the leader cannot answer. */
export function remoteQueries(requests: PeerRequests, topology: ReplicaLocations, clusterId: number): AskOther {
  return async (number, query, { visible, timeoutMs, after = [] }) => {
    const id = number - partitionNumber(clusterId, 0);
    const positions = after.map(({ partitionId, position }) => ({ partitionId, position: String(position) }));
    const request = { number, question: query, visible, timeoutMs, after: positions };
    const waitMs = ANSWER_MS_MAX + (after.length === 0 ? 0 : (timeoutMs ?? ANSWER_MS_MAX));
    // Report the most telling failure: a refusal of a broker that has the history, then a broker's silence, then that nobody has it.
    let refusal: QueryProblem | undefined;
    let silence: string | undefined;
    for (const broker of topology.othersWith(id)) {
      const found = await requests.ask(broker, 'query', request, waitMs);
      if (isProblem(found)) silence ??= `broker ${broker} does not answer: ${found.problem}`;
      else if (!('refusal' in found)) return { ...found, answers: found.answers.map(fromJson) };
      else if (found.refusal.kind !== 'unavailable') return found.refusal;
      else if (found.isAbsent !== true) refusal ??= found.refusal;
    }
    return (
      refusal ?? { kind: 'unavailable', problem: silence ?? `no broker has the history of partition ${id} at present: ask again later` }
    );
  };
}

/** Returns an answer in a form that JSON can carry. */
export function toJson(answer: Answer): unknown {
  return isFile(answer) ? { ...answer, content: Buffer.from(answer.content).toString('base64') } : answer;
}

export function fromJson(json: unknown): Answer {
  const answer = json as Answer | null;
  if (answer === null) return undefined;
  return isFile(answer) ? { ...answer, content: Buffer.from(String(answer.content), 'base64') } : answer;
}

function isFile(answer: Answer | null): answer is File {
  return typeof answer === 'object' && answer !== null && 'content' in answer && 'resourceName' in answer;
}

interface QueryRequest {
  /** The number in the upper bits of the partition's keys. */
  readonly number: number;
  /** The query. Brokers of all releases know it by this name. */
  readonly question: Query;
  readonly visible: QueryOptions['visible'];
  readonly timeoutMs: number | undefined;
  /** Positions in decimal digits. */
  readonly after: readonly { readonly partitionId: number; readonly position: string }[];
}

/** The content of files is in base64. `isAbsent`: the broker does not keep this history. */
type QueryResult =
  | (Omit<PartialAnswer, 'answers'> & { readonly answers: readonly unknown[] })
  | { readonly refusal: QueryProblem; readonly isAbsent?: boolean };

declare module '../../cluster/peers/requests.ts' {
  interface Exchanges {
    query: Exchange<QueryRequest, QueryResult>;
  }
}
