/** A PostgreSQL database for the rows of an outbox. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client } from '@millrace/client';
import { type Outbox, relayOutbox } from '@millrace/outbox';
import Postgres from 'pg';
import { until } from '../../features/cluster/until.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import { type OutboxRows, type Sdk, WAIT_MS_MAX } from './application.ts';

/** Resolves with the rows that `write` adds to the outbox of a release. */
export function recordOutbox(sdk: Sdk, write: (outbox: Outbox) => Promise<void>): Promise<OutboxRows> {
  const schema = sdk.outbox.outboxSchema();
  return withDatabase(schema, async (connection) => {
    await connection.query('BEGIN');
    await write(sdk.outbox.outbox(connection));
    await connection.query('COMMIT');
    const { rows } = await connection.query('SELECT json_agg(millrace_outbox)::text AS json FROM millrace_outbox');
    return { schema, rows: rows[0].json };
  });
}

/** Sends such rows with the relay of this build. Rejects if one is left. */
export async function relayRecorded({ schema, rows }: OutboxRows, client: Client): Promise<void> {
  await withDatabase(schema, async (pool) => {
    await pool.query('INSERT INTO millrace_outbox SELECT * FROM json_populate_recordset(NULL::millrace_outbox, $1)', [rows]);
    // The clock of this machine may be behind that of the recording.
    await pool.query('UPDATE millrace_outbox SET due_at = now()');
    // One round of the relay sends only the first row of a sequence.
    const isSent = async (): Promise<boolean> => {
      await relayOutbox({ pool, client, lease: '1m' }).stop();
      return (await pool.query('SELECT 1 FROM millrace_outbox')).rowCount === 0;
    };
    await until(isSent, WAIT_MS_MAX, 'an empty outbox');
  });
}

/** Runs `work` on a new database that `schema` has set up, and deletes the database. */
async function withDatabase<T>(schema: string, work: (connection: Postgres.Client) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-outbox-'));
  const server = await startPostgres(folder, { fsync: 'off' });
  const connection = new Postgres.Client({ connectionString: server.url });
  try {
    await connection.connect();
    await connection.query(schema);
    return await work(connection);
  } finally {
    await connection.end();
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
