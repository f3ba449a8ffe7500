/** The codec's store on a real S3 server. */
import { expect, onTestFinished, test } from 'vitest';
import { createCodec } from '../../../packages/codec/src/index.ts';
import { s3Store } from '../../../packages/codec/src/s3.ts';
import { hasS3Server, startS3Server } from '../archive/s3-server.ts';

test.skipIf(!hasS3Server())('writes, reads, lists and deletes below its prefix only', { timeout: 240_000 }, async () => {
  const server = await startS3Server();
  onTestFinished(() => server.stop());
  const storeAt = (prefix: string, bucket = 'backups') =>
    s3Store({ bucket, prefix, config: { endpoint: server.endpoint, region: 'us-east-1' } });
  const [store, inner] = [storeAt('claims/'), storeAt('claims/old/')];
  const codec = createCodec({ offload: { store } });
  const scan = Buffer.alloc(5_000_000, 3);
  const wire = JSON.parse(JSON.stringify(await codec.encode({ scan }))) as object;
  expect(scan.equals((await codec.decode(wire))['scan'] as Buffer)).toBe(true);
  await expect(createCodec({ offload: { store: inner } }).decode(wire)).rejects.toMatchObject({ failure: 'object-missing' });
  await expect(createCodec({ offload: { store: storeAt('', 'absent') } }).decode(wire)).rejects.toMatchObject({ failure: 'unavailable' });
  await inner.put('0'.repeat(32), new Uint8Array(1));
  for (const identity of ['a', 'b', 'b']) await store.clusterMarks?.add(identity);
  await store.clusterMarks?.remove('a');
  expect([await store.clusterMarks?.list(), await inner.clusterMarks?.list()]).toEqual([['b'], []]);
  const sizes: number[] = [];
  for await (const { id, bytes } of store.list()) {
    sizes.push(bytes);
    await store.delete(id);
  }
  expect(sizes).toEqual([scan.length]);
  await expect(codec.decode(wire)).rejects.toMatchObject({ failure: 'object-missing' });
});
