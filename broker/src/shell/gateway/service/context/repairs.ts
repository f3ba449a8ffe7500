/**
 * The interface for operators' actions that are more than one command or query (*repairs*): batch operations, deletion and erasure of
 * history, and reading records. A broker implements it on its partitions, and a proxy on its clusters.
 */

import type { FollowRequest, FollowResponse } from '@millrace/proto/v1/records';
import type {
  FindReferencedObjectsRequest,
  FindReferencedObjectsResponse,
  InspectErasureResponse,
} from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { PositionToken } from '../../../downstream/read-model/queries.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { Locate } from '../routing/moved-keys.ts';
import type { BatchChange, BatchHead, BatchPlan, ChosenItems, WrittenBatch } from './batch-types.ts';
import type { Requester, WrittenCommand } from './submit.ts';

/** The caller's permission is checked before each of these. */
export interface Repairs {
  /** Returns the last command that the partition of a key has processed. */
  processedPosition(key: bigint): Promise<PositionToken | Refusal>;
  /** The partitions that queries cover, by their numbers in keys. */
  partitionNumbers(): readonly number[];
  /**
   * Updates the list of partitions, which may be a second old. Unless it refuses, {@link partitionNumbers} then has all that were added
   * before.
   */
  refreshPartitions?(): Promise<Refusal | void>;
  /** Refuses in a proxy that has no list of clusters yet, where a walk over all partitions would wrongly find nothing. */
  refuseWithoutList?(): Refusal | undefined;
  /** Asks all clusters what has become of keys. */
  readonly locate: Locate;
  startBatch(head: BatchHead, plan: BatchPlan, items: ChosenItems, requester: Requester): Promise<WrittenBatch | Refusal>;
  changeBatch(change: BatchChange, requester: Requester): Promise<WrittenBatch | Refusal>;
  deleteHistory(request: DeleteHistoryRequest, requester: Requester): Promise<WrittenCommand | Refusal>;
  /** Resolves with the position of the last event of each partition that has written one. */
  eraseHistory(step: ErasureStep, requester: Requester): Promise<readonly PositionToken[] | Refusal>;
  /** Says how far the histories are with an erasure. With `searchedTenant`, it also checks that the caller may search and erase there. */
  inspectErasure(awaited: readonly PositionToken[], requester: Requester, searchedTenant?: string): Promise<ErasureView | Refusal>;
  /** Returns the lowest ids above `after` of the externally stored payloads that the state refers to. */
  referencedObjects(search: ObjectSearch, requester: Requester): Promise<ObjectPage | Refusal>;
  recordsOf(instance: Item<'processInstances'>, requester: Requester, signal: AbortSignal): Promise<InstanceRecords | Refusal>;
  /** Sends records until the requested end. Resolves with a refusal if it stops earlier, unless the reader has gone. */
  follow(call: FollowCall, requester: Requester): Promise<Refusal | undefined>;
}

/** Returns the name that the log keeps with a command whose permission was checked before. */
export function actorName({ caller, actor }: Requester): string | undefined {
  return caller?.name ?? actor;
}

export interface DeleteHistoryRequest {
  readonly processInstanceKey: bigint;
  readonly operationReference?: bigint | undefined;
}

export type ErasureView = InspectErasureResponse;

/** What one step of an erasure removes from the history. `rewritesHistory`: the last step, after which the database files are rewritten. */
export interface ErasureStep {
  readonly messageKeys: readonly bigint[];
  readonly actionKeys: readonly bigint[];
  readonly instanceKeys: readonly bigint[];
  readonly evaluationKeys: readonly bigint[];
  readonly rewritesHistory: boolean;
}

/** A reader of the log. */
export interface FollowCall {
  readonly request: FollowRequest;
  /** Aborts when the reader has gone. */
  readonly signal: AbortSignal;
  /** Begins the messages of one partition. `progress` returns a message without records, which can be sent at any time. */
  openOutput(progress: () => FollowResponse): FollowOutput;
}

export interface FollowOutput {
  /** Resolves when the reader has room for more, or when `stopped` aborts. */
  send(response: FollowResponse, stopped: AbortSignal): Promise<void>;
  close(): void;
}

/** The records of one instance. If they are incomplete, one of the two flags says why, unless the cluster is of an earlier release. */
export interface InstanceRecords {
  readonly isComplete: boolean;
  /** The log no longer has the first records. */
  readonly lacksBeginning?: boolean;
  /** A limit was reached. */
  readonly hasMore?: boolean;
  /** JSON texts, the oldest first. */
  readonly records: readonly string[];
}

export type ObjectPage = FindReferencedObjectsResponse;

export type ObjectSearch = FindReferencedObjectsRequest;
