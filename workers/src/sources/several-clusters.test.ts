/**
 * A worker with several clusters: how they share its demand, when a standby is asked, and rates per
 * tenant.
 */
import { describe, expect, test } from 'vitest';
import { GatewayError } from '../connection/gateway.ts';
import { silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { closed } from '../testing/worker-setup.ts';
import { worker } from '../worker.ts';

describe('several clusters', () => {
  test('share one credit pool, and one that is down does not slow the other', async () => {
    const timing = createVirtualTiming();
    const [east, west] = [createMemoryGateway(timing), createMemoryGateway(timing)];
    const from: string[] = [];
    const running = worker({
      clusters: [
        { id: 'east', gateway: east, weight: 2 },
        { id: 'west', gateway: west, role: 'draining' },
      ],
      max: 8,
      timing,
      log: silentLogger,
      leakDetection: false,
    })
      .task('work', (job) => void from.push(job.cluster))
      .run();
    for (let count = 0; count < 30; count += 1) {
      east.add('work');
      west.add('work');
    }
    await timing.advance(1_000);
    expect(from.filter((id) => id === 'east')).toHaveLength(30);
    expect(from.filter((id) => id === 'west')).toHaveLength(30);
    expect(east.commands).toHaveLength(30);
    west.fault('poll', 'UNAVAILABLE');
    await timing.advance(31_000);
    for (let count = 0; count < 30; count += 1) east.add('work');
    await timing.advance(100);
    expect(east.commands).toHaveLength(60);
    expect(running.status().clusters.map(({ health }) => health)).toEqual(['up', 'down']);
    await closed(running.drain(), timing);
  });

  test.each([{}, { push: true }, { jobStream: true }])('a standby is asked only while no other cluster is up %o', async (offers) => {
    const timing = createVirtualTiming();
    const [main, spare] = [createMemoryGateway(timing, offers), createMemoryGateway(timing, offers)];
    const running = worker({
      clusters: [
        { id: 'main', gateway: main },
        { id: 'spare', gateway: spare, role: 'standby' },
      ],
      timing,
      log: silentLogger,
      leakDetection: false,
    })
      .task('work', () => ({}))
      .run();
    spare.add('work');
    await timing.advance(5_000);
    expect(spare.polls).toHaveLength(0);
    for (const part of ['poll', 'push', 'job-stream'] as const) main.fault(part, 'UNAVAILABLE');
    main.endStreams(new GatewayError('UNAVAILABLE', 'made to end'));
    await timing.advance(60_000);
    expect(spare.commands).toHaveLength(1);
    for (const part of ['poll', 'push', 'job-stream'] as const) main.fault(part, undefined);
    await timing.advance(45_000);
    // The first cluster is available again. New jobs of the standby cluster wait there, although a
    // stream to it had credits.
    spare.add('work');
    main.add('work');
    await timing.advance(5_000);
    expect(main.commands).toHaveLength(1);
    expect(spare.commands).toHaveLength(1);
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });
});

test('a rate per tenant holds each tenant to its own, whichever cluster its jobs come from', async () => {
  const timing = createVirtualTiming();
  const [east, west] = [createMemoryGateway(timing), createMemoryGateway(timing)];
  const running = worker({
    clusters: [
      { id: 'east', gateway: east },
      { id: 'west', gateway: west },
    ],
    tenants: ['red', 'blue'],
    timing,
    log: silentLogger,
    leakDetection: false,
  })
    .task('work', { rate: '2/s per tenant' }, () => ({}))
    .run();
  for (let count = 0; count < 100; count += 1) for (const gateway of [east, west]) gateway.add('work');
  await timing.advance(10_000);
  const done = east.commands.length + west.commands.length;
  // Each of the two tenants starts with two tokens and gets two more each second.
  expect(done).toBeGreaterThanOrEqual(34);
  expect(done).toBeLessThanOrEqual(46);
  const tenantsAsked = new Set(east.polls.map(({ tenantIds }) => tenantIds.join()));
  expect(tenantsAsked).toEqual(new Set(['red', 'blue']));
  await closed(running.drain(), timing);
});
