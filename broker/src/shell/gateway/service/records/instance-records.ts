/**
 * The records of one process instance, as exporters get them. They come from the log, so those that
 * the broker has deleted are missing.
 */

import { withoutCredentials } from '@millrace/proto/redaction';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { recordJson, recordOrigin } from '../../../../core/protocol/record-json.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { beginsLog } from '../../../partition/replica/raft/raft-entries.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import type { InstanceRecords } from '../context/repairs.ts';
import type { Refusal } from '../requests/refusal.ts';
import { committedRecords } from './committed-records.ts';

/** Most records in one answer. */
const RECORDS_MAX = 1_000;
/** Most records that are read to find them. */
const SCANNED_MAX = 500_000;
/** Records that are read at once. */
const BATCH_RECORDS = 1_000;
/** The clocks of two leaders can differ by this time, ms. */
const CLOCK_SPREAD_MS = 5_000;

/** Returns the first position whose record is not older than `atMs`, by bisection. */
async function positionAt(partition: Partition, atMs: number): Promise<number> {
  let { firstPosition: low, committedPosition: high } = partition.status();
  while (high - low > BATCH_RECORDS) {
    const middle = Math.floor((low + high) / 2);
    const reader = partition.readRecords(middle);
    const [record] = await reader.next(1);
    reader.close();
    if (record === undefined || record.timestampMs >= atMs) high = middle;
    else low = middle;
  }
  return low;
}

function isAbout({ value }: AnyRecord, instance: number): boolean {
  return 'processInstanceKey' in value && value.processInstanceKey === instance;
}

/** Whether a record shows that the log has the beginning of an instance. Times cannot: a rebuilt history lacks the true start. */
function showsBeginning(record: AnyRecord, instance: number, firstPosition: number): boolean {
  if (record.valueType === 'INSTANCE_MOVE') return record.intent === 'ARRIVED' && record.value.instanceKeys.includes(instance);
  // The first variables are written with the command that activates the process.
  return record.intent === 'ELEMENT_ACTIVATING' && record.key === instance && record.sourcePosition >= firstPosition;
}

export async function recordsOfInstance(
  { processInstanceKey: key, startDate, endDate }: Item<'processInstances'>,
  context: GatewayContext,
  signal: AbortSignal,
): Promise<InstanceRecords | Refusal> {
  const { cluster, router } = context;
  const partition = router.ofKey(BigInt(key));
  if (isProblem(partition)) return partition;
  // Another broker may have the partition. Until it is asked, nothing is known of its log.
  await partition.refreshStatus();
  const origin = recordOrigin(cluster.clusterId, partition.id, cluster.version);
  const endMs = endDate === null ? Number.POSITIVE_INFINITY : Date.parse(endDate) + CLOCK_SPREAD_MS;
  const range = {
    from: await positionAt(partition, Date.parse(startDate) - CLOCK_SPREAD_MS),
    follow: false,
    batchMax: BATCH_RECORDS,
  };
  const found: string[] = [];
  let scanned = 0;
  const instance = counterOfKey(BigInt(key));
  const { firstPosition } = partition.status();
  let lacksBeginning = !beginsLog(firstPosition);
  let hasMore = false;
  for await (const records of committedRecords(partition, range, signal)) {
    for (const record of records) if (isAbout(record, instance)) found.push(recordJson(record, origin, withoutCredentials));
    scanned += records.length;
    lacksBeginning &&= !records.some((record) => showsBeginning(record, instance, firstPosition));
    const lastMs = records.at(-1)?.timestampMs ?? 0;
    hasMore = found.length > RECORDS_MAX || (scanned >= SCANNED_MAX && lastMs <= endMs);
    // In a busy log, the scan limit can be reached before the instance's start. That does not show that its beginning is missing.
    if (hasMore && found.length === 0 && lastMs <= Date.parse(startDate)) lacksBeginning = false;
    if (hasMore || lastMs > endMs) break;
  }
  return { isComplete: !lacksBeginning && !hasMore, lacksBeginning, hasMore, records: found.slice(0, RECORDS_MAX) };
}
