/** A relay whose database fails. */
import { relayOutbox } from '@millrace/outbox';
import { expect, onTestFinished, test, vi } from 'vitest';

test.each([new Error('down'), new TypeError('down'), 'down'])(
  'a relay reports %s, tries again after a pause, and stops during one',
  async (thrown) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const errors: unknown[] = [];
    const pool = { query: vi.fn<() => Promise<never>>().mockRejectedValue(thrown) };
    const relay = relayOutbox({
      pool,
      client: { enqueue: vi.fn<() => Promise<never>>() } as never,
      onError: (error) => errors.push(error),
    });
    await vi.advanceTimersByTimeAsync(39_000);
    await relay.stop();
    expect(errors).toEqual(Array(20).fill(thrown));
    expect(vi.getTimerCount()).toBe(0);
  },
);

test('a relay outlives an onError that rejects', async () => {
  let reports = 0;
  const relay = relayOutbox({
    pool: { query: () => Promise.reject(new Error('down')) },
    client: { enqueue: vi.fn<() => Promise<never>>() } as never,
    // Not a mock, which would handle the rejection. An unhandled one fails the run.
    onError: (): unknown => Promise.reject(new Error(`report ${++reports} was not logged`)),
  });
  onTestFinished(() => relay.stop());
  await expect.poll(() => reports, { timeout: 10_000 }).toBe(2);
});
