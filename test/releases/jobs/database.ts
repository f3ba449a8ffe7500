/** A PostgreSQL database for the rows of an outbox. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Postgres from 'pg';
import { startPostgres } from '../../postgres-server.ts';

/** Runs `work` on a new database that `schema` has set up, and deletes the database. */
export async function withDatabase<T>(schema: string, work: (connection: Postgres.Client) => Promise<T>): Promise<T> {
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
