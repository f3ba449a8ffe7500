/** What a broker says about the settings of its archive. */
import { expect, test } from 'vitest';
import { startBroker } from '../broker.ts';
import { resolveConfig } from '../config/config.ts';
import { temporaryPlaces } from '../restore/restore.suite.ts';

const place = temporaryPlaces();

test('a retention of minutes gets a warning', { timeout: 120_000 }, async () => {
  const warnings: string[] = [];
  const log = { info: () => undefined, warn: (_: object, text: string) => void warnings.push(text), error: () => undefined };
  const ports = { port: '0', managementPort: '0', restPort: '0' };
  const flags = { ...ports, dataDir: place('data'), archive: place('archive'), archiveKeepLog: '1h', archiveKeepBases: '6m' };
  await (await startBroker(resolveConfig({ flags, environment: {} }), { log })).stop();
  expect(warnings.filter((text) => text.includes('m means minutes'))).toEqual([expect.stringContaining('--archive-keep-bases')]);
});
