/** Measures the thread of the read model alone: it writes the records of a log into new databases. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { SqlDatabase } from '../../../broker/src/shell/downstream/read-model/database.ts';
import { ReadModelWriter } from '../../../broker/src/shell/downstream/read-model/read-model-writer.ts';
import { type LogBatch, lastEntryOf } from '../../../broker/src/shell/partition/log/batch.ts';
import { readLog } from '../../../broker/src/shell/partition/log/verify-log.ts';
import { CompleteBatches } from '../../../broker/src/shell/partition/replica/raft/complete-batches.ts';
import { type PackedRecords, packBatches } from '../../../broker/src/shell/partition/replica/records/packed-records.ts';
import { systemPlatform } from '../../../broker/src/shell/platform/platform.ts';

/** Records of one transaction, bytes: what 1,000 instances a second write in 200 ms. */
const TRANSACTION_BYTES = 512 * 1024;
/** Other programs disturb the measurement, so the fastest of these rounds counts. */
const ROUNDS = 8;

/** Returns the processor time of one instance, microseconds. `dataFolder`: of a broker that was stopped. */
export async function threadCost(dataFolder: string): Promise<number> {
  const transactions = await packed(dataFolder);
  const path = join(dataFolder, 'thread-cost.sqlite');
  let least = Number.POSITIVE_INFINITY;
  for (let round = 0; round < ROUNDS; round++) {
    const database = new SqlDatabase(path);
    const writer = await ReadModelWriter.open(database, 1);
    if (writer === undefined) throw new Error('Expected a new database');
    const before = process.cpuUsage();
    for (const records of transactions) await writer.write({ ...records, snapshot: 'no', packed: [records] });
    await writer.checkpoint();
    const { user, system } = process.cpuUsage(before);
    const { count } = database.get('SELECT count(*) AS count FROM instance') ?? {};
    least = Math.min(least, (user + system) / Number(count));
    await writer.close();
    for (const suffix of ['', '-wal', '-shm']) rmSync(path + suffix, { force: true });
  }
  return Math.round(least);
}

/** Reads the log of the first partition in the form in which the thread gets it. */
async function packed(dataFolder: string): Promise<readonly PackedRecords[]> {
  const partitions = join(dataFolder, 'partitions');
  const [partition = ''] = readdirSync(partitions);
  const complete = new CompleteBatches<LogBatch>();
  const transactions: PackedRecords[] = [];
  let batches: LogBatch[] = [];
  let bytes = 0;
  let firstPosition = 0;
  const flush = (): void => {
    const last = batches.at(-1);
    if (last === undefined) return;
    firstPosition ||= batches[0]?.firstPosition ?? 0;
    transactions.push(packBatches(batches, { firstPosition, lastPosition: last.lastPosition, term: last.term }));
    firstPosition = last.lastPosition + 1;
    batches = [];
    bytes = 0;
  };
  await readLog(systemPlatform.disk, join(partitions, partition, 'log'), (batch) => {
    batches.push(...complete.add(batch, lastEntryOf(batch.body)));
    bytes += batch.body.length;
    if (bytes > TRANSACTION_BYTES) flush();
  });
  flush();
  return transactions;
}
