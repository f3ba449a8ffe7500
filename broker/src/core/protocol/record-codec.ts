/**
 * Records to bytes and back: a fixed header, then the value by its type's codec. The log adds
 * checksums; none here. The records of a batch refer to each other, see batch-codec.ts.
 */
import { ByteReader, ByteWriter } from './bytes.ts';
import { compileLookup } from './compile-lookup.ts';
import type { Field } from './field.ts';
import type { Reason } from './reasons.ts';
import { type AnyRecord, type CommandCaller, RANDOM_BYTES, RECORD_TYPES, REJECTION_TYPES, withCaller } from './record.ts';
import { type Intent, type ValueTypeName, valueTypeByNumber, valueTypes } from './value-types.ts';

/**
 * The first byte of a record is its form. A new form takes the next number, and readers refuse forms that they do not know. WIDE is the
 * last of the forms 1 to 3, which versions before 0.2 wrote, and in which each number takes eight bytes.
 */
const WIDE = 3;
/** A record that can be read alone. */
const ALONE = 4;
/** A record of a batch, which may need earlier ones of that batch. */
const IN_BATCH = 5;
/**
 * The version with which a data folder is marked. Versions 6 and 7 add no record form; they only make releases without feature levels
 * refuse the folder. Later releases check the folder's feature level instead.
 */
export const RECORD_FORMAT = 7;

/** Header bits: which optional parts follow. */
const HAS_REJECTION = 1;
const HAS_OPERATION = 2;
const HAS_REQUEST = 4;
const HAS_RANDOM_BYTES = 16;
const HAS_CALLER = 32;
const HAS_SOURCE = 64;
/** The record names an earlier one of its batch. What is not written is as in that one. */
const HAS_BASE = 128;
/**
 * The records that belong together go on in the next batch of the log: see {@link markContinued}.
 */
const IS_CONTINUED = 8;
/** Where the bits stand in a record. */
const BITS_AT = 1;
/** Where the type of a record stands, in front of its value type and its intent. */
const RECORD_TYPE_AT = 2;
const EVENT = 0;
const COMMAND = RECORD_TYPES.indexOf('COMMAND');
const NO_REJECTION = REJECTION_TYPES.indexOf('NULL_VAL');
/** A bit beside the type of a rejection: its typed reason follows its text, as JSON. */
const HAS_TYPED_REASON = 128;

/** An earlier record of the same batch, of the same value type, and where it begins. */
export interface BaseRecord {
  readonly start: number;
  readonly record: AnyRecord;
}

/** How records of one value type and intent are written. */
export interface RecordKind {
  readonly typeNumber: number;
  readonly intentNumber: number;
  readonly writeValue: Field<unknown>['write'];
}

const findKind = compileLookup<RecordKind>(
  Object.fromEntries(
    Object.entries(valueTypes).map(([name, { number: typeNumber, intents, codec }]) => {
      const { write: writeValue } = codec as unknown as Field<unknown>;
      const kinds = Object.entries<number>(intents).map(([intent, intentNumber]) => [intent, { typeNumber, intentNumber, writeValue }]);
      return [name, Object.fromEntries(kinds) as Record<string, RecordKind>];
    }),
  ),
);

/** Returns the kind of a record. Throws if its value type has no such intent. */
export function kindOf({ valueType, intent }: AnyRecord): RecordKind {
  const kind = findKind(valueType, intent);
  if (kind === undefined) throw new Error(`Expected an intent of ${valueType}, but got ${intent}`);
  return kind;
}

/** Returns the record that begins at a place in the same batch. `typeNumber`: of its value type. */
export type BaseAt = (start: number, typeNumber: number) => AnyRecord;

/** Appends one record to `out`. It can be read alone. */
export function writeRecord(out: ByteWriter, record: AnyRecord): void {
  write(out, record, ALONE, kindOf(record), undefined);
}

/**
 * Appends a record of a batch. Source, time and random bytes must be those of its base.
 */
export function writeBatchRecord(out: ByteWriter, record: AnyRecord, kind: RecordKind, base: BaseRecord | undefined): void {
  write(out, record, IN_BATCH, kind, base);
}

function write(out: ByteWriter, record: AnyRecord, form: number, kind: RecordKind, base: BaseRecord | undefined): void {
  const start = out.length;
  const flags = flagsOf(record, base);
  const recordType = record.recordType === 'EVENT' ? EVENT : RECORD_TYPES.indexOf(record.recordType);
  // Four single bytes, the lowest first.
  out.u32(form | (flags << 8) | (recordType << 16) | (kind.typeNumber << 24));
  out.byte(kind.intentNumber);
  if (base === undefined) writeOrigin(out, record);
  else {
    out.varint(start - base.start);
    out.varint(record.position - base.record.position);
    out.signed(record.key - base.record.key);
  }
  if (flags & HAS_REJECTION) writeRejection(out, record);
  if (flags & HAS_OPERATION) out.varint(record.operationReference);
  if (flags & HAS_REQUEST) out.varint(record.requestId);
  if (flags & HAS_RANDOM_BYTES) out.raw(record.randomBytes as Uint8Array);
  if (flags & HAS_CALLER) out.text(callerText(record) as string);
  kind.writeValue(out, record.value, base?.record.value);
}

