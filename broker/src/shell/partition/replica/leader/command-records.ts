/** Turns commands into the records of the log. */
import { type AnyCommand, type AnyRecord, RANDOM_BYTES, withCaller } from '../../../../core/protocol/record.ts';
import type { Random } from '../../../platform/random.ts';

/**
 * Makes the records of commands. Each carries a time stamp and random bytes, the same for a whole batch, so that the engine gets the same
 * result whenever it processes the command.
 */
export class CommandRecords {
  readonly #random: Random;
  #timestampMs = 0;
  #randomBytes: Uint8Array | undefined;

  constructor(random: Random) {
    this.#random = random;
  }

  /** `timestampMs`: the time of the next commands, in milliseconds since 1970. */
  beginBatch(timestampMs: number): void {
    this.#timestampMs = timestampMs;
    this.#randomBytes = undefined;
  }

  /** Returns a record without a position. `requestId` is 0 when nobody waits for the answer. */
  of(command: AnyCommand, requestId: number, sourcePosition = -1): AnyRecord {
    this.#randomBytes ??= this.#random.bytes(RANDOM_BYTES);
    return commandRecordOf(command, requestId, this.#timestampMs, sourcePosition, this.#randomBytes);
  }
}

export function commandRecordOf(
  command: AnyCommand,
  requestId: number,
  timestampMs: number,
  sourcePosition = -1,
  randomBytes?: Uint8Array,
): AnyRecord {
  // All records have their members in this order, so the engine sees one object shape. Spreading
  // takes ten times as long.
  const record = {
    position: 0,
    sourcePosition,
    key: command.key,
    timestampMs,
    recordType: 'COMMAND',
    valueType: command.valueType,
    intent: command.intent,
    rejectionType: 'NULL_VAL',
    rejectionReason: '',
    operationReference: command.operationReference ?? -1,
    requestId,
    randomBytes,
    value: command.value,
  } as AnyRecord;
  return withCaller(record, command);
}
