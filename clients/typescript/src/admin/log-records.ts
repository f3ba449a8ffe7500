/** Reads the records of the partitions' logs. */
import { RecordsService, RecordType, type Record as WireRecord } from '@millrace/proto/v1/records';
import { iterateStream } from '../calls/iterate-stream.ts';
import type { Transport } from '../calls/transport.ts';
import { type PositionToken, tokensToWire } from '../values/position-token.ts';
import type { ClusterCommands } from './cluster-commands.ts';

/** Which records to read. */
export interface FollowRecordsRequest {
  /** Default: all. */
  readonly partitionIds?: readonly number[] | undefined;
  /** Reads the records behind these positions. Default: from the first record in the log. */
  readonly after?: readonly PositionToken[] | undefined;
  /** true: wait for new records. Default: false, end at the end of the log. */
  readonly follow?: boolean | undefined;
  /** Default: all. */
  readonly recordTypes?: readonly ('COMMAND' | 'EVENT' | 'COMMAND_REJECTION')[] | undefined;
  /** Value types such as 'JOB'. Default: all. */
  readonly valueTypes?: readonly string[] | undefined;
  /** Reads only the records of this process instance. Default: all records. */
  readonly processInstanceKey?: string | undefined;
  /** Whether `json` is filled. Default: true. */
  readonly includeJson?: boolean | undefined;
}

/** A record of a log. Positions and keys are decimal digits. */
export interface LogRecord {
  readonly partitionId: number;
  readonly position: string;
  readonly sourcePosition: string;
  readonly key: string;
  /** ms since the epoch. */
  readonly timestampMs: number;
  readonly recordType: 'COMMAND' | 'EVENT' | 'COMMAND_REJECTION';
  readonly valueType: string;
  readonly intent: string;
  /** '' unless the record is a rejection. */
  readonly rejectionType: string;
  readonly rejectionReason: string;
  /**
   * The record in the JSON form of Zeebe's exporters; '' when it was not requested. `parseJson`
   * keeps all digits.
   */
  readonly json: string;
}

const RECORD_TYPES = {
  COMMAND: RecordType.RECORD_TYPE_COMMAND,
  EVENT: RecordType.RECORD_TYPE_EVENT,
  COMMAND_REJECTION: RecordType.RECORD_TYPE_COMMAND_REJECTION,
} as const;
const RECORD_TYPE_NAMES: Readonly<Record<number, LogRecord['recordType']>> = {
  [RecordType.RECORD_TYPE_COMMAND]: 'COMMAND',
  [RecordType.RECORD_TYPE_EVENT]: 'EVENT',
  [RecordType.RECORD_TYPE_COMMAND_REJECTION]: 'COMMAND_REJECTION',
};

/** Creates the command on top of a transport. */
export function recordCommands(transport: Transport): Pick<ClusterCommands, 'followRecords'> {
  return {
    followRecords(request = {}, options) {
      const message = {
        partitionIds: [...(request.partitionIds ?? [])],
        after: tokensToWire(request.after ?? []),
        follow: request.follow ?? false,
        recordTypes: (request.recordTypes ?? []).map((name) => RECORD_TYPES[name]),
        valueTypes: [...(request.valueTypes ?? [])],
        processInstanceKey: BigInt(request.processInstanceKey ?? 0),
        includeJson: request.includeJson ?? true,
        batchMax: 0,
      };
      return iterateStream(
        () => transport.serverStream(RecordsService.follow, message, undefined, options),
        (answer) => answer.records.map(recordFromWire),
        options?.signal,
      );
    },
  };
}

function recordFromWire(record: WireRecord): LogRecord {
  return {
    partitionId: record.partitionId,
    position: record.position.toString(),
    sourcePosition: record.sourcePosition.toString(),
    key: record.key.toString(),
    timestampMs: Number(record.timestampMs),
    recordType: RECORD_TYPE_NAMES[record.recordType] ?? 'EVENT',
    valueType: record.valueType,
    intent: record.intent,
    rejectionType: record.rejectionType,
    rejectionReason: record.rejectionReason,
    json: record.json,
  };
}
