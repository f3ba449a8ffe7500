/** Tests the table of the benchmark `everyday`, and that it notices wrong jobs. */
import { expect, test } from 'vitest';
import { compareEveryday, everydayTables } from '../../../tools/bench/everyday.mjs';
import { drain, fill, large, small, wide } from './backlog.ts';
import { live } from './lives.ts';
import type { Lives, Payload, Queue } from './queues.ts';

const line = (p50Ms?: number, brokers?: number): object => ({ load: 'result', brokers, p50Ms });

test('a row has the median of the ratios of the pairs so far, and says what an engine lacks', () => {
  const own = [1, 3, 8].map((ms) => [line(ms, 1)]);
  const others = { full: [[line(4)], [line(1)], [line(16)]], behind: [[line(2)]], lacking: [[line()]] };
  expect(everydayTables(own, others).split('\n').slice(2)).toEqual([
    '| Enqueue and await the result: p50, ms | 3 | 4 | 0.5 (0.25 to 3) | 2 | 0.5 | no equivalent |  |',
  ]);
});

test('three brokers are compared with three of another build, and with the one server of another engine', () => {
  const tables = everydayTables([[line(1, 1), line(6, 3)]], { build: [[line(2, 1), line(3, 3)]], engine: [[line(4)]] }).split('\n\n');
  expect(tables).toEqual([expect.stringContaining('| 1 | 2 | 0.5 | 4 | 0.25 |'), expect.stringContaining('| 6 | 3 | 2 | 4 | 1.5 |')]);
});

test('an unknown opponent is refused before anything runs', async () => {
  await expect(compareEveryday([], 'bullmq,no-such-commit', 1, false)).rejects.toThrow(/bullmq-everysec.*but got 'no-such-commit'/);
});

test.each(Object.entries({ small, wide, large }))('a %s job with the values of another one fails the load', async (_, kind) => {
  const jobs: Payload[] = [];
  const queue: Queue = {
    add: () => Promise.resolve({}),
    addAll: (payloads) => Promise.resolve(jobs.push(...payloads)),
    work(_max, handler) {
      for (const job of jobs) handler(job);
      return Promise.resolve(() => Promise.resolve());
    },
  };
  const backlog = { queue, kind, count: 3 };
  await fill(backlog, 2);
  expect(jobs.map(({ id }) => id)).toEqual([0, 1, 2]);
  await drain(backlog, 1);
  jobs[1] = { ...kind.make(0), id: 1 };
  await expect(drain(backlog, 1)).rejects.toThrow('Expected a job as it was enqueued');
});

test('a life fails with a wrong value, without a state, and with a wrong sum', async () => {
  let handle: (payload: Payload) => unknown;
  const livesWith = (given: (payload: Payload) => Payload, state?: string): Lives => ({
    add: (_life, payload) => Promise.resolve(handle(given(payload))).then(() => () => Promise.resolve(state)),
    work(_life, _max, handler) {
      handle = (payload) => handler(payload, { log() {}, progress() {} });
      return () => Promise.resolve();
    },
    sumOfChildren: () => Promise.resolve(2),
  });
  const [right, wrong] = [livesWith((payload) => payload, 'waiting'), livesWith((payload) => ({ ...payload, to: '' }))];
  await live(right, 'read', 0, 3);
  await expect(live(wrong, 'logged', 0, 3)).rejects.toThrow('job 0 has other values');
  await expect(live(wrong, 'read', 0, 3)).rejects.toThrow('Expected a state of job');
  await expect(live(right, 'children', 0, 3)).rejects.toThrow('Expected 3 as the sum');
});