function writeRejection(out: ByteWriter, { rejectionType, rejectionReason, typedReason }: AnyRecord): void {
  out.byte(REJECTION_TYPES.indexOf(rejectionType) | (typedReason === undefined ? 0 : HAS_TYPED_REASON));
  out.text(rejectionReason);
  if (typedReason !== undefined) out.text(JSON.stringify(typedReason));
}

function flagsOf(record: AnyRecord, base: unknown): number {
  const { rejectionType, operationReference, requestId, randomBytes, actor, tenantIds, sourcePosition } = record;
  const own = base !== undefined ? HAS_BASE : (randomBytes === undefined ? 0 : HAS_RANDOM_BYTES) | (sourcePosition < 0 ? 0 : HAS_SOURCE);
  return (
    own |
    (rejectionType === 'NULL_VAL' ? 0 : HAS_REJECTION) |
    (operationReference >= 0 ? HAS_OPERATION : 0) |
    (requestId > 0 ? HAS_REQUEST : 0) |
    (actor === undefined && tenantIds === undefined ? 0 : HAS_CALLER)
  );
}

/** Writes what a record with a base has in common with it. */
function writeOrigin(out: ByteWriter, { position, sourcePosition, key, timestampMs }: AnyRecord): void {
  out.varint(position);
  // The command that caused the record is mostly near.
  if (sourcePosition >= 0) out.signed(position - sourcePosition);
  out.varint(key + 1);
  out.varint(timestampMs);
}

/**
 * Marks the encoded record at `start`, the last of its batch, to say that records which belong with it follow in the next batch. Such a
 * chain of batches is atomic: if its last batch is missing, none counts. Otherwise half of the events of a command could be taken for all
 * of them. `goesOn` false: removes the mark.
 */
export function markContinued(out: ByteWriter, start: number, goesOn: boolean): void {
  out.patchBits(start + BITS_AT, IS_CONTINUED, goesOn);
}

/** Whether an encoded record carries the mark of {@link markContinued}. */
export function isContinued(bytes: Uint8Array): boolean {
  return ((bytes[BITS_AT] ?? 0) & IS_CONTINUED) !== 0;
}

const scratch = new ByteWriter();

/** One record as bytes of its own. */
export function encodeRecord(record: AnyRecord): Uint8Array {
  scratch.reset();
  writeRecord(scratch, record);
  return scratch.take();
}

/**
 * Returns a number for the value type and the intent of an encoded event; -1 for a command or a
 * rejection. With it, a reader can skip records without decoding them. `start`: where the record begins.
 */
export function eventNumberOf(bytes: Uint8Array, start = 0): number {
  const at = start + RECORD_TYPE_AT;
  return bytes[at] === EVENT ? (bytes[at + 1] ?? 0) * 0x100 + (bytes[at + 2] ?? 0) : -1;
}

export function isCommand(bytes: Uint8Array, start: number): boolean {
  return bytes[start + RECORD_TYPE_AT] === COMMAND;
}

/** Returns the number of the value type of an encoded record. */
export function typeNumberOf(bytes: Uint8Array, start: number): number {
  return bytes[start + RECORD_TYPE_AT + 1] ?? 0;
}

/** Whether an encoded record is a command that says who gave it, or its rejection. */
export function hasCaller(bytes: Uint8Array, start = 0): boolean {
  return ((bytes[start + BITS_AT] ?? 0) & HAS_CALLER) !== 0;
}

/** Returns the number that {@link eventNumberOf} gives for an intent. */
export function eventNumber<T extends ValueTypeName>(valueType: T, intent: Intent<T>): number {
  const { number, intents } = valueTypes[valueType];
  return number * 0x100 + ((intents as Record<string, number>)[intent] ?? 0);
}

/** Whether an encoded record is one of a batch that may repeat parts of earlier ones. */
export function isInBatch(bytes: Uint8Array, start: number): boolean {
  return bytes[start] === IN_BATCH;
}

/** Whether an encoded record needs an earlier one of its batch. */
export function hasBase(bytes: Uint8Array, start: number): boolean {
  return ((bytes[start + BITS_AT] ?? 0) & HAS_BASE) !== 0;
}

/** Reads one record; throws RangeError for bytes of a newer version or an unknown type. */
export function decodeRecord(bytes: Uint8Array): AnyRecord {
  return readRecord(new ByteReader(bytes));
}

