/** Which member leads each partition, for routing commands and requests. */

/**
 * The leaders of all partitions, as far as this member knows. Stale knowledge is safe, because a member that no longer leads refuses the
 * request.
 */
export interface Leaders {
  /** Id of the member that leads a partition, counted from 1. Undefined when none is known. */
  leaderOf(partitionId: number): string | undefined;
  /**
   * Calls the listener after a partition has got another leader, or the same one in a new term.
   * Returns a function that removes the listener.
   */
  onChange(listener: (partitionId: number) => void): () => void;
}
