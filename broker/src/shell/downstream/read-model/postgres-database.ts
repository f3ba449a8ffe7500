/** A database of the read model on PostgreSQL. Each partition has a schema of its own. */
import { createHash } from 'node:crypto';
import Postgres from 'pg';
import { codeOf, MISSING_TABLE, UNTRANSLATABLE_CHARACTER } from '../exporters/postgres/errors.ts';
import { PostgresPool, WHILE_WRITING } from '../exporters/postgres/pool.ts';
import { TargetChanged, TargetRefused } from '../exporters/target-changed.ts';
import { asciiJson } from '../exporters/targets/postgres-json.ts';
import { postgresDialect } from './postgres-dialect.ts';
import { type Database, query, readable, type SqlRow, type SqlValue, type Statement, type Statements } from './statements.ts';

/** The oldest version of the server that the statements were tried with. */
const VERSION_MIN = 13;
/** Longest time of one statement, in milliseconds. */
const ANSWER_MS_MAX = 300_000;
/** A broker that stops in a transaction holds up its successor for so long, in milliseconds. */
const STANDSTILL_MS_MAX = 5_000;
/** Different statements that a connection keeps prepared. Further ones are prepared each time. */
const PREPARED_MAX = 1_000;

/**
 * The writer changes a few rows by their keys. Without this, PostgreSQL reads new tables whole, because it has no
 * statistics of them yet, and goes on so with statements that are prepared.
 */
const BY_KEY = 'SET LOCAL enable_seqscan TO off; SET LOCAL enable_hashjoin TO off; SET LOCAL enable_mergejoin TO off';

/**
 * Codes for a prepared statement that is missing, or is there already. PgBouncer 1.18 with `pool_mode = transaction` gives
 * each transaction another connection, and statements that a client has prepared stay where they were.
 */
const OF_A_POOLER: ReadonlySet<string> = new Set(['26000', '42P05']);
/** Encodings that store every character. SQL_ASCII stores the bytes as they come. */
const WHOLE_ENCODINGS: ReadonlySet<unknown> = new Set(['UTF8', 'SQL_ASCII']);

const NO_ROWS: readonly SqlRow[] = [];

/** Returns the schema of a partition, by the number in the upper bits of its keys. */
export function schemaOf(partition: number): string {
  return `millrace_${partition}`;
}

/** Opens up to so many connections, when they are needed. */
export function openPool(url: string, connections: number): PostgresPool {
  // With `pipeline`, statements are sent without waiting for the answers to those before.
  const driver = { max: connections, query_timeout: ANSWER_MS_MAX, types: { getTypeParser: parserOf }, pipeline: true };
  return new PostgresPool(url, { source: '--read-model', driver });
}

export class PostgresDatabase implements Database {
  readonly dialect = postgresDialect;
  readonly #pool: PostgresPool;
  readonly #schema: string;
  /** Names of prepared statements by their texts. */
  readonly #prepared = new Map<string, string>();
  /** Behind a pooler, a statement that one transaction has prepared is missing in the next one. */
  #isPooled = false;
  /** The last transaction had a character that the database's encoding lacks, so its retry writes non-ASCII characters as escapes. */
  #mustEscape = false;

  constructor(pool: PostgresPool, schema: string) {
    this.#pool = pool;
    this.#schema = schema;
  }

  /** Creates the schema if it is not there. Rejects if the server is too old, or a new history would not have UTF8. */
  create(): Promise<void> {
    return this.transaction(createSchema(this.#schema));
  }

  async transaction<T>(statements: Statements<T>): Promise<T> {
    const begin = `BEGIN; SET LOCAL idle_in_transaction_session_timeout TO ${STANDSTILL_MS_MAX}; ${WHILE_WRITING}; ${BY_KEY}`;
    const isEscaped = this.#mustEscape;
    try {
      const result = await this.#run(begin, statements, (text, values) => {
        const name = values.length === 0 ? undefined : this.#nameOf(text);
        return {
          values: isEscaped ? values.map((value) => (typeof value === 'string' ? asciiJson(value) : value)) : values,
          ...(name && { name }),
        };
      });
      if (isEscaped) this.#mustEscape = false;
      return result;
    } catch (error) {
      this.#mustEscape ||= codeOf(error) === UNTRANSLATABLE_CHARACTER;
      throw error;
    }
  }

  read<T>(statements: Statements<T>): Promise<T> {
    return this.#run('BEGIN READ ONLY', statements, (_text, values) => ({ values }));
  }

