/**
 * An object store in a folder, for the large values that the payload codec keeps out of the broker. Each cluster that writes to it also
 * leaves a "mark", so that the garbage collection of one cluster does not delete the objects of another.
 */
import { mkdir, opendir, readFile, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { checkedObjectId, OBJECT_ID } from './envelope.ts';
import { expectFolder, syncFolder, unlessMissing, writeDurably } from './files.ts';
import { checkedIdentity } from './store-marks.ts';
import type { SweepableStore } from './stores.ts';

/**
 * The prefix of a mark, which is an empty folder. Marks have no common subfolder, since only its creator might be allowed to write to it.
 */
const MARK = '.cluster-';

/** Keeps objects as files of a folder, which must exist and be shared by all clients and workers. */
export function folderStore(path: string): SweepableStore {
  const folder = resolve(path);
  const fileOf = (id: string): string => join(folder, checkedObjectId(id));
  const markOf = (identity: string): string => join(folder, MARK + checkedIdentity(identity));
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
    clusterMarks: {
      async list() {
        await expectFolder(folder);
        const identities: string[] = [];
        for await (const { name } of await opendir(folder)) if (name.startsWith(MARK)) identities.push(name.slice(MARK.length));
        return identities;
      },
      async add(identity) {
        await expectFolder(folder);
        await mkdir(markOf(identity), { recursive: true });
        await syncFolder(folder);
      },
      remove: async (identity) => rm(markOf(identity), { force: true, recursive: true }),
    },
  };
}
