/** What every store of an archive must do. Unit tests run it for folders, `npm run try -- archive` for a real S3 server. */
import assert from 'node:assert/strict';
import type { ArchiveStore } from '../stores/archive-store.ts';

async function keysOf(store: ArchiveStore, folder: string, after?: string): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { key } of store.list(folder, after)) keys.push(key);
  return keys;
}

/** Each case gets an empty store. */
export const storeCases: Readonly<Record<string, (store: ArchiveStore) => Promise<void>>> = {
  async 'an object can be written, replaced, read and deleted'(store) {
    assert.equal(await store.get('a/b'), undefined);
    await store.put('a/b', Buffer.from('the first'));
    await store.put('a/b', Buffer.from('second'));
    assert.equal(Buffer.from((await store.get('a/b')) ?? []).toString(), 'second');
    for await (const object of store.list('a/')) assert.deepEqual(object, { key: 'a/b', bytes: 6 });
    await store.delete(['a/b', 'a/missing']);
    assert.equal(await store.get('a/b'), undefined);
    assert.deepEqual(await keysOf(store, 'a/'), []);
  },
  async 'an object is created only if there is none'(store) {
    for (const content of ['first', 'second']) await store.create('a/b', Buffer.from(content));
    assert.equal(Buffer.from((await store.get('a/b')) ?? []).toString(), 'first');
  },
  async 'a listing is sorted, has all depths, and can begin behind a key'(store) {
    const keys = ['p/1/01/01-a', 'p/1/01/02-a', 'p/1/02/03-a', 'p/1/03/04-a'];
    for (const key of [...keys.toReversed(), 'p/10/x']) await store.put(key, Buffer.from(key));
    assert.deepEqual(await keysOf(store, 'p/1/'), keys);
    assert.deepEqual(await keysOf(store, 'p/1/', 'p/1/00/00'), keys);
    assert.deepEqual(await keysOf(store, 'p/1/', 'p/1/01/02'), keys.slice(1));
    assert.deepEqual(await keysOf(store, 'p/1/', 'p/1/02/03-a'), keys.slice(3));
    assert.deepEqual(await store.folders('p/'), ['1', '10']);
    assert.deepEqual(await store.folders('q/'), []);
  },
};
