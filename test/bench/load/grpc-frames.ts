/**
 * Reads and writes gRPC messages on a stream: one byte for "not compressed", the length and the
 * message (gRPC over HTTP/2, "Length-Prefixed-Message").
 */

/** Bytes in front of each message. */
const PREFIX_BYTES = 5;

/** A message with its prefix. */
export function framed(message: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  bytes[0] = 0;
  bytes.writeUInt32BE(message.length, 1);
  bytes.set(message, PREFIX_BYTES);
  return bytes;
}

/** Returns a function that takes the pieces of a stream, and calls back for each whole message, without its prefix. */
export function messageReader(received: (message: Buffer) => void): (chunk: Buffer) => void {
  let rest: Buffer | undefined;
  return (chunk) => {
    const bytes = rest === undefined ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    while (bytes.length - at >= PREFIX_BYTES) {
      const end = at + PREFIX_BYTES + bytes.readUInt32BE(at + 1);
      if (end > bytes.length) break;
      received(bytes.subarray(at + PREFIX_BYTES, end));
      at = end;
    }
    rest = at === bytes.length ? undefined : bytes.subarray(at);
  };
}
