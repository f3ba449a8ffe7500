/** The read model as an exporter: it writes the records of each partition into a file, or into PostgreSQL. */

import { isProblem } from '../../../core/protocol/problem.ts';
import { systemPlatform } from '../../platform/platform.ts';
import type { Exporter, ExporterContext } from '../exporters/exporter.ts';
import { readPostgresAddress } from '../exporters/postgres/address.ts';
import { TargetChanged, TargetRefused } from '../exporters/target-changed.ts';
import { emptyDatabase, setDatabaseAside } from './copy/database-files.ts';
import { openHistoryFile, setAsideIfDamaged } from './copy/history-file.ts';
import { rewrite, rewriteHistory } from './copy/rewrite.ts';
import { rewriteTables } from './copy/rewrite-tables.ts';
import { HistorySpace } from './history-space.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import type { Retention } from './retention.ts';
import { RetentionSchedule } from './retention-schedule.ts';

/**
 * Instances that end within this time, in milliseconds, are written once and not several times. A
 * query that waits for a position ends the delay.
 */
const DELAY_MS = 200;
const BATCH_BYTES = 4 * 1024 * 1024;
/** Time between two checkpoints, in milliseconds. The log is kept since the last one. */
const CHECKPOINT_MS = 5_000;
/** The same in bytes of records for each partition. It also limits the write-ahead log, which keeps its size. */
const CHECKPOINT_BYTES = 16 * 1024 * 1024;
/** Time between two warnings that instances are deleted early, in milliseconds. */
const WARNING_MS = 3_600_000;

export function createExporter(context: ExporterContext): Exporter {
  const { folder, options, log } = context;
  const { url } = options;
  const address = url === undefined ? undefined : readPostgresAddress(url);
  if (isProblem(address)) throw new Error(`--read-model cannot be used: ${address.problem}`);
  const writers = new Map<number, ReadModelWriter>();
  const space = url === undefined ? new HistorySpace(systemPlatform.disk, folder) : undefined;
  const deleting = keepDeleting(writers, space, context);
  const erasureProblems = new Map<number, string | undefined>();
  /** Rewrites the files if an erasure of personal data has asked for that. The position is reported afterwards, so it proves them clean. */
  const historyOf = async (writer: ReadModelWriter, partitionId: number) => {
    const place = { folder, partitionId, log };
    if (writer.needsRewrite)
      erasureProblems.set(partitionId, await (url === undefined ? rewriteHistory(writer, place) : rewriteTables(writer.database, place)));
    return { completeSinceMs: writer.completeSinceMs, erasureProblem: erasureProblems.get(partitionId) };
  };
  const checkpoint = checkpointer(writers);
  return {
    batch: { bytes: BATCH_BYTES, delayMs: DELAY_MS },
    async open({ partitionId, number }) {
      // A copy may take the place of the database that was open.
      await closeWriter(writers, partitionId);
      const writer = url === undefined ? await openHistoryFile({ folder, partitionId, log }, number) : await openSchema(url, number);
      writers.set(partitionId, writer);
      // A file in the data folder always belongs to this log. Only a shared database must be compared with it.
      const knownRecord = url === undefined ? undefined : writer.knownRecord;
      return { position: writer.position, knownRecord, ...(await historyOf(writer, partitionId)) };
    },
    async export(batch) {
      const writer = writers.get(batch.partition.partitionId);
      if (writer === undefined) throw new Error(`Expected partition ${batch.partition.partitionId} to be open`);
      const bytes = batch.packed.reduce((sum, piece) => sum + piece.bytes.length, 0);
      const unsyncedBytesMax = space?.require(bytes);
      const startMs = systemPlatform.clock.monotonicMs();
      try {
        await writer.write(batch);
      } catch (error) {
        const { partitionId } = batch.partition;
        if (!(await setAsideIfDamaged(error, writer.database, { folder, partitionId, log }))) throw error;
        writers.delete(partitionId);
        throw new TargetChanged(`the history is damaged: ${String(error)}`);
      }
      deleting.noteWrite(systemPlatform.clock.monotonicMs() - startMs);
      await checkpoint(bytes, unsyncedBytesMax);
      return { ...(await historyOf(writer, batch.partition.partitionId)), durablePosition: writer.durablePosition };
    },
    // A file loses nothing while its broker runs.
    ...(url !== undefined && { hasLostRecords: async ({ partitionId }) => (await writers.get(partitionId)?.hasLostRecords()) === true }),
    async remove(partitionId, fate) {
      await closeWriter(writers, partitionId);
      if (url !== undefined) return;
      if (fate !== 'setAside') return emptyDatabase(folder, partitionId);
      log.warn(
        `the history of partition ${partitionId} was moved to ${setDatabaseAside(folder, partitionId, 'outdated')}, like its replica`,
      );
    },
    async close() {
      deleting.stop();
      for (const writer of writers.values()) await writer.close();
    },
  };
}

