/** The error of a query that only the leader of a partition can answer, when it does not. */

/** The same query can succeed later, or at another broker. */
export class SilentLeader extends Error {
  override readonly name = 'SilentLeader';

  constructor(partitionId: number, problem: string) {
    super(`the leader of partition ${partitionId} does not answer (${problem}); retry later`);
  }
}

/** Throws any other error. For callers that can wait for the leader. */
export function ignoreSilence(error: unknown): void {
  if (!(error instanceof SilentLeader)) throw error;
}
