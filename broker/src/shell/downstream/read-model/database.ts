/** A database of the read model on SQLite. Only this file knows the driver. */
import { existsSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import Libsql from 'libsql';
import { collectGarbage } from '../../platform/collect-garbage.ts';
import { HAS_RUN_DOCUMENTS } from './meta.ts';
import { MALFORMED_DOCUMENT } from './run-documents.ts';
import { sqliteDialect } from './sqlite-dialect.ts';
import { damageError, decodeRow, isSelect, withTextsAsBytes } from './sqlite-texts.ts';
import { type Database, readable, type SqlRow, type SqlValue, type Statements } from './statements.ts';

/** Most memory for the pages of one transaction or query, in KiB. */
const CACHE_KIB = 16_384;
/**
 * Pages of the write-ahead log after which a commit moves them into the database. The writer does that
 * every few seconds: a page that changed often is then moved once.
 */
const CHECKPOINT_PAGES = 16_384;
/** Compiled statements that a connection keeps. Each shape of a filter makes another one; the oldest is dropped. */
const STATEMENTS_MAX = 2_000;
const NO_ROWS: readonly SqlRow[] = [];
/** How long a connection waits for another one, in milliseconds. */
const BUSY_MS = 10_000;

/**
 * The open connections of this thread, each with a statement that outlives its `close()`. libsql 0.5 closes a connection twice
 * unless a statement is its last owner, and the second time uses freed memory (tursodatabase/libsql#2282).
 */
const open = new Map<Libsql.Database, Libsql.Statement>();
// The end of a thread would free the statements first.
process.once('exit', function releaseConnections() {
  for (const connection of open.keys()) release(connection);
});

function release(connection: Libsql.Database): void {
  connection.close();
  open.delete(connection);
}

/**
 * Gives up the files of this thread's closed connections. libsql keeps them open until their statements are collected, and so long
 * a deleted file keeps its space and its bytes on the disk.
 */
export async function releaseClosedFiles(): Promise<void> {
  await nextTurn();
  collectGarbage();
}

/** Whether SQLite says that a file is damaged. One that is busy, full or cannot be read is not. */
export function isDamage(error: unknown): boolean {
  return error instanceof Error && 'code' in error && /^SQLITE_(CORRUPT|NOTADB)/.test(String(error.code));
}

interface Compiled {
  readonly statement: Libsql.Statement;
  /** See `withTextsAsBytes`. */
  readonly isEncoded: boolean;
}

/**
 * A connection. Everything happens at once, in the thread of the caller; the promises are those of
 * {@link Database}. Statements are compiled once and kept, up to {@link STATEMENTS_MAX}.
 */
export class SqlDatabase implements Database {
  readonly dialect = sqliteDialect;
  readonly #connection: Libsql.Database;
  readonly #statements = new Map<string, Compiled>();

  /** Opens a file, or creates it. `isReadOnly`: no file is created or changed, not even by closing. */
  constructor(path: string, { isReadOnly = false } = {}) {
    this.#connection = new Libsql(isReadOnly ? readOnlyUri(path) : path, { timeout: BUSY_MS });
    try {
      open.set(this.#connection, this.#connection.prepare('SELECT 1'));
      if (isReadOnly) return;
      // It lets the file shrink, and must come before the first page. Later it would wait for the writer.
      if (this.get('PRAGMA page_count')?.['page_count'] === 0) this.exec('PRAGMA auto_vacuum = INCREMENTAL');
      this.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY;
        PRAGMA cache_size = -${CACHE_KIB}; PRAGMA wal_autocheckpoint = ${CHECKPOINT_PAGES}`);
    } catch (error) {
      release(this.#connection);
      throw error;
    }
  }

  /** Executes statements without parameters. */
  exec(sql: string): void {
    this.#connection.exec(sql);
  }

  run(sql: string, parameters: readonly SqlValue[] = []): void {
    this.#compiled(sql).statement.run(readable(parameters));
  }

  all(sql: string, parameters: readonly SqlValue[] = []): SqlRow[] {
    const { statement, isEncoded } = this.#compiled(sql);
    const rows = statement.all(readable(parameters)) as SqlRow[];
    return isEncoded ? rows.map(decodeRow) : rows;
  }

  get(sql: string, parameters: readonly SqlValue[] = []): SqlRow | undefined {
    return this.all(sql, parameters)[0];
  }

  async transaction<T>(statements: Statements<T>): Promise<T> {
    this.exec('BEGIN IMMEDIATE');
    try {
      const result = this.#complete(statements);
      this.exec('COMMIT');
      return result;
    } catch (error) {
      // After some errors, such as a full disk, SQLite has rolled back itself. A second ROLLBACK would hide the cause.
      if (this.#connection.inTransaction) this.exec('ROLLBACK');
      throw error;
    } finally {
      this.#releasePages();
    }
  }

  async read<T>(statements: Statements<T>): Promise<T> {
    // A later statement may rely on what an earlier one has found.
    const begins = !this.#connection.inTransaction;
    if (begins) this.exec('BEGIN');
    try {
      return this.#complete(statements);
    } catch (error) {
      throw this.#hasMalformedDocument(error) ? damageError('a variable is no JSON any more') : error;
    } finally {
      if (begins && this.#connection.inTransaction) this.exec('ROLLBACK');
      this.#releasePages();
    }
  }

  /** Moves the write-ahead log into the database. */
  async sync(): Promise<boolean> {
    const { busy, log, checkpointed } = this.get('PRAGMA wal_checkpoint(PASSIVE)') ?? {};
    return busy === 0 && log === checkpointed;
  }

  /** Like {@link sync}, and gives the log's space back. Returns false at once if a reader still needs the log. */
  truncateLog(): boolean {
    this.exec('PRAGMA busy_timeout = 0');
    try {
      return this.get('PRAGMA wal_checkpoint(TRUNCATE)')?.['busy'] === 0;
    } finally {
      this.exec(`PRAGMA busy_timeout = ${BUSY_MS}`);
    }
  }

  async close(): Promise<void> {
    this.#statements.clear();
    release(this.#connection);
  }

  /** SQLite has no code for this error, and a query can fail before it gets to a checksum. */
  #hasMalformedDocument(error: unknown): boolean {
    if (!String(error).includes('malformed JSON') || this.get('SELECT 1 FROM meta WHERE name = ?', [HAS_RUN_DOCUMENTS]) === undefined)
      return false;
    return this.get(MALFORMED_DOCUMENT) !== undefined;
  }

  /** Each partition has a connection, and they take turns. Few pages are needed again, and the system still has those. */
  #releasePages(): void {
    this.exec('PRAGMA shrink_memory');
  }

  #complete<T>(statements: Statements<T>): T {
    let next = statements.next();
    while (next.done !== true) {
      const { text, parameters, hasRows } = next.value;
      if (hasRows) next = statements.next(this.all(text, parameters));
      else {
        this.run(text, parameters);
        next = statements.next(NO_ROWS);
      }
    }
    return next.value;
  }

  #compiled(sql: string): Compiled {
    let compiled = this.#statements.get(sql);
    if (compiled === undefined) {
      const plain = this.#connection.prepare(sql);
      const columns = isSelect(sql) ? plain.columns().map(({ name }) => name) : [];
      const isEncoded = columns.length > 0;
      compiled = { statement: isEncoded ? this.#connection.prepare(withTextsAsBytes(sql, columns)) : plain, isEncoded };
      if (this.#statements.size >= STATEMENTS_MAX) this.#statements.delete(this.#statements.keys().next().value ?? '');
      this.#statements.set(sql, compiled);
    }
    return compiled;
  }
}

/** Without `immutable`, SQLite creates the write-ahead log and its index; with it, it ignores one that a crash has left. */
function readOnlyUri(path: string): string {
  const hasLog = existsSync(`${path}-wal`) && existsSync(`${path}-shm`);
  return `${pathToFileURL(path).href}?mode=ro&${hasLog ? 'readonly_shm' : 'immutable'}=1`;
}
