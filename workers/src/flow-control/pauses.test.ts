/** Pauses: streams give their credits back, and an unknown type is named in the error. */
import { expect, test } from 'vitest';
import { closed, setUpWorker } from '../testing/worker-setup.ts';

test.each([{ push: true }, { jobStream: true }])('a pause takes back what a stream was asked for %o', async (offers) => {
  const { timing, gateway, declare } = setUpWorker(offers, { leakDetection: false });
  const running = declare()
    .task('work', () => ({}))
    .run();
  await timing.advance(1_000);
  expect(running.metrics().requested).toBeGreaterThan(0);
  running.pause();
  await timing.advance(100);
  for (let count = 0; count < 3; count += 1) gateway.add('work');
  await timing.advance(60_000);
  expect(gateway.commands).toEqual([]);
  running.resume();
  await timing.advance(31_000);
  expect(gateway.commands).toHaveLength(3);
  await closed(running.drain(), timing);
  expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
});

test('a type the worker does not work on is no type to pause', async () => {
  const { timing, declare } = setUpWorker();
  const running = declare()
    .task('pay', () => ({}))
    .task('ship', () => ({}))
    .run();
  expect(() => running.pause('pya')).toThrow("Expected a type this worker works on ('pay', 'ship'), but got 'pya'");
  expect(() => running.resume('pya')).toThrow(RangeError);
  await closed(running.drain(), timing);
});
