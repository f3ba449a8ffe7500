/** What the commands say about a cluster that is active in the list, and yet gets no work. */
import { expect, onTestFinished, test, vi } from 'vitest';
import type { CommandCall } from '../client-command.ts';
import { clustersCommands } from './clusters-commands.ts';

test.each([
  ['add', 'east:26500'],
  ['activate', '0'],
])('%s names the problems of the cluster, and not those of others', async (name, argument) => {
  const restored = { clusterId: 0, state: 'active', foreign: false, problems: ['it was restored from a backup'] };
  const client = {
    addCluster: () => Promise.resolve(restored),
    activateCluster: () => Promise.resolve(),
    listClusters: () => Promise.resolve({ clusters: [{ clusterId: 1, problems: ['no connection'] }, restored] }),
  };
  const errors = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const call = { client, positional: [argument], options: { text: () => undefined, isSet: () => false }, json: false };
  await clustersCommands.find((command) => command.name === name)?.run(call as unknown as CommandCall);
  expect(errors.mock.calls.map(([text]) => text)).toEqual(['Warning about cluster 0: it was restored from a backup\n']);
});
