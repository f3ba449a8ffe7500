/**
 * The rejection of a command whose correlation key or request id belongs to another partition. It changes
 * nothing, and names the partition at which the gateway repeats the command.
 */

import { reasonOfRecord } from './legacy-texts.ts';
import { type AnyRecord, type Rejection, rejection } from './record.ts';

export function redirection(partitionId: number): Rejection {
  const text = `Expected a correlation key or a request id of this partition, but it belongs to partition ${partitionId}`;
  return rejection('INVALID_STATE', text, { name: 'WRONG_PARTITION', partitionId });
}

/** Id of the partition at which a command must be repeated. Undefined if the record is its final answer. */
export function redirectedTo(record: AnyRecord): number | undefined {
  const reason = record.rejectionType === 'INVALID_STATE' ? reasonOfRecord(record) : undefined;
  return reason?.name === 'WRONG_PARTITION' ? reason.partitionId : undefined;
}
