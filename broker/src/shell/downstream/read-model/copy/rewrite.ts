/**
 * An erasure removes a person's data from the history (the database that answers queries), and the bytes must leave the disk too.
 *
 * Writes the history of a partition into a new file after an erasure. SQLite leaves deleted bytes in free pages, in the unused parts
 * of other pages and in the write-ahead log. `secure_delete` would cost every write, and would not reach what was deleted before.
 */
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { measureSpace } from '../../../platform/disk.ts';
import { systemPlatform } from '../../../platform/platform.ts';
import { SqlDatabase } from '../database.ts';
import type { ReadModelWriter } from '../read-model-writer.ts';
import {
  foldersSetAside,
  nextDatabasePath,
  removeOlderDatabases,
  removeUnfinishedRewrite,
  unfinishedRewritePath,
} from './database-files.ts';
import type { HistoryPlace } from './history-file.ts';

/** Disk space that must stay free beside the new file, in bytes. For a smaller file, as much as its own size. */
const SPARE_BYTES = 256 * 1024 ** 2;
/** The header of a file says here that it has a write-ahead log (https://sqlite.org/fileformat.html, 1.3.3). */
const WAL_VERSIONS = { at: 18, bytes: Uint8Array.of(2, 2) };

/**
 * Resolves with the reason why files still have erased bytes; undefined if none has. It never rejects: the history
 * goes on in its old file, and the next erasure or start tries again.
 */
export async function rewriteHistory(
  writer: ReadModelWriter,
  place: HistoryPlace,
  disk: Parameters<typeof measureSpace>[0] = systemPlatform.disk,
): Promise<string | undefined> {
  const problem = await rewrite(writer, place, disk).catch(
    (error: unknown) => `its file cannot be rewritten (${error instanceof Error ? error.message : String(error)}): check the disk`,
  );
  if (problem !== undefined) place.log.warn(`the history of partition ${place.partitionId} still has erased data, because ${problem}`);
  return problem;
}

/**
 * Resolves with the reason why old bytes remain, if they do. Nothing is awaited until the writer has the new file, so nothing
 * is written into the old one meanwhile.
 */
export async function rewrite(
  writer: ReadModelWriter,
  { folder, partitionId }: HistoryPlace,
  disk: Parameters<typeof measureSpace>[0],
): Promise<string | undefined> {
  const { database } = writer;
  if (!(database instanceof SqlDatabase)) return undefined;
  const space = measureSpace(disk, folder);
  if (isProblem(space)) return space.problem;
  const usedBytes = Number(database.get(database.dialect.usedBytes)?.['bytes']);
  const lackingBytes = usedBytes + Math.min(usedBytes, SPARE_BYTES) - space.freeBytes;
  if (lackingBytes > 0) return `the disk has no room for a new file: free ${Math.ceil(lackingBytes / 1024 ** 2)} MiB`;
  await writer.continueIn(copyOf(database, folder, partitionId));
  removeOlderDatabases(folder, partitionId);
  syncFile(folder);
  const aside = foldersSetAside(folder, partitionId);
  return aside.length === 0 ? undefined : `earlier files of it were set aside: delete ${aside.join(' and ')}`;
}

/** Makes the newest database of a partition from the rows of the present one, and opens it. */
function copyOf(database: SqlDatabase, folder: string, partitionId: number): SqlDatabase {
  const [unfinished, next] = [unfinishedRewritePath(folder, partitionId), nextDatabasePath(folder, partitionId)];
  try {
    // The copy can shrink, also if its original cannot.
    database.exec('PRAGMA auto_vacuum = INCREMENTAL');
    database.exec(`VACUUM INTO '${unfinished.replaceAll("'", "''")}'`);
    // Mark the file as using a write-ahead log now. Otherwise the writer and a reader would both switch the mode, and one would fail.
    syncFile(unfinished, WAL_VERSIONS);
    renameSync(unfinished, next);
    syncFile(folder);
    return new SqlDatabase(next);
  } catch (error) {
    rmSync(next, { force: true });
    removeUnfinishedRewrite(folder, partitionId);
    throw error;
  }
}

function syncFile(path: string, patch?: typeof WAL_VERSIONS): void {
  const file = openSync(path, patch === undefined ? 'r' : 'r+');
  try {
    if (patch !== undefined) writeSync(file, patch.bytes, 0, patch.bytes.length, patch.at);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
