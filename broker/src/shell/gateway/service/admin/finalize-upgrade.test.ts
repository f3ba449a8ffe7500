/** Whom `finalize` believes. `app/rolling-upgrade.long.test.ts` has whole upgrades. */
import { expect, test } from 'vitest';
import { KnownBrokers } from '../../../cluster/view/known-brokers.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { finalizeUpgrade } from './finalize-upgrade.ts';

test.each([
  ['answers', [], { previousLevel: 2, level: 3 }],
  ['is silent', { problem: 'timed out' }, { problem: expect.stringContaining('broker 1 does not answer') }],
])('by gossip, a broker is alive and new, and it %s', async (_, answer, expected) => {
  const member = { id: '1', address: 'm1:1', status: 'alive', properties: { kind: 'broker', partitions: [] } };
  const parts = [{ id: 'gateway', hasEnded: () => false }, { members: () => [member] }, { ask: async () => answer }, 1];
  const brokers = new KnownBrokers(...(parts as unknown as ConstructorParameters<typeof KnownBrokers>));
  const upgrade = { level: 2, builds: () => [{ member: '1', alive: true, levelMin: 2, levelMax: 3 }] };
  const context = { cluster: { clusterSize: 1, upgrade, askBrokers: () => brokers.askOthers() } } as unknown as GatewayContext;
  expect(await finalizeUpgrade({ level: 0, dryRun: true }, context, {})).toMatchObject(expected);
});

test('a partition that has not confirmed the level is named', async () => {
  const upgrade = { level: 4, builds: () => [{ member: '1', alive: true, levelMin: 3, levelMax: 4 }], learn: () => undefined };
  const submit: GatewayContext['submit'] = (_rpc, _level, caller, index) =>
    caller.answer(index === 1 ? { code: 14, problem: 'no leader' } : ({} as never), undefined, index);
  const commandTimeout = { schedule: () => () => undefined };
  const context = { cluster: { upgrade, askBrokers: () => [] }, router: { all: [{ id: 1 }, { id: 2 }] }, submit, commandTimeout };
  const answer = await finalizeUpgrade({ level: 0, dryRun: false }, context as unknown as GatewayContext, {});
  expect(answer).toMatchObject({ code: 14, problem: expect.stringContaining('partition 2 has not confirmed it (no leader)') });
});
