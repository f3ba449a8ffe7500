/**
 * Decodes protobuf messages with fewer allocations than the stock reader. The items of a batch repeat most of their short strings, such as
 * job type, process id and tenant, so a small cache lets them share one string object.
 */
import { BinaryReader } from '@bufbuild/protobuf/wire';

/** What ts-proto generates for a message, as far as it is needed here. */
export interface MessageDecoder<T> {
  decode(input: BinaryReader): T;
}

/** Longest string that is remembered, bytes. */
const SHORT_STRING_MAX_BYTES = 48;
const RECENT_STRINGS = 256;
/** The last short string for each hash. */
const recent = Array<string>(RECENT_STRINGS).fill('');

/** Throws what the generated decoder throws. */
export function decodeMessage<T>(codec: MessageDecoder<T>, bytes: Buffer): T {
  return codec.decode(new SharingReader(bytes));
}

class SharingReader extends BinaryReader {
  readonly #bytes: Buffer;

  constructor(bytes: Buffer) {
    super(bytes);
    this.#bytes = bytes;
  }

  override string(): string {
    const bytes = this.#bytes;
    const length = this.uint32();
    const start = this.pos;
    const end = (this.pos += length);
    if (end > this.len) throw new RangeError('premature EOF');
    if (length > SHORT_STRING_MAX_BYTES) return bytes.toString('utf8', start, end);
    let hash = 0;
    for (let index = start; index < end; index += 1) hash = (hash * 31 + (bytes[index] ?? 0)) % RECENT_STRINGS;
    const known = recent[hash] ?? '';
    return known.length === length && isAsciiAt(known, bytes, start) ? known : (recent[hash] = bytes.toString('utf8', start, end));
  }
}

function isAsciiAt(text: string, bytes: Buffer, start: number): boolean {
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    if (code > 0x7f || code !== bytes[start + index]) return false;
  }
  return true;
}
