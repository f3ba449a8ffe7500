/**
 * The files of the read model. A copy of another broker's database gets the next number in its name. So
 * nobody must close the old file before the copy takes its place.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Number of the newest database of a partition; 0 for the first one, which has no number in its name. */
function newestNumber(folder: string, partitionId: number): number {
  const pattern = new RegExp(`^partition-${partitionId}\\.(\\d+)\\.sqlite$`);
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return Math.max(0, ...names.map((name) => Number(pattern.exec(name)?.[1] ?? 0)));
}

function fileName(partitionId: number, number: number): string {
  return number === 0 ? `partition-${partitionId}.sqlite` : `partition-${partitionId}.${number}.sqlite`;
}

/** Returns the path of the newest database of a partition. */
export function databasePath(folder: string, partitionId: number): string {
  return join(folder, fileName(partitionId, newestNumber(folder, partitionId)));
}

/** Returns the path that a copy gets when it is complete. */
export function nextDatabasePath(folder: string, partitionId: number): string {
  return join(folder, fileName(partitionId, newestNumber(folder, partitionId) + 1));
}

/** Returns the path of a copy that is not complete. */
export function unfinishedCopyPath(folder: string, partitionId: number): string {
  return join(folder, `partition-${partitionId}.part`);
}

/** Returns the path of a rewritten database that is not complete. */
export function unfinishedRewritePath(folder: string, partitionId: number): string {
  return join(folder, `partition-${partitionId}.rewrite`);
}

/** Deletes that file, with the journal that SQLite has while it writes it. */
export function removeUnfinishedRewrite(folder: string, partitionId: number): void {
  for (const ending of ['', '-journal']) rmSync(unfinishedRewritePath(folder, partitionId) + ending, { force: true });
}

/** The names of all databases of a partition, with their write-ahead logs. An operator's copies have other names. */
function databaseFiles(folder: string, partitionId: number): readonly string[] {
  const pattern = new RegExp(`^partition-${partitionId}(\\.\\d+)?\\.sqlite(-wal|-shm)?$`);
  return readdirSync(folder).filter((name) => pattern.test(name));
}

/** Deletes the databases that the newest one of a partition has replaced, and an unfinished copy. The writer must have closed them. */
export function removeOlderDatabases(folder: string, partitionId: number): void {
  const newest = fileName(partitionId, newestNumber(folder, partitionId));
  for (const name of databaseFiles(folder, partitionId)) if (!name.startsWith(newest)) rmSync(join(folder, name), { force: true });
  rmSync(unfinishedCopyPath(folder, partitionId), { force: true });
  removeUnfinishedRewrite(folder, partitionId);
}

const ASIDE_REASONS = ['damaged', 'outdated'] as const;

/** Returns the folders into which databases of a partition were set aside. */
export function foldersSetAside(folder: string, partitionId: number): readonly string[] {
  return ASIDE_REASONS.map((reason) => join(folder, reason))
    .filter((parent) => existsSync(parent))
    .flatMap((parent) => readdirSync(parent).flatMap((name) => (name.startsWith(`partition-${partitionId}-`) ? join(parent, name) : [])));
}

/** Moves the databases of a partition into a new folder, and returns that. An empty one takes their place. */
export function setDatabaseAside(folder: string, partitionId: number, reason: (typeof ASIDE_REASONS)[number]): string {
  const names = databaseFiles(folder, partitionId);
  // Whoever still reads the old file learns from the name that there is a new one.
  const next = nextDatabasePath(folder, partitionId);
  mkdirSync(join(folder, reason), { recursive: true });
  const aside = mkdtempSync(join(folder, reason, `partition-${partitionId}-`));
  for (const name of names) renameSync(join(folder, name), join(aside, name));
  writeFileSync(next, '');
  return aside;
}

/**
 * Deletes the history of a partition. An empty file keeps the number of its database: somebody may still read
 * the old one, and a new one must not get its name.
 */
export function emptyDatabase(folder: string, partitionId: number): void {
  writeFileSync(nextDatabasePath(folder, partitionId), '');
  removeOlderDatabases(folder, partitionId);
}
