/** Records about the request ids of enqueued jobs that their callers want to be remembered for long. */
import { type FieldValue, flag, int, list, remoteKey, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** How long a lasting request id is remembered at least. Milliseconds. */
export const LASTING_REQUEST_KEPT_MS = 24 * 3_600_000;

/** The request id of a command for an id or a sequence ends with the number of its part, or with this if it is a lasting one. */
export const LASTING_PART = '\nlasting';

/** The first answer to a request. It has only hashes of the caller's texts, so an erasure need not find it, and its size is fixed. */
export const firstAnswer = shape({
  digest: text(),
  tenantId: text('<default>'),
  atMs: int(),
  /** Of the routing key of the request: see `messageHash` and `HashedRoutingKey`. */
  partitionHash: int(),
  routedBy: shape({ hash: int(), namedCluster: int(-1) }),
  runKey: remoteKey(),
  isRepeated: flag(),
  isStopped: flag(),
  /** A hash of where the input has values of a codec, a colon, and a hash of the rest. Empty: unknown. */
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
