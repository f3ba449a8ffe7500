/** A database of the read model on SQLite. Only this file knows the driver. */
import { existsSync } from 'node:fs';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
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

/** The primary result codes that the broker acts on (https://sqlite.org/rescode.html). */
const RESULT_CODES: Readonly<Record<number, string>> = { 5: 'SQLITE_BUSY', 11: 'SQLITE_CORRUPT', 13: 'SQLITE_FULL', 26: 'SQLITE_NOTADB' };

/** The name of an error's result code, such as `SQLITE_BUSY`. For any other error it is its `code`, or empty. */
export function resultCodeOf(error: unknown): string {
  if (!(error instanceof Error)) return '';
  const { errcode = 0, code = '' } = error as { readonly errcode?: number; readonly code?: string };
  // An extended code has its primary one in the lowest byte.
  return RESULT_CODES[errcode & 0xff] ?? code;
}

/** Whether SQLite says that a file is damaged. One that is busy, full or cannot be read is not. */
export function isDamage(error: unknown): boolean {
  return ['SQLITE_CORRUPT', 'SQLITE_NOTADB'].includes(resultCodeOf(error));
}

interface Compiled {
  readonly statement: StatementSync;
  /** Whether the query was wrapped to return texts as bytes, so that invalid UTF-8 is noticed. Its rows must then be decoded. */
  readonly isEncoded: boolean;
}

/**
 * A connection. Everything happens at once, in the thread of the caller; the promises are those of
 * {@link Database}. Statements are compiled once and kept, up to {@link STATEMENTS_MAX}.
 */
export class SqlDatabase implements Database {
  readonly dialect = sqliteDialect;
  readonly #connection: DatabaseSync;
  readonly #statements = new Map<string, Compiled>();

  /** Opens a file, or creates it. `isReadOnly`: no file is created or changed, not even by closing. */
  constructor(path: string, { isReadOnly = false } = {}) {
    this.#connection = new DatabaseSync(isReadOnly ? readOnlyUri(path) : path, { timeout: BUSY_MS });
    if (isReadOnly) return;
    try {
      // It lets the file shrink, and must come before the first page. Later it would wait for the writer.
      if (this.get('PRAGMA page_count')?.['page_count'] === 0) this.exec('PRAGMA auto_vacuum = INCREMENTAL');
      this.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY;
        PRAGMA cache_size = -${CACHE_KIB}; PRAGMA wal_autocheckpoint = ${CHECKPOINT_PAGES}`);
    } catch (error) {
      this.#connection.close();
      throw error;
    }
  }

  /** Executes statements without parameters. */
  exec(sql: string): void {
    this.#connection.exec(sql);
  }

  run(sql: string, parameters: readonly SqlValue[] = []): void {
    this.#compiled(sql).statement.run(...readable(parameters));
  }

  all(sql: string, parameters: readonly SqlValue[] = []): SqlRow[] {
    const { statement, isEncoded } = this.#compiled(sql);
    const rows = statement.all(...readable(parameters)) as SqlRow[];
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
      if (this.#connection.isTransaction) this.exec('ROLLBACK');
      throw error;
    } finally {
      this.#releasePages();
    }
  }

  async read<T>(statements: Statements<T>): Promise<T> {
    // A later statement may rely on what an earlier one has found.
    const begins = !this.#connection.isTransaction;
    if (begins) this.exec('BEGIN');
    try {
      return this.#complete(statements);
    } catch (error) {
      throw this.#hasMalformedDocument(error) ? damageError('a variable is no JSON any more') : error;
    } finally {
      if (begins && this.#connection.isTransaction) this.exec('ROLLBACK');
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
    if (this.#connection.isOpen) this.#connection.close();
  }

  /**
   * Whether a "malformed JSON" error comes from a damaged stored input of a run. SQLite has no result code for that, and a query can fail
   * this way before it reaches the checksum.
   */
  #hasMalformedDocument(error: unknown): boolean {
    if (!String(error).includes('malformed JSON') || this.get('SELECT 1 FROM meta WHERE name = ?', [HAS_RUN_DOCUMENTS]) === undefined)
      return false;
    return this.get(MALFORMED_DOCUMENT) !== undefined;
  }

  /**
   * Frees SQLite's page cache. Each partition has a connection, few pages are needed again, and the operating system still caches those.
   */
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
      // SQLite plans with the value of a bare parameter in LIMIT, and so would compile the statement again at each use.
      const text = sql.replaceAll('LIMIT ?', 'LIMIT +?');
      const plain = this.#connection.prepare(text);
      const columns = isSelect(sql) ? plain.columns().map(({ name }) => name) : [];
      const isEncoded = columns.length > 0;
      compiled = { statement: isEncoded ? this.#connection.prepare(withTextsAsBytes(text, columns)) : plain, isEncoded };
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