  /** PostgreSQL has done it with each transaction. */
  sync(): Promise<boolean> {
    return Promise.resolve(true);
  }

  close(): Promise<void> {
    return this.#pool.end();
  }

  /** `formOf`: how a statement is sent. */
  async #run<T>(
    opening: string,
    statements: Statements<T>,
    formOf: (text: string, values: SqlValue[]) => { readonly values: SqlValue[]; readonly name?: string },
  ): Promise<T> {
    let failure: Error | undefined;
    // All statements behind a wrong one fail, too. The first failure has the reason.
    const noteFailure = (error: Error): void => {
      failure ??= error;
    };
    try {
      return await this.#pool.use(async ({ client, begin }) => {
        const send = (text: string, parameters: readonly SqlValue[] = []): Promise<{ readonly rows: readonly SqlRow[] }> => {
          const answer = client.query<SqlRow>({ text: numbered(text), ...formOf(text, [...readable(parameters)]) });
          answer.catch(noteFailure);
          return answer;
        };
        // To compile a statement takes longer than to run it.
        const settings = `SET LOCAL jit TO off; SET LOCAL statement_timeout TO ${ANSWER_MS_MAX}; SET LOCAL search_path TO ${this.#schema}`;
        begin(`${opening}; ${settings}`).catch(noteFailure);
        let next = statements.next();
        while (next.done !== true) {
          const { text, parameters, hasRows }: Statement = next.value;
          const answer = send(text, parameters);
          next = statements.next(hasRows ? (await answer).rows : NO_ROWS);
        }
        await send('COMMIT');
        // PostgreSQL answers the COMMIT of a failed transaction without an error, and rolls back. So the earlier failure must be thrown.
        if (failure !== undefined) throw failure;
        return next.value;
      });
    } catch (error) {
      throw this.#explained(failure ?? error);
    }
  }

  #explained(error: unknown): Error {
    const code = codeOf(error);
    if (code === MISSING_TABLE)
      return new TargetChanged(`the database has no history at present (${String(error)}): the broker writes it again`);
    if (!OF_A_POOLER.has(code)) return this.#pool.explained(error);
    this.#isPooled = true;
    return new Error('there is a pooler before PostgreSQL: the broker goes on without prepared statements', { cause: error });
  }

  /** The same name always means the same text, because others may have prepared it on the same connection. */
  #nameOf(text: string): string | undefined {
    if (this.#isPooled) return undefined;
    const known = this.#prepared.get(text);
    if (known !== undefined || this.#prepared.size >= PREPARED_MAX) return known;
    const name = `millrace-${createHash('sha256').update(text).digest('hex').slice(0, 32)}`;
    this.#prepared.set(text, name);
    return name;
  }
}

function* createSchema(schema: string): Statements<void> {
  const [found] = yield query(
    `SELECT current_setting('server_version_num')::integer / 10000 AS server, to_regnamespace(?) IS NOT NULL AS has_schema,
      to_regclass(?) IS NOT NULL AS has_version, current_setting('server_encoding') AS encoding`,
    [schema, `${schema}.version`],
  );
  const server = Number(found?.['server']);
  if (server < VERSION_MIN) throw new Error(`PostgreSQL ${server} is too old for the read model: use ${VERSION_MIN} or later`);
  if (found?.['has_version'] === 0 && !WHOLE_ENCODINGS.has(found['encoding']))
    throw new TargetRefused(
      `the database has the encoding ${String(found['encoding'])}, which lacks most characters: name one in --read-model that was created with ENCODING 'UTF8'`,
    );
  if (found?.['has_schema'] === 0) yield query(`CREATE SCHEMA ${schema}`);
  if (found?.['has_version'] === 0) yield query('CREATE TABLE version AS SELECT CAST(0 AS BIGINT) AS version');
}

/** Turns the parameters `?` and `?1` into `$1`. Question marks in texts stay. */
function numbered(text: string): string {
  let last = 0;
  return text.replace(/'(?:[^']|'')*'|\?(\d*)/g, (found, number?: string) =>
    number === undefined ? found : `$${number === '' ? ++last : number}`,
  );
}

const BOOLEAN = 16;
const BIGINT = 20;
const NUMERIC = 1700;

/** Returns the function that reads values of a type. They are the same as with SQLite. */
function parserOf(type: number, format?: 'text' | 'binary'): (value: string) => unknown {
  if (type === BIGINT || type === NUMERIC) return Number;
  if (type === BOOLEAN) return (value) => (value === 't' ? 1 : 0);
  return Postgres.types.getTypeParser(type, format) as (value: string) => unknown;
}
