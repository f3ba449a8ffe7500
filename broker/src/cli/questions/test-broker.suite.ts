/** A broker on free ports, with a client, for all tests of a file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, createClient } from '@millrace/client';
import { afterAll } from 'vitest';
import { type Broker, startBroker } from '../../app/broker.ts';
import { resolveConfig } from '../../app/config/config.ts';

/** Await it at the top of a test file. Both are stopped after the file's last test. */
export async function startTestBroker(): Promise<{ readonly broker: Broker; readonly client: Client }> {
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-questions-'));
  const broker = await startBroker(resolveConfig({ flags: { dataDir, port: '0', managementPort: '0', restPort: '0' }, environment: {} }));
  const client = createClient({ address: broker.gatewayAddress, env: {} });
  afterAll(async () => {
    await client.close();
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });
  return { broker, client };
}
