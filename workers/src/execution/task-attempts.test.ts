/** Tests a task's `attempts` and `backoff` by the failures that the gateway gets. */
import { expect, test, vi } from 'vitest';
import { deadLetter } from '../interceptors/dead-letter.ts';
import { retry } from '../interceptors/retry.ts';
import { Retryable } from '../job/errors.ts';
import type { TaskOptions } from '../task.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';

async function failures(options: TaskOptions<object, object>, { attempt = 1, error = new Error('down') } = {}) {
  const { timing, gateway, declare } = setUpWorker();
  const handler = vi.fn<() => Promise<never>>(() => Promise.reject(error));
  const running = declare().task('work', options, handler).run();
  gateway.add('work', { retries: 5, headersJson: JSON.stringify({ 'millrace:attempt': String(attempt) }) });
  await timing.advance(5_000);
  await closed(running.drain(), timing);
  return { handler, sent: gateway.commands.flatMap(({ command }) => (command.kind === 'fail' ? [command] : [])) };
}

test.each([
  [3, [2, 1, 0]],
  [9, [4, 3, 2, 1, 0]],
])('attempts: %i limits a job that has 5', async (attempts, left) => {
  const { sent } = await failures({ attempts, backoff: { to: '10ms' } });
  expect(sent.map(({ retries }) => retries)).toEqual(left);
});

test.each([
  [1, 10_000, 12_500],
  [3, 40_000, 50_000],
  [4, 60_000, 60_000],
])('attempt %i asks for a wait of %i to %i ms', async (attempt, least, most) => {
  const { sent } = await failures({ backoff: { from: '10s', to: '1m' } }, { attempt });
  expect(sent[0]?.backoffMs).toBeGreaterThanOrEqual(least);
  expect(sent[0]?.backoffMs).toBeLessThanOrEqual(most);
});

test('an error keeps its own retries and wait', async () => {
  const { sent } = await failures({ attempts: 1, backoff: {} }, { error: new Retryable('busy', { retries: 4, backoff: '7m' }) });
  expect(sent[0]).toMatchObject({ retries: 4, backoffMs: 420_000 });
});

test('interceptors still repeat the handler, and recognize the last attempt', async () => {
  const sink = vi.fn<() => void>();
  const { handler } = await failures({ attempts: 1, backoff: {}, use: [retry({ attempts: 2 }), deadLetter({ sink })] });
  expect([handler.mock.calls.length, sink.mock.calls.length]).toEqual([2, 1]);
});

test.each<[object, string]>([
  [{ attempts: 0 }, 'a whole number from 1'],
  [{ attempts: 1.5 }, 'a whole number from 1'],
  [{ backoff: '1s' }, 'to be like'],
  [{ backoff: { from: '2s', to: '1s' } }, 'from <= to'],
  [{ backoff: { factor: 2 } }, 'factor'],
  [{ retry: { attempts: 2 } }, 'directly in the options'],
  [{ retry: { backoff: { to: '1s' } } }, 'directly in the options'],
])('%j is refused', async (options, message) => {
  await expect(failures(options)).rejects.toThrow(message);
});
