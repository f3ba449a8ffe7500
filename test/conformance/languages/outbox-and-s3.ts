/**
 * Serves the tests of other languages until its input ends: PostgreSQL with a relay to the broker that the argument names, and S3.
 * It prints the address of each on a line. The relay begins when the test has created the table, or at once with `--create-table`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createClient } from '@millrace/client';
import { outboxSchema, relayOutbox } from '@millrace/outbox';
import Postgres from 'pg';
import { startS3StandIn } from '../../features/archive/s3-stand-in.ts';
import { startPostgres } from '../../support/postgres-server.ts';

const folder = mkdtempSync(join(tmpdir(), 'millrace-outbox-'));
const database = await startPostgres(folder, { fsync: 'off' });
try {
  const s3 = await startS3StandIn();
  const pool = new Postgres.Pool({ connectionString: database.url });
  // A connection may still be closing when the server stops.
  pool.on('error', () => undefined);
  if (process.argv.includes('--create-table')) await pool.query(outboxSchema());
  const client = createClient({ address: process.argv[2] ?? '' });
  // A missing table is expected, and a row keeps its own error.
  const relay = relayOutbox({ pool, client, pollInterval: 50, onError: () => {} });
  console.log(`${database.url}\n${new URL(s3.url).searchParams.get('endpoint')}`);
  await text(process.stdin);
  await relay.stop();
  await Promise.all([pool.end(), client.close()]);
  s3.close();
} finally {
  await database.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}
