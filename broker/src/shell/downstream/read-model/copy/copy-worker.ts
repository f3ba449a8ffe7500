/**
 * The program of a thread that reads a whole database for another broker. One transaction sees the same
 * content until it ends, while the read model goes on.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { collectBeforeThreadEnds } from '../../../platform/collect-garbage.ts';
import { SqlDatabase } from '../database.ts';
import { POSITION, readNumber } from '../meta.ts';
import { type CopyHeader, PAGES_PER_SLICE } from './copied-pages.ts';

const port = parentPort;
if (port === null) throw new Error('Expected to run in a thread of the broker');
const database = new SqlDatabase((workerData as { readonly path: string }).path);
database.exec('BEGIN');

async function header(): Promise<Uint8Array> {
  const read = (name: string): number => Number(database.get(`PRAGMA ${name}`)?.[name]);
  // The first read begins the transaction.
  const position = (await database.read(readNumber(POSITION))) ?? 0;
  return Buffer.from(JSON.stringify({ position, pageCount: read('page_count'), pageBytes: read('page_size') } satisfies CopyHeader));
}

/** Each page is looked up by its number: a range would make SQLite visit all pages before it. */
const PAGES = `WITH RECURSIVE wanted (page) AS (SELECT ?1 UNION ALL SELECT page + 1 FROM wanted WHERE page < ?2)
  SELECT data FROM wanted CROSS JOIN sqlite_dbpage ON pgno = page`;

function slice(first: number): Uint8Array {
  const rows = database.all(PAGES, [first, first + PAGES_PER_SLICE - 1]);
  return Buffer.concat(rows.map(({ data }) => data as Uint8Array));
}

async function answer(page: number | 'close'): Promise<void> {
  if (page !== 'close') return port?.postMessage(page === 0 ? await header() : slice(page));
  // The transaction must end: while it is open, the read model cannot shorten its write-ahead log.
  await database.close();
  collectBeforeThreadEnds();
  port?.close();
}

port.on('message', (page: number | 'close') => void answer(page));
