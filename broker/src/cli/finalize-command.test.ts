/** What `millrace admin finalize` says about standbys, which the cluster does not know. */
import { expect, onTestFinished, test, vi } from 'vitest';
import type { CommandCall } from './client-command.ts';
import { finalizeCommand } from './finalize-command.ts';

test.each([
  [2, [{}], [expect.stringContaining('upgrade every standby')]],
  [2, [], []],
  [3, [{}], []],
])('from level %i with the archived partitions %j', async (previousLevel, archive, expected) => {
  const client = { finalizeUpgrade: async () => ({ previousLevel, level: 3 }), clusterState: async () => ({ archive }) };
  const errors = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  await finalizeCommand.run({ client, options: { text: () => undefined, isSet: () => true } } as unknown as CommandCall);
  expect(errors.mock.calls.map(([text]) => text)).toEqual(expected);
});