/** Returns the function that is called after each batch, and makes all histories durable when enough time or bytes have passed. */
function checkpointer(writers: ReadonlyMap<number, ReadModelWriter>): (bytes: number, bytesMax?: number) => Promise<void> {
  let [lastMs, unsyncedBytes] = [0, 0];
  return async (bytes, bytesMax = Number.POSITIVE_INFINITY) => {
    const nowMs = systemPlatform.clock.monotonicMs();
    unsyncedBytes += bytes;
    if (nowMs - lastMs <= CHECKPOINT_MS && unsyncedBytes <= Math.min(bytesMax, writers.size * CHECKPOINT_BYTES)) return;
    [lastMs, unsyncedBytes] = [nowMs, 0];
    for (const writer of writers.values()) await writer.checkpoint();
  };
}

async function closeWriter(writers: Map<number, ReadModelWriter>, partitionId: number): Promise<void> {
  const writer = writers.get(partitionId);
  writers.delete(partitionId);
  await writer?.close();
}

/** Opens a schema of PostgreSQL. Nothing there is deleted: other brokers use it, too. */
async function openSchema(url: string, partition: number): Promise<ReadModelWriter> {
  const { openPool, PostgresDatabase, schemaOf } = await import('./postgres-database.ts');
  const schema = schemaOf(partition);
  const database = new PostgresDatabase(openPool(url, 1), schema);
  try {
    await database.create();
    const writer = await ReadModelWriter.open(database, partition);
    if (writer !== undefined) return writer;
    throw new TargetRefused(
      `the schema '${schema}' is of a newer version of the broker: update this one, or name another database in --read-model`,
    );
  } catch (error) {
    await database.close();
    throw error;
  }
}

/** Deletes old instances from time to time, in slices. Nothing is deleted by a clock that the other brokers do not confirm. */
function keepDeleting(
  writers: ReadonlyMap<number, ReadModelWriter>,
  space: HistorySpace | undefined,
  context: ExporterContext,
): RetentionSchedule {
  const { folder, log, options } = context;
  const keep: Retention = { keepMs: Number(options['keepMs']), keepBytes: Number(options['keepBytes']) };
  const freePercent = Number(options['keepFreePercent'] ?? 0);
  let warnedAtMs = Number.NEGATIVE_INFINITY;
  const schedule: RetentionSchedule = new RetentionSchedule(systemPlatform, async () => {
    let hasMore = false;
    try {
      for (const [partitionId, writer] of writers) {
        const shrunk = schedule.isStopped ? undefined : space?.shrink(writer.database);
        if (shrunk === 'rewrite') await rewrite(writer, { folder, partitionId, log }, systemPlatform.disk);
        hasMore ||= shrunk === 'more';
        const retention =
          space?.limit(
            keep,
            freePercent,
            Array.from(writers.values(), ({ database }) => database),
          ) ?? keep;
        const nowMs = context.trustedNowMs?.();
        hasMore = (!schedule.isStopped && nowMs !== undefined && (await writer.deleteOld(retention, nowMs, writers.size))) || hasMore;
        if (nowMs === undefined || writer.shortenedToMs === undefined || nowMs - warnedAtMs < WARNING_MS) continue;
        warnedAtMs = nowMs;
        log.warn(shortenedWarning(retention, writer.shortenedToMs));
      }
    } catch (error) {
      if (!schedule.isStopped)
        log.warn(`old instances cannot be deleted, and are tried again: ${error instanceof Error ? error.message : String(error)}`);
    }
    return hasMore;
  });
  return schedule;
}

function shortenedWarning({ roomBytes }: Retention, ageMs: number): string {
  const [cause, remedy] =
    roomBytes === undefined
      ? ['the history has reached the size in --keep', 'raise that size']
      : ['the disk has less free space than --keep-free-percent', 'free space'];
  return `${cause}, so runs and instances are deleted early, ${Math.ceil(ageMs / 60_000)} min after their end: ${remedy}, or shorten the time in --keep`;
}
