/**
 * Rebuilds the history of a restored partition: the SQLite database that answers queries. It takes a backed-up copy, and adds the log up to
 * the cut, the position to which the partition is restored.
 */
import { mkdirSync } from 'node:fs';
import type { LogBatch } from '../../partition/log/batch.ts';
import { beginsLog } from '../../partition/replica/raft/raft-entries.ts';
import { packBatches, startOf } from '../../partition/replica/records/packed-records.ts';
import { FOLDER_MODE } from '../../platform/private-modes.ts';
import { databasePath, emptyDatabase } from '../read-model/copy/database-files.ts';
import { isDamage, SqlDatabase } from '../read-model/database.ts';
import { ReadModelWriter } from '../read-model/read-model-writer.ts';
import type { RestoredPartition } from './restored-partition.ts';
import { type Advance, type PartitionSource, RestoreError } from './source.ts';
import { appendedBatches } from './source-log.ts';

/** Bytes of the log that are written with one transaction. */
const TRANSACTION_BYTES = 4 * 1024 * 1024;

/**
 * Takes the newest backed-up history that has nothing from after the cut, and adds the log. Resolves with false if there is none: then the
 * broker begins one from the state, without the instances that have ended. `folder`: that of the read model.
 */
export async function restoreHistory(folder: string, restored: RestoredPartition, advance: Advance): Promise<boolean> {
  const { source } = restored.cut;
  const fits = (position: number): boolean =>
    position <= restored.endPosition && (position + 1 >= source.firstPosition || beginsLog(source.firstPosition));
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  for (const history of source.histories.toReversed()) {
    if (history.position !== undefined && !fits(history.position)) continue;
    const path = databasePath(folder, source.partitionId);
    await history.write(path, (fraction) => advance(fraction / 2));
    const writer = await openWriter(path, restored.number);
    try {
      if (writer !== undefined && fits(writer.position)) {
        await endHistory(writer, restored, (fraction) => advance((1 + fraction) / 2));
        return true;
      }
    } finally {
      await writer?.close();
    }
    emptyDatabase(folder, source.partitionId);
  }
  return false;
}

/** Resolves with undefined if the file is damaged. */
export async function openWriter(path: string, partition: number): Promise<ReadModelWriter | undefined> {
  let database: SqlDatabase | undefined;
  try {
    database = new SqlDatabase(path);
    const writer = await ReadModelWriter.open(database, partition);
    if (writer === undefined) throw new RestoreError('a newer version of Millrace has written the history: restore it with that version');
    return writer;
  } catch (error) {
    await database?.close();
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** Adds the rest of the old log, and moves the history's position to where the new log begins, whose term is above all earlier ones. */
export function endHistory(writer: ReadModelWriter, { cut, endPosition, origin }: RestoredPartition, advance: Advance): Promise<void> {
  return addLog(writer, cut.source, { endPosition, term: origin.term, jumpTo: origin.index }, advance);
}

/** Adds the whole steps up to `endPosition`. `jumpTo`: the position of the history afterwards; default: that of its last record. */
export async function addLog(
  writer: ReadModelWriter,
  source: PartitionSource,
  { endPosition, term, jumpTo }: { readonly endPosition: number; readonly term: number; readonly jumpTo?: number },
  advance: Advance,
): Promise<void> {
  let collected: LogBatch[] = [];
  let bytes = 0;
  const write = async (lastPosition: number): Promise<void> => {
    const range = { firstPosition: writer.position + 1, lastPosition, term };
    await writer.write({ ...range, snapshot: 'no', packed: [packBatches(collected, range)] });
    [collected, bytes] = [[], 0];
  };
  for await (const batches of appendedBatches(source, { position: writer.position + 1, endPosition }, advance)) {
    for (const batch of batches.filter(({ firstPosition }) => firstPosition <= endPosition)) {
      collected.push(upTo(batch, endPosition));
      bytes += batch.body.length;
    }
    const { lastPosition } = batches.at(-1) as LogBatch;
    if (lastPosition >= endPosition) break;
    if (bytes >= TRANSACTION_BYTES) await write(lastPosition);
  }
  const position = jumpTo ?? collected.at(-1)?.lastPosition ?? 0;
  if (position > writer.position) await write(position);
}

/** Records refer only to earlier ones, so a batch can end anywhere. */
function upTo(batch: LogBatch, position: number): LogBatch {
  if (batch.lastPosition <= position) return batch;
  const { term, firstPosition, body } = batch;
  return { term, firstPosition, lastPosition: position, body: body.subarray(0, startOf(batch, position + 1)), entries: [] };
}
