/** The pauses of a watch. `test/runs` watches real runs. */
import { setTimeout } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import type { Api } from '../api/gen/api.ts';
import { watchRuns } from './run-watch.ts';

vi.mock('node:timers/promises', () => ({ setTimeout: vi.fn<() => void>() }));

test('a look that has waited through an outage does not put off the next one for long', async () => {
  let looks = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => looks * 60_000);
  async function* list() {
    yield { key: '1', attempt: ++looks } as Api.Run;
  }
  for await (const _ of watchRuns({}, list, undefined)) if (vi.mocked(setTimeout).mock.calls.length === 2) break;
  expect(vi.mocked(setTimeout).mock.calls.map(([ms]) => ms)).toEqual([500, 5_000]);
});
