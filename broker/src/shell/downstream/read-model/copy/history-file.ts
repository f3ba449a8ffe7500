/** Opens the SQLite file of a partition's history. Only a file that is proven damaged is replaced, and none is deleted. */
import type { ExporterLog } from '../../exporters/exporter.ts';
import { TargetRefused } from '../../exporters/target-changed.ts';
import { isDamage, resultCodeOf, SqlDatabase } from '../database.ts';
import { ReadModelWriter } from '../read-model-writer.ts';
import type { Database } from '../statements.ts';
import { databasePath, removeOlderDatabases, setDatabaseAside } from './database-files.ts';

/** Where the history of a partition is. */
export interface HistoryPlace {
  readonly folder: string;
  readonly partitionId: number;
  readonly log: ExporterLog;
}

/** By the result codes of SQLite. */
const REMEDIES: Readonly<Record<string, string>> = {
  SQLITE_BUSY: 'end the transaction of the other program that writes to it',
  SQLITE_FULL: 'free some space on its disk',
};

/**
 * `partition`: the number in the upper bits of keys. Rejects if the file cannot be used at present; the broker tries again. A damaged file
 * is moved aside, and the broker refills the new one from another replica's copy, from the log or from the state.
 */
export async function openHistoryFile(place: HistoryPlace, partition: number): Promise<ReadModelWriter> {
  const writer = (await openOrSetAside(place, partition)) ?? (await openOrSetAside(place, partition));
  if (writer === undefined) throw new Error(`a new history in ${place.folder} is damaged at once: check the disk`);
  removeOlderDatabases(place.folder, place.partitionId);
  return writer;
}

/** Closes a database and sets its file aside, if an error of it proves damage. */
export async function setAsideIfDamaged(error: unknown, database: Database | undefined, place: HistoryPlace): Promise<boolean> {
  if (!isDamage(error)) return false;
  await database?.close();
  const aside = setDatabaseAside(place.folder, place.partitionId, 'damaged');
  place.log.warn(
    `the history of partition ${place.partitionId} is damaged (${String(error)}). It was moved to ${aside}, and is being rebuilt`,
  );
  return true;
}

/** Resolves with undefined if the file was set aside. */
async function openOrSetAside(place: HistoryPlace, partition: number): Promise<ReadModelWriter | undefined> {
  const path = databasePath(place.folder, place.partitionId);
  let database: SqlDatabase | undefined;
  let version: number;
  try {
    database = new SqlDatabase(path);
    version = Number(database.get(database.dialect.version)?.['version']);
    const writer = await ReadModelWriter.open(database, partition);
    if (writer !== undefined) return writer;
  } catch (error) {
    if (await setAsideIfDamaged(error, database, place)) return undefined;
    await database?.close();
    const remedy = REMEDIES[resultCodeOf(error)] ?? 'check its permissions and its disk';
    throw new Error(`${path} cannot be opened (${(error as Error).message}): ${remedy}`);
  }
  await database.close();
  throw new TargetRefused(
    `${path} (format ${version}) is of a newer version of the broker, or of another partition: start the broker that wrote it, or move the file away to begin a new history`,
  );
}
