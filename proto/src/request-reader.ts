/** Bounds the work of decoding a request. An empty message takes two bytes on the wire, and a hundred times as many in memory. */
import { BinaryReader } from '@bufbuild/protobuf/wire';

/** Most messages in one request, at any depth. The largest valid request, 10,000 journal entries, has fewer than half as many. */
const MESSAGES_MAX = 100_000;
const MESSAGE_BYTES_MIN = 2;
const INVALID_ARGUMENT = 3;

/** Returns the input for a generated decoder, which then throws an error with the gRPC `code` INVALID_ARGUMENT at the limit. */
export function requestReader(bytes: Uint8Array): BinaryReader | Uint8Array {
  return bytes.length <= MESSAGES_MAX * MESSAGE_BYTES_MIN ? bytes : new CountingReader(bytes);
}

class CountingReader extends BinaryReader {
  #depth = 0;
  #messages = 0;

  /** The decoders of ts-proto increment this property at the start of each message, so its setter can count the messages. */
  get __tsProtoDecodeDepth(): number {
    return this.#depth;
  }

  set __tsProtoDecodeDepth(depth: number) {
    if (depth > this.#depth && ++this.#messages > MESSAGES_MAX) {
      const problem = `Expected at most ${MESSAGES_MAX} items in all lists of a request, but there are more: split the call. A batch may have 1000 items`;
      throw Object.assign(new RangeError(problem), { code: INVALID_ARGUMENT });
    }
    this.#depth = depth;
  }
}
