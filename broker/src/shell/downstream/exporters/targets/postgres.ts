/**
 * Writes records into PostgreSQL. The position is written in the same transaction, so each record is
 * there once. Options: `url` (any address that psql takes; default: the environment, such as PGHOST) and
 * `table` (default `millrace_records`).
 */
import type Postgres from 'pg';
import type { BrokerBatch, Exporter, ExporterContext, ExporterLog } from '../exporter.ts';
import { codeOf, MISSING_TABLE } from '../postgres/errors.ts';
import { PostgresPool, WHILE_WRITING } from '../postgres/pool.ts';
import { TargetChanged } from '../target-changed.ts';
import { insertRecords } from './postgres-rows.ts';

const DELAY_MS = 200;
const TABLE = /^[a-z_][a-z0-9_]{0,50}$/;
/** Longest time of one statement, and longest wait for a lock, in milliseconds. */
const STATEMENT_MS_MAX = 45_000;
const LOCK_MS_MAX = 20_000;
/** A broker that stops in a transaction holds up its successor for so long, in milliseconds. */
const STANDSTILL_MS_MAX = 10_000;
/** With LOCAL, because a pooler gives the connection to others afterwards. */
const BEGIN = `BEGIN; SET LOCAL statement_timeout TO ${STATEMENT_MS_MAX}; SET LOCAL lock_timeout TO ${LOCK_MS_MAX};
  SET LOCAL idle_in_transaction_session_timeout TO ${STANDSTILL_MS_MAX}; ${WHILE_WRITING}`;

export function createExporter({ name, options, log }: ExporterContext): Exporter {
  const { url = '', table = 'millrace_records' } = options;
  if (!TABLE.test(table)) throw new Error(`option 'table' is '${table}': use small letters, digits and underscores`);
  const pool = new PostgresPool(url, { source: "option 'url'", driver: {} });
  let prepared: Promise<void> | undefined;
  /** For each partition, the last position that this broker has written or found. */
  const written = new Map<number, number>();
  return {
    batch: { delayMs: DELAY_MS },
    async open({ partitionId }) {
      try {
        // Partitions are opened at the same time, and PostgreSQL does not create a table twice at once.
        await (prepared ??= transaction(pool, (client) => prepare(client, table, log)));
        const position = await transaction(pool, async (client) => {
          await client.query(`INSERT INTO ${table}_positions VALUES ($1, $2, 0, 0) ON CONFLICT DO NOTHING`, [name, partitionId]);
          return Number((await client.query<Known>(positionOf(table), [name, partitionId])).rows[0]?.position ?? 0);
        });
        written.set(partitionId, position);
        return position;
      } catch (error) {
        // The database may be another one now.
        prepared = undefined;
        throw pool.explained(error);
      }
    },
    async export(batch: BrokerBatch) {
      const { partitionId } = batch.partition;
      const records = [...batch.records()];
      try {
        await transaction(pool, async (client) => {
          await moveOn(client, { name, table, writtenBefore: written.get(partitionId) ?? 0 }, batch);
          await insertRecords({ client, table, batch }, records);
        });
      } catch (error) {
        if (codeOf(error) !== MISSING_TABLE) throw pool.explained(error);
        prepared = undefined;
        throw new TargetChanged(`the table '${table}' is gone: the broker recreates it`);
      }
      if (batch.snapshot !== 'part') written.set(partitionId, batch.lastPosition);
    },
    async hasLostRecords({ partitionId }) {
      try {
        const { rows } = await transaction(pool, (client) => client.query<Known>(positionOf(table), [name, partitionId]));
        return Number(rows[0]?.position ?? -1) < (written.get(partitionId) ?? 0);
      } catch (error) {
        if (codeOf(error) !== MISSING_TABLE) throw error;
        prepared = undefined;
        return true;
      }
    },
    close: () => pool.end(),
  };
}

function transaction<T>(pool: PostgresPool, run: (client: Postgres.ClientBase) => Promise<T>): Promise<T> {
  return pool.use(async ({ client, begin }) => {
    await begin(BEGIN);
    const result = await run(client);
    await client.query('COMMIT');
    return result;
  });
}

/** Creates the tables if one is missing. Even CREATE TABLE IF NOT EXISTS needs the right to create. */
async function prepare(client: Postgres.ClientBase, table: string, log: ExporterLog): Promise<void> {
  const { rows } = await client.query<{ readonly exists: boolean; readonly encoding: string }>(
    "SELECT to_regclass($1) IS NOT NULL AND to_regclass($2) IS NOT NULL AS exists, current_setting('server_encoding') AS encoding",
    [table, `${table}_positions`],
  );
  const { exists = false, encoding = 'UTF8' } = rows[0] ?? {};
  if (encoding !== 'UTF8')
    log.warn(
      `the database has the encoding ${encoding}, not UTF8: a record with a character that it lacks is stored with escapes such as \\u0141`,
    );
  if (!exists) await client.query(schemaOf(table));
}

function schemaOf(table: string): string {
  return `
    CREATE TABLE IF NOT EXISTS ${table} (partition_id integer, position bigint, value_type text, key numeric(20), intent text,
      record_type text, time timestamptz, record jsonb, PRIMARY KEY (partition_id, position, value_type, key));
    CREATE TABLE IF NOT EXISTS ${table}_positions (exporter text, partition_id integer, position bigint, term bigint,
      PRIMARY KEY (exporter, partition_id))`;
}

/** What the database says about a partition. */
interface Known {
  readonly position: string;
  readonly term: string;
}

function positionOf(table: string): string {
  return `SELECT position, term FROM ${table}_positions WHERE exporter = $1 AND partition_id = $2`;
}

/**
 * Moves the position on. The broker asks for it again if it is not the expected one: the answer to the last COMMIT
 * was lost, another broker has led the partition meanwhile, or the database was restored from a backup.
 */
async function moveOn(
  client: Postgres.ClientBase,
  { name, table, writtenBefore }: { readonly name: string; readonly table: string; readonly writtenBefore: number },
  { partition: { partitionId }, firstPosition, lastPosition, term, snapshot }: BrokerBatch,
): Promise<void> {
  const { rows } = await client.query<Known>(`${positionOf(table)} FOR UPDATE`, [name, partitionId]);
  const position = Number(rows[0]?.position ?? -1);
  const next = snapshot === 'no' ? firstPosition : lastPosition;
  if (position < writtenBefore || position >= next)
    throw new TargetChanged(`the database has partition ${partitionId} up to position ${position}, and not up to the one before ${next}`);
  // A snapshot is a state, and has no term.
  if (snapshot === 'no' && term < Number(rows[0]?.term)) throw new Error(`another broker leads partition ${partitionId}`);
  if (snapshot === 'part') return;
  await client.query(
    `UPDATE ${table}_positions SET position = $3, term = greatest(term, $4::bigint) WHERE exporter = $1 AND partition_id = $2`,
    [name, partitionId, lastPosition, term],
  );
}
