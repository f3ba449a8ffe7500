/** The codec's S3 store, with the answers that SeaweedFS gives for unusual keys and buckets. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { s3Store } from '../../../packages/codec/src/s3.ts';
import type { SweepableStore } from '../../../packages/codec/src/stores.ts';

const ID = 'a'.repeat(32);

interface Sent {
  readonly method: string;
  readonly path: string;
  readonly query: { readonly prefix?: string };
}

function storeOf(prefix: string, keys: Set<string>, { dropsSlash = false, hasVersions = false } = {}): SweepableStore {
  const keyOf = (given: string): string => (dropsSlash ? given.replace(/^\//, '') : given);
  async function handle({ method, path, query }: Sent): Promise<object> {
    if (method === 'DELETE') {
      keys.delete(keyOf(path.slice('/acme/'.length)));
      return { response: { statusCode: 204, headers: hasVersions ? { 'x-amz-delete-marker': 'true' } : {} } };
    }
    const contents = [...keys]
      .filter((key) => key.startsWith(keyOf(query.prefix ?? '')))
      .map((key) => `<Contents><Key>${key}</Key><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>`);
    return { response: { statusCode: 200, headers: {}, body: Buffer.from(`<ListBucketResult>${contents.join('')}</ListBucketResult>`) } };
  }
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
  return s3Store({
    bucket: 'acme',
    prefix,
    config: { endpoint: 'http://127.0.0.1', region: 'us-east-1', credentials, requestHandler: { handle } },
  });
}

function watchWarnings(): unknown {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  return warn;
}

test.each([
  ['/claims/', 'claims/'],
  ['/claims/', '/claims/'],
  ['claims', 'claims'],
])('finds the objects and marks of the prefix %s, which the service keeps as %s', async (prefix, kept) => {
  const others = [`${kept}.cluster-own`, `${kept}x${ID}`, `${kept}old/${ID}`];
  const keys = new Set([kept + ID, ...others]);
  const store = storeOf(prefix, keys, { dropsSlash: prefix !== kept });
  expect(await store.clusterMarks?.list()).toEqual(['own']);
  for await (const { id } of store.list()) await store.delete(id);
  expect([...keys]).toEqual(others);
});

test('reads and removes a mark that is a folder', async () => {
  const keys = new Set(['.cluster-a', '.cluster-a/', '.cluster-a-2/']);
  const { clusterMarks } = storeOf('', keys);
  expect(await clusterMarks?.list()).toEqual(['a', 'a-2']);
  await clusterMarks?.remove('a');
  expect([...keys]).toEqual(['.cluster-a-2/']);
});

test('warns of a prefix that a service may rewrite', () => {
  const warn = watchWarnings();
  for (const prefix of ['', '.claims/v1./', './claims/']) storeOf(prefix, new Set());
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("'./claims/'"), { code: 'MILLRACE_CODEC_S3_PREFIX' });
});

test('warns that a bucket with versions keeps what is deleted', async () => {
  const [warn, warning] = [watchWarnings(), [expect.stringContaining('lifecycle rule'), { code: 'MILLRACE_CODEC_S3_VERSIONS' }]];
  await storeOf('', new Set([ID])).delete(ID);
  expect(warn).not.toHaveBeenCalledWith(...warning);
  await storeOf('', new Set([ID]), { hasVersions: true }).delete(ID);
  expect(warn).toHaveBeenCalledWith(...warning);
});
