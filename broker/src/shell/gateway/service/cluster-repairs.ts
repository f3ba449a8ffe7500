/**
 * Implements `Repairs` for a broker, on the partitions of its cluster: batch operations, deletion and erasure of history, reading records,
 * and locating moved instances. A proxy has its own implementation over clusters.
 */
import { clusterOfKey } from '../../../core/protocol/key.ts';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { keysToReserve } from '../../../core/protocol/values/batch-operation.ts';
import { type BatchRecord, canChange, changeBatchState, notChangeable, writeBatch } from './batch-operations/batch-records.ts';
import { visitItems } from './batch-operations/item-list.ts';
import { itemRecords } from './batch-operations/start-batch.ts';
import { deleteHistory } from './commands/delete-history.ts';
import type { BatchItem, WrittenBatch } from './context/batch-types.ts';
import type { GatewayContext } from './context/gateway-context.ts';
import { actorName, type Repairs } from './context/repairs.ts';
import { submitCommand } from './context/submit.ts';
import { inspectErasure } from './erasure/inspect-erasure.ts';
import { writeErasure } from './erasure/write-erasure.ts';
import { objectsOfCluster } from './queries/referenced-objects.ts';
import { follow } from './records/follow.ts';
import { recordsOfInstance } from './records/instance-records.ts';
import { type Refusal, refuse } from './requests/refusal.ts';
import { latestPosition } from './routing/latest-position.ts';
import { type Locate, locateInCluster, locateInFleet } from './routing/moved-keys.ts';

/** The context is passed as a function, because the result becomes a part of that context. */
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
      // A failure is ignored here: a leader that does not answer will also fail the caller's query for its position.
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
