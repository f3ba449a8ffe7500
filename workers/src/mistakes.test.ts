/** Slips that plain JavaScript lets through are named, at the start or by one warning. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { concatMap, mergeMap, NEVER, type OperatorFunction, retry, zipWith } from 'rxjs';
import { expect, onTestFinished, test } from 'vitest';
import { circuitBreaker, loggingContext, outcome, timeOut } from './index.ts';
import { batchJobs, fromStream, groupByKey, type LeasedJob, mergeClusters, mergeJobs } from './rx/index.ts';
import { type LogFields, silentLogger } from './telemetry/log.ts';
import { setUpWorker } from './testing/worker-setup.ts';
import { pause } from './time/timing.ts';

const handler = (): void => {};

function setUp() {
  const warnings: LogFields[] = [];
  const log = { ...silentLogger, warn: (_: string, fields: LogFields = {}) => void warnings.push(fields) };
  const { timing, gateway, declare } = setUpWorker({ steps: {}, jobStream: true, leases: true }, { log });
  for (const n of [0, 1, 2]) gateway.add('a', { variablesJson: JSON.stringify({ n }) });
  const runPipeline = async (operator: OperatorFunction<LeasedJob, unknown>, forMs = 500) => {
    const options = { timing, log, lease: 3_000, retry: { backoff: 60_000 } };
    const subscription = fromStream({ id: 'test', gateway }, 'a', options).pipe(operator).subscribe();
    onTestFinished(() => (subscription.unsubscribe(), timing.advance(15_000)));
    await timing.advance(forMs);
  };
  const codes = () => warnings.map((fields) => fields['code']);
  const commands = () => gateway.commands.map(({ command }) => command.kind);
  return { timing, gateway, log, declare, runPipeline, warnings, codes, commands };
}

test.each(Object.entries({ circuitBreaker, loggingContext, timeOut }))('%s is refused if it was not called', (name, factory) => {
  const { declare } = setUp();
  expect(() =>
    declare()
      .use(factory as never)
      .task('a', handler),
  ).toThrow(`Call it: ${name}(`);
  expect(() => declare().task('a', { use: [factory as never] }, handler)).toThrow(`Call it: ${name}(`);
});

test.each([fromStream, mergeClusters])('a source without its cluster is refused: %o', (source) => {
  expect(() => Reflect.apply(source, undefined, ['a'])).toThrow('Expected a cluster before the job type');
});

test('mergeJobs refuses a limit, which it would not keep', () => {
  expect(() => Reflect.apply(mergeJobs, undefined, [handler, 2])).toThrow('set max in the options of the source');
});

test.each([
  ['mergeJobs', () => mergeJobs(handler), []],
  ['groupByKey without a key', () => groupByKey((job) => job.variables['misspelt'] as string, handler), ['worker-key-missing']],
  ['groupByKey with an empty key', () => groupByKey(() => '', handler), []],
])('%s completes its jobs, with these warnings', async (_, operator, expected) => {
  const { runPipeline, codes, commands } = setUp();
  await runPipeline(operator());
  expect([codes(), commands()]).toEqual([expected, ['complete', 'complete', 'complete']]);
});

test('jobs that wait in zip for a lease are reported with the remedy', async () => {
  const { runPipeline, warnings } = setUp();
  await runPipeline(zipWith(NEVER), 4_000);
  expect(warnings).toMatchObject([0, 1, 2].map(() => ({ code: 'worker-job-unsettled', problem: expect.stringContaining('holdJobs') })));
});

test.each([
  [1, 9],
  [2, 9],
  [3, 3],
  [Number.POSITIVE_INFINITY, 9],
])(
  'mergeMap keeps its limit of %d through errors and retry, with %i jobs at first, and goes on beside a long job',
  async (limit, count) => {
    const { runPipeline, gateway, timing, commands } = setUp();
    const add = (from: number, to: number) => {
      for (let n = from; n < to; n++) gateway.add('a', { variablesJson: JSON.stringify({ n }) });
    };
    add(3, count);
    timing.after(60, () => add(count, 12));
    let [running, peak] = [0, 0];
    const work = async ({ job, settle }: LeasedJob) => {
      const n = job.variables['n'] as number;
      peak = Math.max(peak, ++running);
      await pause(timing, n % 3 === 0 ? 50 : n === 1 && limit > 1 ? 10_000 : 100);
      running -= 1;
      if (n % 3 === 0) throw new Error('bad');
      await settle(outcome.complete());
    };
    await runPipeline((jobs$) => jobs$.pipe(mergeMap(work, limit), retry()), 2_000);
    expect(peak).toBeLessThanOrEqual(limit);
    expect(commands().toSorted()).toEqual([...Array<string>(limit > 1 ? 7 : 8).fill('complete'), ...Array<string>(4).fill('fail')]);
  },
);

test('a loop over a batch fails its bad job at once, and runs no job twice', async () => {
  const { runPipeline, timing, commands } = setUp();
  const runs: unknown[] = [];
  const work = async ({ job, settle }: LeasedJob) => {
    runs.push(job.variables['n']);
    if (job.variables['n'] === 1) throw new Error('bad');
    await settle(outcome.complete());
  };
  await runPipeline((jobs$) =>
    jobs$.pipe(
      batchJobs({ size: 3, timing }),
      concatMap(async ({ jobs }) => {
        for (const one of jobs) await work(one);
      }),
      retry(),
    ),
  );
  expect([runs, commands()]).toEqual([
    [0, 1, 2],
    ['complete', 'fail', 'complete'],
  ]);
});

const task = "worker({ gateway, log }).task('a', () => {}).task('b', () => {})";
const source = "fromStream({ id: 'main', gateway }, 'a', { log })";

test.each([
  [task, "Call run() after the last task: task 'a'"],
  [`await ${task}.run().drain()`, ''],
  [source, "Call subscribe() at the end of the pipeline: source 'a'"],
  [`${source}.subscribe().unsubscribe()`, ''],
])('a process that ends after %s warns: %s', { timeout: 60_000 }, async (statement, warning) => {
  const program = `
    import { silentLogger, worker } from '@millrace/worker';
    import { fromStream } from '@millrace/worker/rx';
    import { createMemoryGateway } from '@millrace/worker/testing';
    const gateway = createMemoryGateway();
    const log = { ...silentLogger, warn: (message, { unused }) => console.log(message + ': ' + unused) };
    ${statement};`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], { cwd: import.meta.dirname });
  expect(stdout).toBe(warning && `the process ends, and no worker has run. ${warning}\n`);
});
