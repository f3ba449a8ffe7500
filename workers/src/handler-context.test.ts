/** What a finished job leaves on the heap. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { contextOf } from './handler-context.ts';
import { InFlight } from './in-flight.ts';

const HELD = 64;
const JOBS = 5_000;

test('finished jobs and their contexts do not reach the old generation', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as (options?: { readonly type: 'minor' }) => void;
  const oldBytes = (): number => getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')?.space_used_size ?? 0;
  const held = new InFlight<number, object>();
  collect();
  collect();
  const before = oldBytes();
  let grown = 0;
  for (let key = 0; key < JOBS; key++) {
    const job = { raw: Array<number>(500).fill(key), lease: {}, task: {}, cluster: { id: '' }, attempt: 1 };
    held.set(
      key,
      contextOf(job as never, console, () => {}),
    );
    held.delete(key - HELD);
    if (key % 500 !== 0) continue;
    collect({ type: 'minor' });
    grown = Math.max(grown, oldBytes() - before);
  }
  expect(held.size).toBe(HELD);
  // All of them together have 20 MB.
  expect(grown).toBeLessThan(5 * 1024 * 1024);
});
