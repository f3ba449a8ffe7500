/** What is added to a builder and reaches no worker is reported, and several workers of one base are not. */
import { expect, onTestFinished, test } from 'vitest';
import { crashBarrier } from './index.ts';
import { silentLogger } from './telemetry/log.ts';
import { closed, setUpWorker } from './testing/worker-setup.ts';
import type { WorkerBuilder } from './worker.ts';

const handler = (): void => {};

function setUp() {
  const reports: unknown[] = [];
  const { declare, timing } = setUpWorker({}, { log: { ...silentLogger, warn: (_, fields) => void reports.push(fields?.['unused']) } });
  const run = (builder: Pick<WorkerBuilder, 'run'>): void => {
    const running = builder.run();
    onTestFinished(async () => void (await closed(running.drain(), timing)));
  };
  return { base: declare().task('a', handler), declare, timing, reports, run };
}

test('additions in statements of their own are named once, also those after the start', async () => {
  const { base, timing, reports, run } = setUp();
  base.task('b', handler).batch('c', handler);
  base.use(crashBarrier());
  run(base);
  await timing.advance(5_000);
  base.task('late', handler);
  await timing.advance(60_000);
  expect(reports).toEqual([["task 'b'", 'an interceptor', "task 'c'"], ["task 'late'"]]);
});

test('a base and the workers derived from it run without a warning', async () => {
  const { base, timing, reports, run } = setUp();
  const larger = base.task('b', handler).task('c', handler);
  run(base);
  await timing.advance(1_000);
  run(larger);
  await timing.advance(60_000);
  run(base.task('d', handler));
  await timing.advance(60_000);
  expect(reports).toEqual([]);
});

test('a process may run only one of the workers of a base', async () => {
  const { base, timing, reports, run } = setUp();
  const roles = { mail: base.task('mail', handler), print: base.task('print', handler) };
  run(roles.mail);
  await timing.advance(60_000);
  expect(reports).toEqual([]);
});

test('a worker whose only task was dropped is refused with the remedy', () => {
  const empty = setUp().declare();
  empty.task('a', handler);
  expect(() => empty.run()).toThrow('chain the calls');
});
