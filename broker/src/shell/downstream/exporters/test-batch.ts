/** Batches of records for the tests of exporters. */

import type { AnyRecord } from '../../../core/protocol/record.ts';
import { encodeRecord } from '../../../core/protocol/record-codec.ts';
import { type ValueTypeName, valueTypes } from '../../../core/protocol/value-types.ts';
import { packEntries } from '../../partition/log/batch.ts';
import { recordSelection } from './exported-records.ts';
import type { BrokerBatch, ExportedRecord } from './exporter.ts';

/** One event of a batch. What is missing has its initial value. */
export interface TestEvent {
  readonly valueType: string;
  readonly intent: string;
  /** Members of the value, as the record has them. */
  readonly value?: object;
  /** Milliseconds since 1970. Default 0. */
  readonly timestampMs?: number;
}

/** A batch that remembers what the exporter has done with it. */
export interface TestBatch extends BrokerBatch {
  /** The calls of `deadLetter`. Nothing is written to a file. */
  readonly deadLetters: readonly { readonly record: ExportedRecord; readonly reason: string }[];
}

/**
 * Returns a batch as the broker would pass it to an exporter. `firstPosition`: position of the first
 * event, by default 1. Pass a batch twice to see what the exporter does after a crash.
 *
 * ```js
 * const exporter = createExporter({ name: 'test', options: {}, folder: '.', log: console });
 * await exporter.export(testBatch([{ valueType: 'INCIDENT', intent: 'CREATED', value: { errorMessage: 'no' } }]));
 * ```
 */
export function testBatch(events: readonly TestEvent[], firstPosition = 1): TestBatch {
  const entries = events.map((event, index) => {
    const position = firstPosition + index;
    return { position, bytes: encodeRecord(recordOf(event, position)) };
  });
  const lastPosition = firstPosition + events.length - 1;
  const packed = [{ firstPosition, lastPosition, term: 1, bytes: new Uint8Array(packEntries(entries).body), start: 0 }];
  const partition = { partitionId: 1, number: 1, deploymentPartition: 1 };
  const select = recordSelection({ spec: { recordTypes: ['event'], valueTypes: [] }, brokerVersion: 'test' }, partition);
  const deadLetters: TestBatch['deadLetters'][number][] = [];
  return {
    partition,
    firstPosition,
    lastPosition,
    term: 1,
    snapshot: 'no',
    packed,
    records: () => select(packed, false),
    deadLetter: (record, reason) => void deadLetters.push({ record, reason }),
    deadLetters,
  };
}

function recordOf({ valueType, intent, value = {}, timestampMs = 0 }: TestEvent, position: number): AnyRecord {
  if (!(valueType in valueTypes)) throw new Error(`Expected a value type such as INCIDENT, but got '${valueType}'`);
  const { codec, intents } = valueTypes[valueType as ValueTypeName];
  if (!(intent in intents)) throw new Error(`Expected one of ${Object.keys(intents).join(', ')}, but got '${intent}'`);
  return {
    position,
    sourcePosition: position - 1,
    key: position,
    timestampMs,
    recordType: 'EVENT',
    valueType,
    intent,
    rejectionType: 'NULL_VAL',
    rejectionReason: '',
    operationReference: -1,
    requestId: 0,
    value: (codec as { complete(draft: object): object }).complete(value),
  } as AnyRecord;
}
