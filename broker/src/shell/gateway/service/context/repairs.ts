/** What repairs need beyond queries and the commands of clients. A broker has it from its partitions, a proxy from its clusters. */

import { clusterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { keysToReserve } from '../../../../core/protocol/values/batch-operation.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Freshness, PositionToken, QuestionOptions, QuestionProblem, ReadModel } from '../../../downstream/read-model/queries.ts';
import {
  type BatchControl,
  type BatchRecord,
  canChange,
  changeBatchState,
  notChangeable,
  writeBatch,
} from '../batch-operations/batch-records.ts';
import type { BatchPlan } from '../batch-operations/item-commands.ts';
import { type BatchItem, type ChosenItems, visitItems } from '../batch-operations/item-list.ts';
import { type BatchHead, itemRecords, type WrittenBatch } from '../batch-operations/start-batch.ts';
import { type DeleteHistoryRequest, deleteHistory } from '../commands/delete-history.ts';
import { type ErasureView, inspectErasure } from '../erasure/inspect-erasure.ts';
import { type ErasureStep, writeErasure } from '../erasure/write-erasure.ts';
import { type ObjectPage, type ObjectSearch, objectsOfCluster } from '../queries/referenced-objects.ts';
import { type FollowCall, follow } from '../records/follow.ts';
import { type InstanceRecords, recordsOfInstance } from '../records/instance-records.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { latestPosition } from '../routing/latest-position.ts';
import { type Locate, locateInCluster, locateInFleet } from '../routing/moved-keys.ts';
import type { GatewayContext } from './gateway-context.ts';
import { type Requester, submitCommand, type WrittenCommand } from './submit.ts';

/** A wish to cancel, suspend or resume a batch operation. */
export interface BatchChange {
  readonly key: bigint;
  readonly to: BatchControl;
  /** Asks the read model about what the caller may change. It throws if there is no answer. */
  find<T extends Freshness>(question: (readModel: ReadModel, options: QuestionOptions) => Promise<T | QuestionProblem>): Promise<T>;
}

/** The caller's permission is checked before each of these. */
export interface Repairs {
  /** Returns the last command that the partition of a key has processed. */
  processedPosition(key: bigint): Promise<PositionToken | Refusal>;
  /** The partitions that queries cover, by their numbers in keys. */
  partitionNumbers(): readonly number[];
  /** What a gateway knows may be a second old. Unless this refuses, {@link partitionNumbers} then has all that were added before the call. */
  refreshPartitions?(): Promise<Refusal | void>;
  /** Of a proxy that has no list of clusters yet: a walk over its partitions would find nothing. */
  refuseWithoutList?(): Refusal | undefined;
  /** Asks all clusters what has become of keys. */
  readonly locate: Locate;
  startBatch(head: BatchHead, plan: BatchPlan, items: ChosenItems, requester: Requester): Promise<WrittenBatch | Refusal>;
  changeBatch(change: BatchChange, requester: Requester): Promise<WrittenBatch | Refusal>;
  deleteHistory(request: DeleteHistoryRequest, requester: Requester): Promise<WrittenCommand | Refusal>;
  /** Resolves with the position of the last event of each partition that has written one. */
  eraseHistory(step: ErasureStep, requester: Requester): Promise<readonly PositionToken[] | Refusal>;
  /** `searchedTenant`: see `InspectErasureRequest`. */
  inspectErasure(awaited: readonly PositionToken[], requester: Requester, searchedTenant?: string): Promise<ErasureView | Refusal>;
  /** Returns the lowest ids above `after` of the codec's objects that the state refers to. */
  referencedObjects(search: ObjectSearch, requester: Requester): Promise<ObjectPage | Refusal>;
  recordsOf(instance: Item<'processInstances'>, requester: Requester, signal: AbortSignal): Promise<InstanceRecords | Refusal>;
  /** Sends records until the requested end. Resolves with a refusal if it stops earlier, unless the reader has gone. */
  follow(call: FollowCall, requester: Requester): Promise<Refusal | undefined>;
}

/** Returns the name that the log keeps with a command whose permission was checked before. */
export function actorName({ caller, actor }: Requester): string | undefined {
  return caller?.name ?? actor;
}

/** Returns the repairs of a member of one cluster. Its context is asked for later, because they are part of it. */
export function clusterRepairs(context: () => GatewayContext): Repairs {
  return {
    async processedPosition(key) {
      const partition = context().router.ofKey(key);
      return isProblem(partition) ? partition : await latestPosition(partition);
    },
    partitionNumbers: () => context().router.all.map(({ number }) => number),
    async refreshPartitions() {
      const { router } = context();
      const deployment = router.deployment();
      // A leader that does not answer fails the question for its position.
      const told = isProblem(deployment) ? undefined : await deployment.leaderStatus?.().catch(() => undefined);
      if ((told?.partitionCount ?? 0) <= router.all.length) return undefined;
      return refuse(status.UNAVAILABLE, `the gateway is not yet aware of all ${told?.partitionCount} partitions: repeat the call`, {
        name: 'NOT_WRITTEN',
      });
    },
    async locate(keys) {
      const { router, timers, link, cluster } = context();
      const own: Locate = () => locateInCluster(router.all, timers, keys);
      return await locateInFleet(new Map([[cluster.clusterId, own], ...((await link?.moved.others()) ?? [])]), keys);
    },
    async startBatch(head, plan, items, requester) {
      // These commands do not follow a key to another cluster.
      const isLocal = head.operationType === 'DELETE_PROCESS_INSTANCE' || head.operationType === 'MOVE_PROCESS_INSTANCE';
      let abroad: BatchItem | undefined;
      if (isLocal)
        await visitItems(items, (item) => {
          if (clusterOfKey(BigInt(item.itemKey)) !== context().cluster.clusterId) abroad ??= item;
        });
      if (abroad !== undefined)
        return refuse(
          status.FAILED_PRECONDITION,
          `the filter leads to instance ${abroad.itemKey} in another cluster: send the request to a proxy`,
        );
      const actor = actorName(requester);
      const reservedKeys = keysToReserve(items.length);
      const created = await writeBatch(
        context(),
        'CREATE',
        { ...head, reservedKeys, plan: JSON.stringify(plan), startedBy: actor ?? '' },
        { actor },
      );
      if (isProblem<Refusal>(created)) return created;
      const key = created.batchOperationKey;
      for (const some of itemRecords(items)) {
        const added = await writeBatch(context(), 'ADD_ITEMS', { items: some }, { key });
        if (isProblem<Refusal>(added)) return added;
      }
      return writtenBatch(await changeBatchState(context(), key, 'ACTIVE'));
    },
    async changeBatch({ key, to, find }, requester) {
      const { item } = await find((readModel, options) => readModel.get('batchOperations', String(key), options));
      if (!canChange(item?.state, to)) return notChangeable(key, to);
      return writtenBatch(await changeBatchState(context(), key, to, actorName(requester)));
    },
    deleteHistory: (request, requester) => submitCommand(deleteHistory, request, context(), { actor: actorName(requester) }),
    eraseHistory: (step, requester) => writeErasure(step, context(), actorName(requester)),
    inspectErasure: (awaited, requester) => inspectErasure(awaited, context(), requester),
    referencedObjects: (search) => objectsOfCluster(search, context()),
    recordsOf: (instance, _requester, signal) => recordsOfInstance(instance, context(), signal),
    follow: (call) => follow(call, context()),
  };
}

function writtenBatch(record: BatchRecord | Refusal): WrittenBatch | Refusal {
  return isProblem<Refusal>(record) ? record : { batchOperationKey: record.batchOperationKey, positions: [record.written] };
}
