/** Lets the new leader of a partition ask the other brokers how far an exporter is. */

import { isProblem } from '../../../core/protocol/problem.ts';
import type { Member } from '../../cluster/member.ts';
import type { Exporters } from './exporters.ts';

/** Longest wait for another broker, in milliseconds. Without its answer, the records of the last seconds may come again. */
const ANSWER_MS_MAX = 2_000;

export function answerPositions(member: Member, exporters: Exporters): void {
  member.requests.answer('exporterPosition', (_from, { name, partitionId }) =>
    Promise.resolve({ position: exporters.get(name)?.storedPosition(partitionId) }),
  );
}

/**
 * Resolves with the exported positions that the other live brokers have stored for an exporter. Brokers that do not answer are left out.
 */
export async function positionsOfOthers(member: Member, name: string, partitionId: number): Promise<readonly number[]> {
  const others = member.otherBrokers().filter(({ alive }) => alive);
  const answers = await Promise.all(
    others.map(({ nodeId }) => member.requests.ask(String(nodeId), 'exporterPosition', { name, partitionId }, ANSWER_MS_MAX)),
  );
  return answers.flatMap((answer) => (isProblem(answer) ? [] : (answer.position ?? [])));
}

declare module '../../cluster/peers/requests.ts' {
  interface Exchanges {
    exporterPosition: Exchange<OfPartition & { readonly name: string }, { readonly position?: number | undefined }>;
  }
}
