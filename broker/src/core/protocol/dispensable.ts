/** Parts of commands that are dropped below their feature level, because the command means something without them. */
import type { AnyCommand } from './record.ts';
import { instanceRows, isEmpty } from './values/instance-rows.ts';

/** Returns the command without such a part; undefined if it has none. */
export function withoutDispensable(command: AnyCommand): AnyCommand | undefined {
  // The days of a backfill are then those of UTC.
  if (command.valueType === 'SCHEDULE' && (command.value.isFromDate || command.value.isToDate))
    return { ...command, value: { ...command.value, isFromDate: false, isToDate: false } };
  // Such a cluster keeps no failed runs in its state, so it has no limit for them. Only the gateway links a retry there.
  if (command.valueType === 'PROCESS_INSTANCE_CREATION' && (command.value.enqueued.edition !== 0 || command.value.enqueued.retryOf >= 0n))
    return { ...command, value: { ...command.value, output: [], enqueued: { ...command.value.enqueued, edition: 0, retryOf: -1n } } };
  if (command.valueType === 'JOB' && command.value.stackTrace !== '') return { ...command, value: { ...command.value, stackTrace: '' } };
  if (command.valueType === 'JOURNAL' && command.value.stayMs > 0) return { ...command, value: { ...command.value, stayMs: 0 } };
  if (command.valueType !== 'INSTANCE_MOVE') return undefined;
  const [{ rowsOfLevel3, rowsOfLevel4, rowsOfLevel5 }, none] = [command.value, instanceRows.initial];
  if ([rowsOfLevel3, rowsOfLevel4, rowsOfLevel5].every(isEmpty)) return undefined;
  return { ...command, value: { ...command.value, rowsOfLevel3: none, rowsOfLevel4: none, rowsOfLevel5: none } };
}
