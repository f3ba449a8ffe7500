/** Decodes the records that an exporter asked for. */

import { withoutCredentials } from '@millrace/proto/redaction';
import { BatchReader } from '../../../core/protocol/batch-codec.ts';
import { expandRecord } from '../../../core/protocol/expand-record.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import type { AnyRecord, RecordType } from '../../../core/protocol/record.ts';
import { eventNumberOf } from '../../../core/protocol/record-codec.ts';
import { type RecordOrigin, recordJson } from '../../../core/protocol/record-json.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import type { PackedRecords } from '../../partition/replica/records/packed-records.ts';
import type { ExportedPartition, ExportedRecord, KnownRecord } from './exporter.ts';
import type { ExporterSpec } from './exporter-spec.ts';

export type SelectRecords = (packed: readonly PackedRecords[], isSnapshot: boolean) => Iterable<ExportedRecord>;

const TYPE_OF_OPTION = { event: 'EVENT', command: 'COMMAND', rejection: 'COMMAND_REJECTION' } as const satisfies Record<string, RecordType>;

/** Describes a target's last record when only its position is known. Undefined if the target has none. */
export function lastRecordOf(position: number | undefined): KnownRecord | undefined {
  return position === undefined || position === 0 ? undefined : { position, timestampMs: undefined };
}

/** Reads the position and time from an exported record's JSON, to compare them with the log. Undefined if the JSON is no record. */
export function knownRecordIn(json: string): KnownRecord | undefined {
  const [, position, source, timestampMs] = /"position":(\d+),"sourceRecordPosition":(-?\d+),.*?"timestamp":(\d+)/.exec(json) ?? [];
  if (position === undefined) return undefined;
  // The records of a snapshot have no source, and another time than the record in the log.
  return { position: Number(position), timestampMs: source === '-1' ? undefined : Number(timestampMs) };
}

/** Returns the function that selects and decodes the records of a partition for one exporter. */
export function recordSelection(
  { spec, brokerVersion }: { readonly spec: Pick<ExporterSpec, 'recordTypes' | 'valueTypes'>; readonly brokerVersion: string },
  { partitionId, number, deploymentPartition }: ExportedPartition,
): SelectRecords {
  const types = new Set<RecordType>(spec.recordTypes.map((option) => TYPE_OF_OPTION[option]));
  const wantedValues = new Set(spec.valueTypes);
  const isOnlyEvents = types.size === 1 && types.has('EVENT');
  const origin: RecordOrigin = { partition: number, deploymentPartition, partitionId, brokerVersion };
  return function* select(packed, isSnapshot) {
    for (const piece of packed) {
      for (const record of recordsOf(piece, isOnlyEvents)) {
        const { position, timestampMs, recordType, valueType, intent } = record;
        if (!types.has(recordType) || (wantedValues.size > 0 && !wantedValues.has(valueType))) continue;
        const owner = valueTypes[valueType].keyOwner === 'deployment' ? deploymentPartition : number;
        const key = String(wireKey(owner, record.key));
        // All records of a snapshot have the same position.
        const id = `${partitionId}-${position}${isSnapshot ? `-${valueType}-${key}` : ''}`;
        yield {
          id,
          brokerVersion,
          partitionId,
          position,
          key,
          timestampMs,
          recordType,
          valueType,
          intent,
          json: recordJson(record, origin, withoutCredentials),
        };
      }
    }
  };
}

function* recordsOf({ bytes, start, firstPosition }: PackedRecords, isOnlyEvents: boolean): Iterable<AnyRecord> {
  const reader = new BatchReader(bytes, start);
  while (reader.next()) {
    if (isOnlyEvents && eventNumberOf(bytes, reader.start) < 0) continue;
    const record = reader.record();
    if (record.valueType !== 'PLAIN_RUN' && record.valueType !== 'RUN_ID') yield record;
    else yield* expandRecord(record).filter(({ position }) => position >= firstPosition);
  }
}
