/** Projects the commands of people: who did what, and whether the broker refused it. */
import type { AnyRecord, RecordOf } from '../../../../core/protocol/record.ts';
import { keyOrNull, type Tables } from './tables.ts';

/** The key of what a command is about: the instance if it names one. */
function targetOf({ key, value }: AnyRecord): number {
  const { processInstanceKey, scopeKey } = value as { readonly processInstanceKey?: unknown; readonly scopeKey?: unknown };
  // Keys of other partitions are no numbers.
  return [processInstanceKey, scopeKey].find((one): one is number => typeof one === 'number' && one > 0) ?? key;
}

/** Projects a command of a person, or its rejection. */
export function projectDeed(tables: Tables, record: AnyRecord): void {
  const { position, sourcePosition, recordType, rejectionReason, actor, valueType, intent, timestampMs } = record;
  if (recordType === 'COMMAND_REJECTION') return tables.deeds.change(sourcePosition, { refusal: rejectionReason });
  // Only the tenants of the command are known.
  if (actor === undefined) return;
  tables.deed(position, {
    key: position,
    actor,
    value_type: valueType,
    intent,
    target: keyOrNull(targetOf(record)),
    instance: null,
    at: timestampMs,
    refusal: null,
  });
}

/** The command of a person has created an instance. */
export function instanceCreated(tables: Tables, { sourcePosition, value }: RecordOf<'PROCESS_INSTANCE_CREATION'>): void {
  if (tables.isDeed(sourcePosition)) tables.deeds.change(sourcePosition, { instance: value.processInstanceKey });
}
