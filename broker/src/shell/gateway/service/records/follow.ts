/** Records.Follow: streams the committed records of the partitions to a reader outside the broker, as fast as that reads them. */

import { withoutCredentials } from '@millrace/proto/redaction';
import { type FollowRequest, type FollowResponse, RecordType, type Record as WireRecord } from '@millrace/proto/v1/records';
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { type RecordOrigin, recordJson, recordOrigin } from '../../../../core/protocol/record-json.ts';
import { status } from '../../../../core/protocol/status.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { beginsLog, FIRST_POSITION } from '../../../partition/replica/raft/raft-entries.ts';
import { ignoreSilence, SilentLeader } from '../../../partition/replica/silent-leader.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { FollowCall } from '../context/repairs.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { isNamed } from '../routing/router.ts';
import { scatter } from '../routing/scatter.ts';
import { committedRecords } from './committed-records.ts';
import { type FollowTargets, followTargets } from './follow-targets.ts';

/** Default and largest number of records in one message. */
const BATCH_DEFAULT = 256;
const BATCH_MAX = 4096;

const recordTypes = {
  COMMAND: RecordType.RECORD_TYPE_COMMAND,
  EVENT: RecordType.RECORD_TYPE_EVENT,
  COMMAND_REJECTION: RecordType.RECORD_TYPE_COMMAND_REJECTION,
} as const;

/** Sends records until the requested end. Resolves with a refusal if it stops earlier, unless the reader has gone. */
export async function follow(call: FollowCall, context: GatewayContext): Promise<Refusal | undefined> {
  const { request } = call;
  const first = followed(request, context);
  const refreshed = await scatter<Partition, void>(first, (partition) => refreshStatus(call, partition).catch(refusalOfError));
  const refusal = refreshed.failures[0]?.failure ?? requestRefusal(request, context);
  if (refusal !== undefined) return refusal;
  const { partitions } = context.router;
  const takesAdded = request.follow && request.partitionIds.length === 0;
  const fresh = new Set(first);
  const targets: FollowTargets<Partition> = {
    name: 'gateway',
    wanted: () => followed(request, context).filter((partition) => takesAdded || first.includes(partition)),
    onChange(changed) {
      const stops = [partitions.onAdded(changed), partitions.onRemoved(changed)];
      return () => {
        for (const stop of stops) stop();
      };
    },
    async read(partition, stopped) {
      try {
        if (!fresh.delete(partition)) await refreshStatus(call, partition);
        if (!stopped.aborted) await sendRecords(call, partition, context, stopped);
        return undefined;
      } catch (error) {
        return refusalOfError(error);
      }
    },
  };
  return await followTargets(targets, call.signal, context);
}

function refusalOfError(error: unknown): Refusal {
  return error instanceof SilentLeader ? refuse(status.UNAVAILABLE, error.message) : refuse(status.INTERNAL, String(error));
}

/**
 * A reader that follows need not know where the log ends. So a silent leader is ignored, and the reader still gets the other partitions.
 */
function refreshStatus({ request }: FollowCall, partition: Partition): Promise<void> {
  return request.follow ? partition.refreshStatus().catch(ignoreSilence) : partition.refreshStatus();
}

async function sendRecords(call: FollowCall, partition: Partition, context: GatewayContext, stopped: AbortSignal): Promise<void> {
  const { request } = call;
  const from = positionAfter(request, partition);
  const batchMax = Math.min(request.batchMax === 0 ? BATCH_DEFAULT : request.batchMax, BATCH_MAX);
  const origin = recordOrigin(context.cluster.clusterId, partition.id, context.cluster.version);
  const wanted = recordFilter(request, partition);
  let position = from - 1;
  const message = (records: readonly AnyRecord[]): FollowResponse => ({
    partitionId: partition.number,
    records: records.filter(wanted).map((record) => wireRecord(record, origin, request.includeJson)),
    position: BigInt(position),
    firstPosition: BigInt(partition.status().firstPosition),
    endPosition: BigInt(partition.status().committedPosition),
  });
  const output = call.openOutput(() => message([]));
  try {
    await output.send(message([]), stopped);
    for await (const records of committedRecords(partition, { from, follow: request.follow, batchMax }, stopped)) {
      position = records.at(-1)?.position ?? position;
      await output.send(message(records), stopped);
    }
  } finally {
    output.close();
  }
}

function followed({ partitionIds }: FollowRequest, { router }: GatewayContext): readonly Partition[] {
  return partitionIds.length === 0 ? router.all : router.all.filter((partition) => partitionIds.some((given) => isNamed(partition, given)));
}

/**
 * Returns the first position to read: behind the token of the request, or the first one of the log.
 */
function positionAfter(request: FollowRequest, partition: Partition): number {
  const token = request.after.find(({ partitionId }) => partitionId === partition.number);
  const { firstPosition } = partition.status();
  if (token === undefined) return firstPosition;
  // The token may be of a deleted partition with the same id. The new partition's log begins later, and is read from its start.
  return Math.max(Number(token.position) + 1, firstPosition > FIRST_POSITION && beginsLog(firstPosition) ? firstPosition : 0);
}

function requestRefusal(request: FollowRequest, context: GatewayContext): Refusal | undefined {
  const unknown = request.partitionIds.find((given) => context.router.named(given) === undefined);
  if (unknown !== undefined) return refuse(status.INVALID_ARGUMENT, `unknown partition ${unknown}`, { name: 'UNKNOWN_PARTITION' });
  const type = request.valueTypes.find((name) => !(name in valueTypes));
  if (type !== undefined) return refuse(status.INVALID_ARGUMENT, `unknown value type '${type}'`);
  for (const partition of followed(request, context)) {
    const { firstPosition } = partition.status();
    const from = positionAfter(request, partition);
    if (from < firstPosition)
      return refuse(
        status.OUT_OF_RANGE,
        `position ${from} of partition ${partition.id} is no longer in the log: it begins at ${firstPosition}`,
      );
  }
  return undefined;
}

function recordFilter(request: FollowRequest, partition: Partition): (record: AnyRecord) => boolean {
  const { processInstanceKey: instance } = request;
  const types = new Set<number>(request.recordTypes);
  const values = new Set<string>(request.valueTypes);
  const counter = instance !== 0n && partitionOfKey(instance) === partition.number ? counterOfKey(instance) : -1;
  return (record) =>
    (types.size === 0 || types.has(recordTypes[record.recordType])) &&
    (values.size === 0 || values.has(record.valueType)) &&
    (instance === 0n || (counter >= 0 && 'processInstanceKey' in record.value && record.value.processInstanceKey === counter));
}

function wireRecord(record: AnyRecord, origin: RecordOrigin, includeJson: boolean): WireRecord {
  const owner = valueTypes[record.valueType].keyOwner === 'deployment' ? origin.deploymentPartition : origin.partition;
  const rejected = record.recordType === 'COMMAND_REJECTION';
  return {
    partitionId: origin.partition,
    position: BigInt(record.position),
    sourcePosition: BigInt(record.sourcePosition),
    key: wireKey(owner, record.key),
    timestampMs: BigInt(record.timestampMs),
    recordType: recordTypes[record.recordType],
    valueType: record.valueType,
    intent: record.intent,
    rejectionType: rejected ? record.rejectionType : '',
    rejectionReason: record.rejectionReason,
    operationReference: BigInt(Math.max(0, record.operationReference)),
    json: includeJson ? recordJson(record, origin, withoutCredentials) : '',
  };
}
