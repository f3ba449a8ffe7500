/** Which prefix the URL of a sweep means. */
import { expect, test } from 'vitest';
import { collectOutput } from './output.ts';
import { openS3Store } from './sweep-s3.ts';

/** `objects`: the id of an object, by each prefix that lists it. */
async function opened(url: string, objects: Readonly<Record<string, string>>, exactPrefix?: string): Promise<readonly unknown[]> {
  const s3Store = ({ prefix }: { readonly prefix: string }) => ({
    prefix,
    async *list() {
      const id = objects[prefix];
      if (id !== undefined) yield { id };
    },
  });
  const lines: string[] = [];
  const store = await collectOutput(lines, () => openS3Store({ s3Store }, url, exactPrefix));
  return [Reflect.get(store, 'prefix'), ...lines];
}

test.each([
  ['docs', 'docs'],
  ['docs?region=a', 'docs/'],
  ['a//b', 'a//b/'],
  ['a//b/', 'a/b/'],
  ['/docs/', '/docs/'],
  ['', ''],
])('the path %j finds the prefix %j', async (path, prefix) => {
  expect(await opened(`s3://b/${path}`, { [prefix]: '1' })).toEqual([prefix]);
});

test('a second store that the path can mean is named, and --prefix chooses it', async () => {
  const both = { docs: '1', 'docs/': '2' };
  expect(await opened('s3://b/docs', both)).toEqual(['docs/', expect.stringContaining("--prefix 'docs'")]);
  expect(await opened('s3://b/docs/', both)).toEqual(['docs/']);
  expect(await opened('s3://b//docs/', { '/docs/': '1', 'docs/': '1' })).toEqual(['docs/']);
  expect(await opened('s3://b', both, 'docs')).toEqual(['docs']);
  await expect(opened('s3://b/a', both, 'docs')).rejects.toThrow('without a path');
});
