/** Deliveries stand behind their activations, also when the clocks differ. */
import { expect, test } from 'vitest';
import { withDeliveries } from './deliveries.ts';

const at = (ms: number): string => new Date(ms).toISOString();

test('each delivery follows its own activation', () => {
  const steps = [
    { atMs: 100, what: 'unsent', activatedFor: 'a' },
    { atMs: 200, what: 'second', activatedFor: 'a' },
    { atMs: 900, what: 'third', activatedFor: 'b' },
    { atMs: 950, what: 'done' },
  ];
  const merged = withDeliveries(steps, [
    { worker: 'a', protocol: 'job-stream', gateway: 'broker 0', sentAt: at(201), state: 'disconnected', settledAt: at(300) },
    { worker: 'b', protocol: 'push', gateway: 'broker 1', sentAt: at(880), state: 'sent', settledAt: '' },
  ]);
  expect(merged.map(({ what }) => what)).toEqual([
    'unsent',
    'second',
    'delivered by broker 0 on a job stream',
    'the stream ended before the worker acknowledged the delivery',
    'third',
    'delivered by broker 1 by push, which has no acknowledgement',
    'done',
  ]);
});
