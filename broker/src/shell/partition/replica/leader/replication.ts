/** The interface between the loop of a leading partition and the replication of its log. */
import type { Problem } from '../../../../core/protocol/problem.ts';
import type { PackedEntries } from '../../log/batch.ts';
import type { LogProblem } from '../../log/problem.ts';

/**
 * Why a batch was not appended, or is not known to be committed. `deposed`: this broker no longer
 * leads the partition.
 */
export type ReplicationProblem = LogProblem | (Problem & { readonly kind: 'deposed' });

/**
 * The way of a batch from the partition to its commit. The partition loop appends a batch and
 * awaits {@link commit}; then it processes the commands of the batch and answers them.
 */
export interface Replication {
  /**
   * Largest batch that fits into an ordinary segment, in bytes. Larger batches are split; a single
   * larger record is not.
   */
  readonly batchBytes: number;
  /** Whether a reader waits for the next records, so events must not wait for the next command. */
  readonly isAwaited: boolean;
  /**
   * Tells the other replicas that this broker may say nothing for some seconds, because it begins a long piece of
   * work. Otherwise another one would lead, begin the same work, and lose its role in the same way. The next
   * heartbeat ends this. Await a turn of the event loop before the work, so that the packets leave.
   */
  announceSilence(): void;
  /** Appends a batch in the current term. With a problem, nothing was written. */
  append(batch: PackedEntries): ReplicationProblem | undefined;
  /**
   * Resolves when everything that was appended before the call is durable on this broker and on a
   * majority of the replicas. With a problem, that remains unknown.
   */
  commit(): Promise<ReplicationProblem | undefined>;
  /** Resolves when a majority has still followed this leader after the call. It writes nothing. */
  confirmLead(): Promise<ReplicationProblem | undefined>;
}
