/**
 * The runner judges our own worker well, and a program that does everything wrong badly. The short scenarios
 * here; all of them with MILLRACE_TEST_LONG=1.
 */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { runScenarios } from './run-scenarios.ts';
import { scenarios } from './scenarios.ts';

const here = fileURLToPath(new URL('../clients/', import.meta.url));
/** Programs run what was built. */
const program = (name: string) => `${process.execPath} ${here}${name}`;
const isLong = process.env['MILLRACE_TEST_LONG'] === '1';
const short =
  /^(outcome-|long-numbers|broken-json|canceled|attempt-|steps-|handle-(ends|changes)|job-attempt|job-progress|capacity|completion-gone|each-once|idle-types$|bad-text|handler-|decimal-|result-|error-bad|gateway-frozen|drain-warning|token-slow|end-idle)/;
const chosen = scenarios.filter(({ name }) => isLong || short.test(name));

test('names are unique, and there are at least 25', () => {
  expect(new Set(scenarios.map(({ name }) => name)).size).toBe(scenarios.length);
  expect(scenarios.length).toBeGreaterThanOrEqual(25);
});

test.each([
  ['poll', false],
  ['auto', false],
  ['job-stream', true],
] as const)(
  'our worker passes, source %s',
  async (source, jobStream) => {
    const rows = await runScenarios(chosen, {
      client: { command: `${program('millrace-worker.mjs')} ${source}` },
      parallel: isLong ? 1 : 4,
      jobStream,
    });
    expect(rows.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
    expect(rows).toHaveLength(chosen.length);
  },
  isLong ? 600_000 : 120_000,
);

test('our worker awaits its first poll when the gateway turns out to have no push', async () => {
  const late = scenarios.filter(({ name }) => name === 'late-first-poll');
  expect(await runScenarios(late, { client: { command: program('millrace-worker.mjs') } })).toMatchObject([{ verdict: 'pass' }]);
}, 60_000);

test('a worker that completes every job alike fails the scenarios about odd handlers and values', async () => {
  const code = `import { worker } from '@millrace/worker'; worker().task('work', () => ({ done: true })).run();`;
  const odd = scenarios.filter(({ name }) => /^(bad-text|handler-|decimal-)/.test(name));
  const client = { command: `${process.execPath} --input-type=module -e "${code}"`, directory: here };
  const rows = await runScenarios(odd, { client, parallel: 2 });
  expect(rows.map(({ verdict, figures }) => [verdict, figures === 'did not run'])).toEqual(Array(4).fill(['fail', false]));
}, 60_000);

test('a worker that repeats finished work, alters NaN and stays with one gateway fails those scenarios', async () => {
  const code = `import { worker } from '@millrace/worker';
    const handle = ({ variables }) => {
      if (variables.do === 'large') throw new Error('too large');
      return variables.do === 'not-finite' ? { value: null } : { done: true };
    };
    worker({ address: process.env.ZEEBE_ADDRESS }).task('work', handle).run();`;
  const names = ['result-not-finite', 'result-too-large', 'gateway-frozen'];
  const client = { command: `${process.execPath} --input-type=module -e "${code}"`, directory: here };
  const rows = await runScenarios(
    scenarios.filter(({ name }) => names.includes(name)),
    { client, parallel: 3, jobStream: true },
  );
  expect(rows.map(({ faults }) => faults[0])).toEqual(
    [/altered result/, /without retries/, /next job/].map((text) => expect.stringMatching(text)),
  );
}, 60_000);

/** For each scenario about jobs and steps: what a faulty worker changes in the `job` or the context `own` of a handler. */
const PLANTED: readonly (readonly [scenario: string, bug: string, fault: RegExp])[] = [
  ['job-attempt', 'job = { ...job, attempt: 4 - job.retries }', /as the values/],
  ['job-progress', 'own.log = { info: (line) => ctx.log.warn(line) }', /as the log/],
  // The results live in the process, so they outlast a failure, but not a kill.
  [
    'steps-once',
    "own.step = (name, code) => (globalThis[name] ??= code({ id: job.id + ':' + name + ':1' }))",
    /as the runs of the steps, but saw \[2,2,2\]/,
  ],
  ['steps-parking', 'own.sleep = () => Promise.reject(new Error())', /to be parked/],
  ['steps-errors', 'own.step = (name, code, options) => ctx.step(name, code, { ...options, attempts: 1 })', /to be parked with 1/],
  ['steps-names', 'let count = 0; own.step = (name, code) => ctx.step(name + ++count, code)', /as the end of two steps/],
  ['steps-parallel', 'own.sleep = (name) => ctx.sleep(name, 0)', /to be parked/],
  ['steps-race', "own.sleep = (name, ms) => ctx.sleep('race#1/' + name, ms)", /as its journal/],
  ['steps-duplicate', "own.step = (name, code) => code({ id: '' }).then(() => ctx.step(name, code))", /as the runs of the steps/],
  ['steps-drain', "own.step = (name, code) => code({ id: '' })", /as the runs of the steps/],
  ['steps-no-journal', "own.step = (name, code) => code({ id: '' })", /as the end of the first job/],
];

test('each scenario about jobs and steps has a planted bug', () => {
  const names = scenarios.map(({ name }) => name).filter((name) => /^(steps-|job-attempt|job-progress)/.test(name));
  expect(PLANTED.map(([name]) => name)).toEqual(names);
});

test.concurrent.for(PLANTED)('%s finds its planted bug', { timeout: 120_000 }, async ([name, bug, fault], context) => {
  const code = `import { drainOnSignal, worker } from '@millrace/worker';
    import { follow } from './millrace-plan.mjs';
    const handle = async (job, ctx) => {
      const { step, sleep, waitFor, call, all, race, log } = ctx;
      const own = { step, sleep, waitFor, call, all, race, log, report: (progress) => ctx.report(progress) };
      ${bug};
      return { value: await follow(job.variables.plan, job, own) };
    };
    drainOnSignal(worker().task('work', handle).run());`;
  const client = { command: `${process.execPath} --input-type=module -e "${code}"`, directory: here };
  const [row] = await runScenarios(
    scenarios.filter((scenario) => scenario.name === name),
    { client, jobStream: true },
  );
  context.expect(row?.faults).toContainEqual(expect.stringMatching(fault));
});

const HANDLE_BUGS = [
  ['handle-ends', "client.result = () => Promise.reject(new MillraceError('ABORTED', ''))", /as result of the run 'failed'/],
  ['handle-outage', 'client = createClient({ address, retry: { attempts: 1 } })', /as result of the run 'away'/],
  ['handle-changes', "client.runs.cancelAll = () => client.api.cancelRuns({ filter: { types: ['other'] } })", /as cancel-all/],
] as const;

test.concurrent.for(HANDLE_BUGS)('%s finds its planted bug', { timeout: 120_000 }, async ([name, bug, fault], context) => {
  const code = `import { createClient, MillraceError } from '@millrace/client';
    import { worker } from '@millrace/worker';
    import { reportCall } from './millrace-run.mjs';
    worker().task('work', async ({ variables }) => {
      const { address } = variables;
      const real = createClient({ address });
      let client = { result: real.result, runs: { ...real.runs }, api: real.api, close: real.close };
      ${bug};
      return { value: await reportCall(client, variables) };
    }).run();`;
  const client = { command: `${process.execPath} --input-type=module -e "${code}"`, directory: here };
  const [row] = await runScenarios(
    scenarios.filter((scenario) => scenario.name === name),
    { client, jobStream: true },
  );
  context.expect(row?.faults).toContainEqual(expect.stringMatching(fault));
});

test('a program that ends at once, and one that never asks for jobs, are told apart from good ones', async () => {
  const [row] = await runScenarios(
    scenarios.filter(({ name }) => name === 'outcome-complete'),
    { client: { command: 'exit 3' } },
  );
  expect(row).toMatchObject({ verdict: 'fail', figures: 'did not run', faults: ['Expected the program to run, but it ended with 3'] });
});
