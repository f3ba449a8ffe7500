/** Reads a whole state store without changing it. RocksDB checks each block that it reads. */
import type { Problem } from '../../../core/protocol/problem.ts';
import { POSITION_NAME } from './rocksdb-store.ts';
import { encodeRowKey, META_TABLE } from './row-key.ts';

const ALL_KEYS = { gte: Buffer.from([0]), lt: Buffer.from([0xff, 0xff, 0xff]) };
/** Few rows are read at once, because one may have megabytes. */
const ROWS_PER_READ = 64;

export async function verifyRocksStore(directory: string): Promise<{ readonly rows: number; readonly position: number } | Problem> {
  const { default: Database } = await import('rocksdb-native');
  const database = new Database(directory, { readOnly: true });
  try {
    await database.ready();
    let rows = 0;
    for await (const _row of database.iterator(ALL_KEYS, { capacity: ROWS_PER_READ })) rows++;
    const position = await database.get(encodeRowKey(META_TABLE, POSITION_NAME));
    return { rows, position: Number(position?.readBigUInt64BE() ?? 0) };
  } catch (error) {
    return { problem: `the state store in ${directory} cannot be read: ${String(error)}` };
  } finally {
    await database.close().catch(() => undefined);
  }
}
