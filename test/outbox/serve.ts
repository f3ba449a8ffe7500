/**
 * For the tests of other languages: starts PostgreSQL with the table of the outbox, and a relay to the gateway in the first argument.
 * It prints the URL of the database, and stops at the end of its input.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createClient } from '@millrace/client';
import { outboxSchema, relayOutbox } from '@millrace/outbox';
import Postgres from 'pg';
import { startPostgres } from '../postgres-server.ts';

const folder = mkdtempSync(join(tmpdir(), 'millrace-outbox-'));
const server = await startPostgres(folder, { fsync: 'off' });
try {
  const [pool, client] = [new Postgres.Pool({ connectionString: server.url }), createClient({ address: String(process.argv[2]) })];
  // A connection may still be closing when the server stops.
  pool.on('error', () => undefined);
  await pool.query(outboxSchema());
  const relay = relayOutbox({ pool, client, pollInterval: '50ms' });
  console.log(server.url);
  await text(process.stdin);
  await relay.stop();
  await Promise.all([pool.end(), client.close()]);
} finally {
  await server.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}
