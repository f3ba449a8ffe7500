/** An object store in a folder. */
import { opendir, readFile, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { checkedObjectId, OBJECT_ID } from './envelope.ts';
import { expectFolder, syncFolder, unlessMissing, writeDurably } from './files.ts';
import type { SweepableStore } from './stores.ts';

/** Keeps objects as files of a folder, which must exist and be shared by all clients and workers. */
export function folderStore(path: string): SweepableStore {
  const folder = resolve(path);
  const fileOf = (id: string): string => join(folder, checkedObjectId(id));
  return {
    async put(id, content) {
      await expectFolder(folder);
      // Nobody knows the id before this returns, so nobody sees a part of the file.
      await writeDurably(fileOf(id), content, 0o666);
      await syncFolder(folder);
    },
    async get(id) {
      await expectFolder(folder);
      return unlessMissing(readFile(fileOf(id)));
    },
    async *list() {
      await expectFolder(folder);
      for await (const entry of await opendir(folder)) {
        const found = OBJECT_ID.test(entry.name) ? await unlessMissing(stat(fileOf(entry.name))) : undefined;
        if (found?.isFile() === true) yield { id: entry.name, bytes: found.size, writtenAtMs: found.mtimeMs };
      }
    },
    delete: async (id) => rm(fileOf(id), { force: true }),
  };
}
