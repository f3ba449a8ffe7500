/** Huffman code of HPACK for header texts (RFC 7541, section 5.2 and appendix B). */
import { CODE_BITS } from './hpack-tables.ts';

const END_MARK = 256;
/** Entries of the decoder: next node, and flags that say what the step has found. */
const NODE_BITS = 9;
const NODE_MASK = (1 << NODE_BITS) - 1;
const FOUND = 1 << NODE_BITS;
const INVALID = 1 << (NODE_BITS + 1);
const BYTE_SHIFT = NODE_BITS + 2;

/** Codes by byte. */
const codes = canonicalCodes();
/**
 * The decoder reads four bits at a time: entry `node * 16 + bits` has the next node and the byte
 * that was found on the way, if any.
 */
const { steps, endings } = decodingSteps();

let scratch = Buffer.allocUnsafe(4096);

/** Returns the text, or undefined when the bytes are no valid code. */
export function decodeHuffman(bytes: Buffer, from: number, to: number): string | undefined {
  const lengthMax = Math.ceil(((to - from) * 8) / 5);
  if (scratch.length < lengthMax) scratch = Buffer.allocUnsafe(lengthMax);
  let node = 0;
  let length = 0;
  for (let at = from; at < to; at++) {
    const byte = bytes[at] ?? 0;
    const high = steps[(node << 4) | (byte >>> 4)] ?? INVALID;
    if ((high & FOUND) !== 0) scratch[length++] = high >>> BYTE_SHIFT;
    const low = steps[((high & NODE_MASK) << 4) | (byte & 15)] ?? INVALID;
    if ((low & FOUND) !== 0) scratch[length++] = low >>> BYTE_SHIFT;
    if (((high | low) & INVALID) !== 0) return undefined;
    node = low & NODE_MASK;
  }
  return endings[node] === 1 ? scratch.toString('latin1', 0, length) : undefined;
}

/** Returns how many bytes the code of a text takes. */
export function huffmanBytes(text: string): number {
  let bits = 0;
  for (let index = 0; index < text.length; index++) bits += CODE_BITS[text.charCodeAt(index) & 255] ?? 0;
  return Math.ceil(bits / 8);
}

/** Writes the code of a text and returns the position behind it. */
export function encodeHuffman(text: string, to: Buffer, at: number): number {
  let free = 8;
  let byte = 0;
  for (let index = 0; index < text.length; index++) {
    const symbol = text.charCodeAt(index) & 255;
    const code = codes[symbol] ?? 0;
    let left = CODE_BITS[symbol] ?? 0;
    while (left > 0) {
      const taken = Math.min(free, left);
      left -= taken;
      free -= taken;
      byte |= ((code >>> left) & ((1 << taken) - 1)) << free;
      if (free > 0) continue;
      to[at++] = byte;
      byte = 0;
      free = 8;
    }
  }
  // The rest of the last byte is filled with ones.
  if (free < 8) to[at++] = byte | ((1 << free) - 1);
  return at;
}

function canonicalCodes(): Uint32Array {
  const order = CODE_BITS.map((_, symbol) => symbol).sort((a, b) => (CODE_BITS[a] ?? 0) - (CODE_BITS[b] ?? 0) || a - b);
  const result = new Uint32Array(CODE_BITS.length);
  let code = 0;
  let bits = 0;
  for (const symbol of order) {
    const length = CODE_BITS[symbol] ?? 0;
    code <<= length - bits;
    bits = length;
    result[symbol] = code++;
  }
  return result;
}

/** Children of each inner node of the code's tree. A leaf is -1 minus its symbol. */
function codeTree(): number[] {
  const children = [0, 0];
  for (const [symbol, length] of CODE_BITS.entries()) {
    let node = 0;
    for (let bit = length - 1; bit >= 0; bit--) {
      const side = node * 2 + (((codes[symbol] ?? 0) >>> bit) & 1);
      if (bit === 0) children[side] = -1 - symbol;
      else {
        if (children[side] === 0) {
          children[side] = children.length / 2;
          children.push(0, 0);
        }
        node = children[side] ?? 0;
      }
    }
  }
  return children;
}

function decodingSteps(): { readonly steps: Int32Array; readonly endings: Uint8Array } {
  const children = codeTree();
  const nodes = children.length / 2;
  const table = new Int32Array(nodes * 16);
  for (let node = 0; node < nodes; node++) for (let bits = 0; bits < 16; bits++) table[node * 16 + bits] = step(children, node, bits);
  // A text may end with up to seven bits of the end mark, which are all ones.
  const valid = new Uint8Array(nodes);
  for (let node = 0, ones = 0; ones < 8; ones++) {
    valid[node] = 1;
    node = children[node * 2 + 1] ?? 0;
  }
  return { steps: table, endings: valid };
}

function step(children: readonly number[], from: number, bits: number): number {
  let node = from;
  let found = 0;
  for (let bit = 3; bit >= 0; bit--) {
    const next = children[node * 2 + ((bits >>> bit) & 1)] ?? 0;
    if (next === -1 - END_MARK) return INVALID;
    if (next < 0) found = FOUND | ((-1 - next) << BYTE_SHIFT);
    node = Math.max(next, 0);
  }
  return node | found;
}
