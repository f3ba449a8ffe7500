/** The readers of a call follow its targets as they come and go. */
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import { GatewayMetrics } from '../context/gateway-metrics.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import { followTargets } from './follow-targets.ts';

const NONE_LEFT = refuse(status.FAILED_PRECONDITION, 'none is left');

function follow(...first: string[]) {
  let [wanted, changed] = [first, (): void => undefined];
  const readers: { target: string; stopped: AbortSignal; end(refusal?: Refusal): void }[] = [];
  const [gone, shutdown, metrics] = [new AbortController(), new AbortController(), new GatewayMetrics()];
  const ended = followTargets<string>(
    {
      name: 'proxy',
      wanted: () => wanted,
      onChange(listener) {
        changed = listener;
        return () => (changed = () => undefined);
      },
      read: (target, stopped) => new Promise((end) => readers.push({ target, stopped, end })),
      noneLeft: NONE_LEFT,
    },
    gone.signal,
    { shuttingDown: shutdown.signal, metrics },
  );
  const want = (...targets: string[]): void => {
    wanted = targets;
    changed();
  };
  const reading = (): string[] => readers.flatMap(({ target, stopped }) => (stopped.aborted ? [] : target));
  return { ended, readers, want, reading, gone, shutdown, metrics };
}

test('a target that leaves is stopped, and read anew when it returns; its failure then ends nothing', async () => {
  const { ended, readers, want, reading } = follow('a', 'b');
  want('b', 'c');
  readers[0]?.end(refuse(status.INTERNAL, 'closed'));
  want('a', 'b', 'c');
  await Promise.resolve();
  expect(reading()).toEqual(['b', 'c', 'a']);
  want();
  expect(await ended).toBe(NONE_LEFT);
});

test('the call ends with its last reader, and one that has ended is not begun again', async () => {
  const { ended, readers, want } = follow('a', 'b');
  readers[0]?.end();
  await Promise.resolve();
  want('a', 'b');
  readers[1]?.end();
  expect(await ended).toBeUndefined();
  expect(readers).toHaveLength(2);
});

test.each([
  ['a failure', status.INTERNAL],
  ['a shutdown', status.UNAVAILABLE],
  ['a caller who has gone', undefined],
])('%s stops all readers', async (_cause, code) => {
  const { ended, readers, want, gone, shutdown, metrics } = follow('a', 'b');
  expect(metrics.open.followers).toBe(1);
  if (code === status.INTERNAL) readers[0]?.end(refuse(code, 'broken'));
  else (code === undefined ? gone : shutdown).abort();
  expect((await ended)?.code).toBe(code);
  want('b', 'c');
  expect([readers.length, readers[1]?.stopped.aborted, metrics.open.followers]).toEqual([2, true, 0]);
});
