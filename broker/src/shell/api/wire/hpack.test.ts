/** Header blocks: what one side writes the other reads, for our encoder and for Node's. */
import { connect } from 'node:http2';
import { createServer } from 'node:net';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { listen } from '../../platform/listen.ts';
import { FrameReader } from './frame-reader.ts';
import { ConnectionFault, FRAME } from './frame-types.ts';
import { HEADER_LIST_BYTES_MAX, HeaderDecoder } from './header-decoder.ts';
import { HeaderEncoder } from './header-encoder.ts';
import type { HeaderField } from './header-field.ts';
import { decodeHuffman, encodeHuffman, huffmanBytes } from './huffman.ts';

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');
const anyText = fc.string({ unit: fc.integer({ min: 0, max: 255 }).map((code) => String.fromCharCode(code)), maxLength: 300 });

test('a Huffman code is read as the text that was written', async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const to = Buffer.alloc(huffmanBytes(text));
      expect(encodeHuffman(text, to, 0)).toBe(to.length);
      expect(decodeHuffman(to, 0, to.length)).toBe(text);
    }),
  );
  // RFC 7541, section 5.2: padding is shorter than a byte and has only ones, and no text has the end mark.
  const withPadding = (...padding: number[]): string | undefined => decodeHuffman(Buffer.from([0x1f, ...padding]), 0, 1 + padding.length);
  expect(withPadding()).toBe('a');
  expect(withPadding(0xff)).toBeUndefined();
  expect(decodeHuffman(Buffer.from([0x18]), 0, 1)).toBeUndefined();
  expect(decodeHuffman(Buffer.from([0xff, 0xff, 0xff, 0xff]), 0, 4)).toBeUndefined();
});

const name = fc.constantFrom('x-one', 'x-two', 'content-type', ':path', ':status', 'grpc-timeout');
const value = fc.oneof(fc.constantFrom('', '200', 'application/grpc', 'a'.repeat(3000), 'a'.repeat(5000)), anyText);
const fields = fc.array(fc.record({ name, value, isRepeated: fc.boolean() }), { maxLength: 12 });
/** Sizes that the peer sets for the table between two blocks. */
const sizes = fc.array(fc.constantFrom(0, 64, 500, 4096, 100_000), { maxLength: 2 });

test('blocks are read as they were written, whatever the tables hold', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(sizes, fields), { maxLength: 20 }), (blocks) => {
      const encoder = new HeaderEncoder();
      const decoder = new HeaderDecoder<readonly HeaderField[] | undefined>((found) => found);
      for (const [resizes, written] of blocks) {
        for (const size of resizes) encoder.resizeTable(size);
        const expected = written.map((field) => ({ name: field.name, value: field.value }));
        const total = expected.reduce((sum, field) => sum + field.name.length + field.value.length + 32, 0);
        for (const block of [encoder.encodeConstant(written), encoder.encodeConstant(written)])
          expect(decoder.decode(block, 0, block.length)?.map((field) => ({ name: field.name, value: field.value }))).toEqual(
            total > HEADER_LIST_BYTES_MAX ? undefined : expected,
          );
      }
    }),
  );
});

test('the same bytes mean another field after the table has changed', () => {
  const decoder = new HeaderDecoder((found) => found?.[0]?.value);
  const decode = (...bytes: number[]) => decoder.decode(Buffer.from(bytes), 0, bytes.length);
  const add = (value: string) => decode(0x40, 1, 0x6e, 1, value.charCodeAt(0));
  const newest = () => decode(0x80 | 62);
  expect([add('a'), newest(), newest(), newest(), add('b'), newest()]).toEqual(['a', 'a', 'a', 'a', 'b', 'b']);
});

test('no bytes break the decoder: it reads them or refuses them', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      const decoder = new HeaderDecoder((found) => found);
      try {
        decoder.decode(Buffer.from(bytes), 0, bytes.length);
      } catch (error) {
        expect(error).toBeInstanceOf(ConnectionFault);
      }
    }),
    { numRuns: 2000 },
  );
});

test('what the client of Node writes is read', async () => {
  const decoder = new HeaderDecoder((found) => found);
  const blocks: (readonly HeaderField[] | undefined)[] = [];
  const server = createServer((socket) => {
    const reader = new FrameReader({
      begin: () => undefined,
      frame(type, _flags, _stream, bytes, from, to) {
        if (type === FRAME.headers) blocks.push(decoder.decode(bytes, from, to));
      },
    });
    socket.on('data', (chunk: Buffer) => reader.read(chunk)).on('error', () => undefined);
  });
  const { address } = await listen(server, '127.0.0.1', 0);
  const session = connect(`http://${address}`);
  session.on('error', () => undefined);
  const sent = Array.from({ length: 100 }, (_, index) => ({
    ':path': `/service/${index % 7}`,
    'grpc-timeout': `${(index * 7919) % 1000}m`,
    'x-long': 'é~%\u0001'.repeat(index % 90),
  }));
  for (const headers of sent) session.request(headers).on('error', () => undefined);
  await expect.poll(() => blocks.length, { timeout: 10_000 }).toBe(sent.length);
  for (const [index, headers] of sent.entries()) {
    const read = new Map(blocks[index]?.map((field) => [field.name, field.value]));
    for (const [key, text] of Object.entries(headers)) expect(read.get(key)).toBe(text);
  }
  session.destroy();
  server.close();
});

test('a block that ends early, or asks for too much, is refused', () => {
  const refused = (...bytes: number[]): string => {
    try {
      new HeaderDecoder((found) => found).decode(Buffer.from(bytes), 0, bytes.length);
      return 'read';
    } catch (error) {
      return error instanceof ConnectionFault ? error.message : String(error);
    }
  };
  expect(refused(0x80)).toContain('index 0');
  expect(refused(0xbe)).toContain('index 62');
  expect(refused(0x00, 0x05, ...bytesOf('abc'))).toContain('ends within a text');
  expect(refused(0x3f, 0xe2, 0x1f)).toContain('4097 bytes');
  expect(refused(0xff, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01)).toContain('too large');
  expect(refused(0x82, 0x20)).toContain('behind a field');
});
