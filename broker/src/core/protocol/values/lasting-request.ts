/**
 * Declares the records of *lasting* request ids: those of enqueued jobs that a partition remembers for a day, and not only for minutes. The
 * partition stores its first answer, so that a repeated request gets the same run instead of a second one.
 */
import { type FieldValue, flag, int, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** How long a lasting request id is remembered at least. Milliseconds. */
export const LASTING_REQUEST_KEPT_MS = 24 * 3_600_000;

/**
 * When a job has an id or a sequence, the request id in its command ends with the job's number within the request. A lasting request id
 * ends with this suffix instead.
 */
export const LASTING_PART = '\nlasting';

/** The first answer to a request. It has only hashes of the caller's texts, so an erasure need not find it, and its size is fixed. */
export const firstAnswer = shape({
  digest: text(),
  tenantId: text('<default>'),
  atMs: int(),
  /** Hashes of the request's routing key, by which the row follows that key to its partition (`messageHash`) and its cluster (`hashed`). */
  partitionHash: int(),
  routedBy: shape({ hash: int(), namedCluster: int(-1) }),
  runKey: remoteKey(),
  isRepeated: flag(),
  isStopped: flag(),
  /**
   * Detects a request id that is reused with another input. It is two hashes, joined by a colon: one of the positions at which the input
   * has values that a payload codec has encoded, and one of the rest of the input. Empty: unknown.
   */
  inputDigest: since(6, text()),
});

export type FirstAnswer = FieldValue<typeof firstAnswer>;

/** LASTING_REQUEST: the partition remembers `answer` under the key of the record, or forgets the answers with these `keys`. */
export const lastingRequest = valueType({
  number: 244,
  level: 5,
  intents: { REMEMBERED: 0, FORGET: 1, FORGOTTEN: 2 },
  fields: { answer: firstAnswer, keys: list(int()) },
});
