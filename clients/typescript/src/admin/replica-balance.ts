/** The request and the progress of `balanceReplicas`. */
import type { BalanceReplicasResponse } from '@millrace/proto/v1/admin';

/** How the replicas shall be spread. */
export interface BalanceRequest {
  /** Replicas of each partition. Default: as many as most have, and at least the replication factor. */
  readonly replicas?: number;
  /** Node ids of brokers that shall have no replicas. Default: none. */
  readonly without?: readonly number[];
  /** Only reports the steps. Default: false. */
  readonly dryRun?: boolean;
}

/** A step that begins now, or the reason why the last one was refused. The rest is then planned again. */
export type BalanceProgress =
  | {
      readonly kind: 'add' | 'remove';
      /** Its place among the `count` steps of the plan, from 1. */
      readonly number: number;
      readonly count: number;
      /** As in the upper bits of keys. */
      readonly partitionId: number;
      readonly nodeId: number;
    }
  | { readonly kind: 'refused'; readonly reason: string };

/** A message that only keeps the stream open has no progress. */
export function progressFromWire({ step, refusal }: BalanceReplicasResponse): readonly BalanceProgress[] {
  if (step === undefined) return refusal === undefined ? [] : [{ kind: 'refused', reason: refusal }];
  const { removes, ...rest } = step;
  return [{ kind: removes ? 'remove' : 'add', ...rest }];
}
