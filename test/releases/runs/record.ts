/** Lets the broker and the packages of a release begin the stories of runs and steps, and packs what they have stored. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as BrokerPackage from '@millrace/broker';
import { programIn } from '../../../tools/build/built-commit.mjs';
import { startBrokerProcess } from '../../support/broker-process.ts';
import { packFixture } from '../fixture.ts';
import { sdkIn, VALUES } from '../jobs/application.ts';
import { recordOutbox } from '../jobs/database.ts';
import { FLAGS } from '../stories.ts';
import { connect, listAll, RELAYED, ROUNDS, type Round, type RunContents, timeAfter } from './application.ts';

/** For timers that have become due, and for the history. If it was too short, the test of the new fixture fails. */
const SETTLE_MS = 2_000;

/** `folder`: the built release. */
export async function recordRuns(folder: string, file: URL): Promise<void> {
  const sdk = sdkIn(folder);
  const home = mkdtempSync(join(tmpdir(), 'millrace-release-'));
  const notes = {};
  let listed = {};
  for (const [index, round] of ROUNDS.entries()) {
    const broker = await startRound(round, folder, join(home, 'data'));
    const application = connect({ by: 'release', sdk, notes }, home, broker.address, [round]);
    const { client, plays } = application;
    await client.pinClock({ time: timeAfter(index) });
    const running = application.startWorker();
    await Promise.all(plays.map(async ({ story, stage }) => story.begin?.(stage)));
    await running.drain();
    await Promise.all(plays.map(async ({ story, stage }) => story.leave?.(stage)));
    await client.pinClock({ time: timeAfter(index + 1) });
    await sleep(SETTLE_MS);
    listed = await listAll(client);
    await client.close();
    await broker.end();
  }
  const outbox = await recordOutbox(sdk, async (rows) => {
    await rows.enqueue('relayed', VALUES, { ...RELAYED, at: new Date('2101-01-01') });
    await rows.enqueue('relayed', { isSecond: true }, RELAYED);
  });
  packFixture(home, { notes, listed, outbox } satisfies RunContents, file);
  rmSync(home, { recursive: true });
}

async function startRound(round: Round, folder: string, dataDir: string): Promise<{ address: string; end(): Promise<unknown> }> {
  if (round !== 'paged') {
    const broker = await startBrokerProcess(dataDir, FLAGS, [], programIn(folder));
    return { address: broker.gateway, end: () => broker[round]() };
  }
  // No flag makes a broker page out so few instances.
  const { resolveConfig, startBroker }: typeof BrokerPackage = await import(join(folder, 'broker/dist/index.js'));
  const { openPartition } = await import(join(folder, 'broker/dist/shell/partition/replica/open-partition.js'));
  const ports = { port: '0', restPort: '0', managementPort: '0', internalPort: '0' };
  const config = resolveConfig({ environment: {}, flags: { ...ports, dataDir, partitions: '2', clock: 'controlled', logLevel: 'error' } });
  const broker = await startBroker(config, { openPartition: (options) => openPartition({ ...options, waitingInMemoryMax: 0 }) });
  return { address: broker.gatewayAddress, end: () => broker.stop() };
}
