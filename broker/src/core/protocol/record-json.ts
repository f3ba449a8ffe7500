/**
 * Formats records as JSON in the shape that Zeebe's exporters write. The text is built by hand so that keys keep all their digits: they
 * exceed 2^53 from partition 4 on.
 */
import type { Field, KeyDigits } from './field.ts';
import { partitionNumber, wireKey } from './key.ts';
import type { AnyRecord } from './record.ts';
import { valueTypes } from './value-types.ts';

/** Version of the JSON shape; consumers of records read it. */
const JSON_VERSION = 1;

/** Where a record comes from, for its key digits and header. */
export interface RecordOrigin {
  /** The partition number in the keys of this partition, see `partitionNumber`. */
  readonly partition: number;
  /** The partition number of the deployment partition of the same cluster. */
  readonly deploymentPartition: number;
  /** As operators count partitions: from 1. */
  readonly partitionId: number;
  readonly brokerVersion: string;
}

/** The origin of the records of one partition. `partitionId` counts from 1. */
export function recordOrigin(clusterId: number, partitionId: number, brokerVersion: string): RecordOrigin {
  const partition = partitionNumber(clusterId, partitionId);
  return { partition, deploymentPartition: partitionNumber(clusterId, 1), partitionId, brokerVersion };
}

/** The digits of keys in JSON, for one origin. */
export function keyDigits(origin: RecordOrigin, redact?: KeyDigits['redact']): KeyDigits {
  return {
    redact,
    local: (counter) => String(wireKey(origin.partition, counter)),
    definition: (counter) => String(wireKey(origin.deploymentPartition, counter)),
  };
}

/** One record as one JSON object, no line break in it. `redact` removes credentials from the errors in it. */
export function recordJson(record: AnyRecord, origin: RecordOrigin, redact?: KeyDigits['redact']): string {
  const digits = keyDigits(origin, redact);
  const type = valueTypes[record.valueType];
  const key = type.keyOwner === 'deployment' ? digits.definition(record.key) : digits.local(record.key);
  const value = (type.codec as unknown as Field<unknown>).json(record.value, digits);
  const authorizations = record.actor === undefined ? '{}' : `{"authorized_username":${JSON.stringify(record.actor)}}`;
  // `join` makes one flat text. With `+` it would be a tree of a hundred pieces, which each garbage collection copies.
  return [
    `{"partitionId":${origin.partitionId},"position":${record.position},"sourceRecordPosition":${record.sourcePosition},"key":${key},"timestamp":${record.timestampMs}`,
    `,"recordType":"${record.recordType}","valueType":"${record.valueType}","intent":"${record.intent}","rejectionType":"${record.rejectionType}"`,
    `,"rejectionReason":${JSON.stringify(record.rejectionReason)},"brokerVersion":"${origin.brokerVersion}","recordVersion":${JSON_VERSION}`,
    `,"operationReference":${record.operationReference},"authorizations":${authorizations},"value":${value}}`,
  ].join('');
}
