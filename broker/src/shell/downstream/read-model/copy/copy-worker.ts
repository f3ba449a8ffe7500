/**
 * The program of a process that reads a whole database for another broker, while the read model goes on. Node's SQLite cannot return
 * pages (it lacks `sqlite_dbpage`), so they come from the file: a read transaction that begins when the file has the whole write-ahead log
 * keeps every checkpoint from changing it (https://sqlite.org/walformat.html, 2.3.1).
 *
 * A thread will not do. Closing the file would end the locks of all connections in its process (https://sqlite.org/howtocorrupt.html, 2.2).
 */
import { openSync, readSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { SqlDatabase } from '../database.ts';
import { POSITION, readNumber } from '../meta.ts';
import { BUSY_HEADER, type CopyHeader, PAGES_PER_SLICE } from './copied-pages.ts';

/** How often the checkpoint is tried while an earlier reader needs the log, and the pause after each try in milliseconds. */
const CHECKPOINT_TRIES = 5;
const CHECKPOINT_PAUSE_MS = 20;

const [, , path] = process.argv;
if (path === undefined || process.send === undefined) throw new Error('Expected to be started by the broker');
const database = new SqlDatabase(path);
const file = openSync(path, 'r');

/** Begins the read transaction. Undefined if an earlier reader keeps a part of the log out of the file. */
async function freezeFile(path: string): Promise<CopyHeader | undefined> {
  // Most of the log is moved before the writer has to wait.
  await database.sync();
  const writeLock = new SqlDatabase(path);
  try {
    writeLock.exec('BEGIN IMMEDIATE');
    for (let tries = 1; !(await database.sync()); tries++) {
      if (tries === CHECKPOINT_TRIES) return undefined;
      await sleep(CHECKPOINT_PAUSE_MS);
    }
    database.exec('BEGIN');
    const read = (name: string): number => Number(database.get(`PRAGMA ${name}`)?.[name]);
    // The first read begins the transaction.
    const position = (await database.read(readNumber(POSITION))) ?? 0;
    return { position, pageCount: read('page_count'), pageBytes: read('page_size') };
  } finally {
    await writeLock.close();
  }
}

function slice(first: number, { pageCount, pageBytes }: CopyHeader): Uint8Array {
  const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(PAGES_PER_SLICE, pageCount - first + 1)) * pageBytes);
  const length = readSync(file, bytes, 0, bytes.length, (first - 1) * pageBytes);
  if (length < bytes.length) throw new Error(`${path} ends before its last page`);
  return bytes;
}

const header = freezeFile(path);

async function answer(page: number): Promise<void> {
  const frozen = await header;
  if (frozen === undefined) process.send?.(BUSY_HEADER, () => process.exit());
  else process.send?.(page === 0 ? Buffer.from(JSON.stringify(frozen)) : slice(page, frozen));
}

// The process ends with its channel, and so does the transaction: while that is open, the read model cannot shorten its log.
process.on('message', (page: number) => void answer(page));
