/** The budget that the bodies of all requests share. */
import type { IncomingMessage } from 'node:http';
import { PassThrough } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { ByteBudget } from '../wire/byte-budget.ts';
import { bodyOf } from './request-body.ts';

const BUDGET_BYTES = 100_000;

test('an incomplete body holds its bytes until it ends or breaks, and small ones pass meanwhile', async () => {
  const budget = new ByteBudget(BUDGET_BYTES);
  const begin = (bytes: number): readonly [PassThrough, Promise<Uint8Array>] => {
    const request = Object.assign(new PassThrough(), { headers: {} });
    request.write(Buffer.alloc(bytes));
    return [request, bodyOf(request as unknown as IncomingMessage, budget)];
  };
  const [holder, held] = begin(BUDGET_BYTES);
  await expect(begin(20_000)[1]).rejects.toMatchObject({ httpStatus: 503, title: 'RESOURCE_EXHAUSTED' });
  const [small, smallBody] = begin(100);
  small.end();
  expect(await smallBody).toHaveLength(100);
  holder.destroy(new Error('aborted'));
  await expect(held).rejects.toThrow('aborted');
  const [large, largeBody] = begin(BUDGET_BYTES);
  large.end();
  expect(await largeBody).toHaveLength(BUDGET_BYTES);
  expect(budget.take(BUDGET_BYTES)).toBe(true);
});

test('a compressed body is refused as such', async () => {
  const request = Object.assign(new PassThrough().end(gzipSync('{}')), { headers: { 'content-encoding': 'gzip' } });
  await expect(bodyOf(request as unknown as IncomingMessage, new ByteBudget(BUDGET_BYTES))).rejects.toMatchObject({
    httpStatus: 415,
    message: expect.stringContaining('send it uncompressed'),
  });
});
