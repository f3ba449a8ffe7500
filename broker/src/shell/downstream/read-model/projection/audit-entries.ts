/** Writes the history's audit entries: which person gave which command, and whether the broker rejected it. */
import { reasonOfRecord } from '../../../../core/protocol/legacy-texts.ts';
import type { AnyRecord, RecordOf } from '../../../../core/protocol/record.ts';
import { keyOrNull, type Tables } from './tables.ts';

/** The key of what a command is about: the instance if it names one. */
function targetOf({ key, value }: AnyRecord): number {
  const { processInstanceKey, scopeKey } = value as { readonly processInstanceKey?: unknown; readonly scopeKey?: unknown };
  // Keys of other partitions are no numbers.
  return [processInstanceKey, scopeKey].find((one): one is number => typeof one === 'number' && one > 0) ?? key;
}

/** Some queries are commands, because only the engine can answer them. */
function isQuery({ valueType, intent }: AnyRecord): boolean {
  if (intent === 'GET_JOURNAL' || intent === 'READ' || intent === 'REFER') return true;
  return valueType === 'SCHEDULE' || valueType === 'RUN' ? intent === 'GET' : QUERIES.has(valueType);
}

const QUERIES: ReadonlySet<AnyRecord['valueType']> = new Set(['SCHEDULE_LIST', 'JOB_LIMIT_USE', 'KEY_LOOKUP', 'INSTANCE_WATCH']);

/** Whether the gateway retries the command after this rejection, so that the person never sees it. It then gets no audit entry. */
function isRepeated(rejection: AnyRecord): boolean {
  const name = reasonOfRecord(rejection)?.name;
  const isOfJob =
    rejection.valueType === 'SCHEDULE'
      ? rejection.value.settings.jobType !== ''
      : rejection.intent === 'ENQUEUE' || rejection.intent === 'SEND';
  // The first three reroute the command. The last deploys the generated process of a new job type, and then repeats the command.
  return name === 'WRONG_PARTITION' || name === 'NOT_HELD' || name === 'HELD_ELSEWHERE' || (name === 'DEFINITION_NOT_FOUND' && isOfJob);
}

/** Projects a command of a person, or its rejection. */
export function projectAuditEntry(tables: Tables, record: AnyRecord): void {
  const { position, sourcePosition, recordType, rejectionReason, actor, valueType, intent, timestampMs } = record;
  if (recordType === 'COMMAND_REJECTION')
    return isRepeated(record)
      ? tables.auditEntries.delete(sourcePosition)
      : tables.auditEntries.change(sourcePosition, { refusal: rejectionReason });
  // A command without an actor only names the tenants that it may use, so there is no person to record.
  if (actor === undefined || isQuery(record)) return;
  tables.addAuditEntry(position, {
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
  if (tables.isAuditEntry(sourcePosition)) tables.auditEntries.change(sourcePosition, { instance: value.processInstanceKey });
}