/**
 * Reads the next record of `input`. See {@link decodeRecord}. Records of a batch need `baseAt`. `reused`: a record of the same value type,
 * which is overwritten with its value; neither record may have a caller (`actor` or `tenantIds`).
 */
export function readRecord(input: ByteReader, baseAt?: BaseAt, reused?: AnyRecord): AnyRecord {
  const start = input.position;
  const version = readVersion(input);
  const flags = input.byte();
  const recordType = RECORD_TYPES[input.byte()] ?? 'EVENT';
  const typeNumber = input.byte();
  const type = valueTypeByNumber(typeNumber);
  if (type === undefined) throw new RangeError(`Expected a known value type, but found number ${typeNumber}: written by a newer Millrace`);
  const intentNumber = input.byte();
  const intent = type.intents[intentNumber];
  if (intent === undefined)
    throw new RangeError(`Expected a known intent of ${type.name}, but found number ${intentNumber}: written by a newer Millrace`);
  const base = flags & HAS_BASE ? baseAt?.(start - input.varint(), typeNumber) : undefined;
  let position: number;
  let sourcePosition: number;
  let key: number;
  let timestampMs: number;
  if (base !== undefined) {
    ({ sourcePosition, timestampMs } = base);
    position = base.position + input.varint();
    key = base.key + input.signed();
  } else if (version > WIDE) {
    position = input.varint();
    sourcePosition = flags & HAS_SOURCE ? position - input.signed() : -1;
    key = input.varint() - 1;
    timestampMs = input.varint();
  } else [position, sourcePosition, key, timestampMs] = [input.u64(), input.u64() - 1, input.u64() - 1, input.u64()];
  const rejection = flags & HAS_REJECTION ? input.byte() : NO_REJECTION;
  const rejectionType = REJECTION_TYPES[rejection & ~HAS_TYPED_REASON] ?? 'NULL_VAL';
  const rejectionReason = flags & HAS_REJECTION ? input.text() : '';
  const typedReason = rejection & HAS_TYPED_REASON ? (JSON.parse(input.text()) as Reason) : undefined;
  const operationReference = flags & HAS_OPERATION ? input.varint() : -1;
  const requestId = flags & HAS_REQUEST ? input.varint() : 0;
  const randomBytes = flags & HAS_RANDOM_BYTES ? input.raw(RANDOM_BYTES) : base?.randomBytes;
  const caller = flags & HAS_CALLER ? callerOf(input.text()) : undefined;
  const value = type.codec.read(input, base?.value, reused?.value);
  if (reused !== undefined && typedReason === reused.typedReason) {
    const target: Partial<Record<keyof AnyRecord, unknown>> = reused;
    target.position = position;
    target.sourcePosition = sourcePosition;
    target.key = key;
    target.timestampMs = timestampMs;
    target.recordType = recordType;
    target.intent = intent;
    target.rejectionType = rejectionType;
    target.rejectionReason = rejectionReason;
    target.operationReference = operationReference;
    target.requestId = requestId;
    target.randomBytes = randomBytes;
    return reused;
  }
  // In the order every record has, so that all records have one hidden class.
  const record = {
    position,
    sourcePosition,
    key,
    timestampMs,
    recordType,
    valueType: type.name,
    intent,
    rejectionType,
    rejectionReason,
    operationReference,
    requestId,
    randomBytes,
    value,
  } as AnyRecord;
  return caller === undefined && typedReason === undefined ? record : withRareMembers(record, caller, typedReason);
}

function readVersion(input: ByteReader): number {
  const version = input.byte();
  if (version <= IN_BATCH) return version;
  throw new RangeError(`Expected a record of version <= ${IN_BATCH}, but found ${version}: written by a newer Millrace`);
}

function withRareMembers(record: AnyRecord, caller: CommandCaller | undefined, typedReason: Reason | undefined): AnyRecord {
  return withCaller(typedReason === undefined ? record : { ...record, typedReason }, caller ?? {});
}

/** Stands for all tenants. No id has this character. */
const ALL_TENANTS = '*';

/**
 * Encodes who gave a command as one string. Usually that is the actor's name alone. If the command is limited to some tenants, the string
 * is a line break, the tenant ids, and then another line break and the name.
 */
function callerText({ actor, tenantIds }: CommandCaller): string | undefined {
  if (tenantIds === undefined && actor?.startsWith('\n') !== true) return actor;
  const tenants = `\n${tenantIds?.join(' ') ?? ALL_TENANTS}`;
  return actor === undefined ? tenants : `${tenants}\n${actor}`;
}

function callerOf(text: string): CommandCaller {
  if (!text.startsWith('\n')) return { actor: text };
  const [, tenants = '', ...name] = text.split('\n');
  const actor = name.length === 0 ? undefined : name.join('\n');
  return { actor, tenantIds: tenants === ALL_TENANTS ? undefined : tenants.split(' ').filter((id) => id !== '') };
}
