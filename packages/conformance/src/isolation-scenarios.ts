/** Conformance scenarios for worker SDKs: one job or job type must not harm another, despite idle types, odd values and faulty handlers. */
import { type Harness, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Scenario } from './scenario.ts';

/** Time for a worker to do a handful of jobs, ms. */
export const WORK_MAX_MS = 10_000;
export const DONE = /^\{\s*"done"\s*:\s*true\s*\}$/;

export const add = (harness: Harness, variables: string): string => String(harness.gateway.jobs.add(JOB_TYPE, variables));

export const callFor = (harness: Harness, rpc: 'CompleteJob' | 'FailJob', key: string) =>
  harness.calls(rpc).find(({ request }) => request['jobKey'] === key)?.request;

function idleTypes(name: string, max: number, count: number, limitMs: number): Scenario {
  return {
    name,
    shows: `has five idle job types and ${max === 1 ? 'one slot' : `${max} slots`}, and does ${count} jobs of its last type`,
    script: { push: false },
    settings: { max, idleTypes: ['idle-1', 'idle-2', 'idle-3', 'idle-4', 'idle-5'] },
    async judge(harness) {
      const { jobs, log } = harness.gateway;
      await harness.firstJobRequest();
      const asked = () => harness.calls(['ActivateJobs', 'Work']).flatMap(({ request }) => [request['type'], request['types']].flat());
      if (!(await harness.waitUntil(() => asked().some((type) => String(type).startsWith('idle-')), WORK_MAX_MS)))
        return { faults: [], figures: 'serves one job type', notApplicable: true };
      // Give the worker time to spend its free slots on polls for the idle types.
      await harness.wait(500);
      const fromMs = log.sinceMs();
      for (let added = 0; added < count; added++) add(harness, INSTRUCTIONS.complete);
      const isDone = await harness.waitUntil(() => jobs.ended === count, limitMs);
      return {
        faults: failedChecks(
          [isDone, `Expected ${count} jobs of the last type to be done in ${limitMs} ms, but ${jobs.ended} were`],
          [jobs.leasedMax <= max, `Expected at most ${max} jobs in hand, but there were ${jobs.leasedMax}`],
        ),
        figures: `${jobs.ended} done in ${Math.round(log.sinceMs() - fromMs)} ms`,
      };
    },
  };
}

/** Runs odd jobs between ordinary ones. Resolves with their keys, and with what went wrong for the ordinary ones. */
export async function amongOthers(
  harness: Harness,
  instructions: readonly string[],
): Promise<{ keys: string[]; faults: readonly string[] }> {
  await harness.firstJobRequest();
  const ordinary = [add(harness, INSTRUCTIONS.sleep(300))];
  const keys = instructions.map((variables) => add(harness, variables));
  const isAnswered = (key: string) => (callFor(harness, 'CompleteJob', key) ?? callFor(harness, 'FailJob', key)) !== undefined;
  const areAnswered = await harness.waitUntil(() => keys.every(isAnswered), WORK_MAX_MS);
  ordinary.push(add(harness, INSTRUCTIONS.complete));
  const goesOn = await harness.waitUntil(() => ordinary.every((key) => callFor(harness, 'CompleteJob', key)), WORK_MAX_MS);
  const streams = harness.calls('Work').filter(({ jobs }) => jobs > 0);
  const faults = failedChecks(
    [areAnswered, 'Expected each job to be completed or failed, but one got no answer'],
    [goesOn, 'Expected the jobs before and after them to be completed, but one was not'],
    [streams.every(({ end }) => end === undefined), 'Expected the job stream to stay open, but it ended'],
  );
  return { keys, faults };
}

export const outcomesOf = (harness: Harness, keys: readonly string[]): string =>
  keys.map((key) => (callFor(harness, 'CompleteJob', key) ? 'completed' : callFor(harness, 'FailJob', key) ? 'failed' : 'lost')).join(', ');

function isFailedOnce(harness: Harness, key: string): boolean {
  const failure = callFor(harness, 'FailJob', key);
  return failure !== undefined && Number(failure['retries']) < 3 && failure['errorMessage'] !== '' && !callFor(harness, 'CompleteJob', key);
}

const badText: Scenario = {
  name: 'bad-text',
  shows: 'answers jobs whose result or error is no valid Unicode, and loses neither its stream nor another job',
  script: { push: false },
  async judge(harness) {
    const { keys, faults } = await amongOthers(harness, [INSTRUCTIONS.badResult, INSTRUCTIONS.badError]);
    const [result = '', error = ''] = keys;
    const hasValue = String(callFor(harness, 'CompleteJob', result)?.['variables']).includes('"value"');
    const own = failedChecks(
      [hasValue || isFailedOnce(harness, result), 'Expected the job with the bad result to be completed with a value, or failed'],
      [isFailedOnce(harness, error), 'Expected the job with the bad error to fail with a message and fewer retries'],
    );
    return { faults: [...faults, ...own], figures: outcomesOf(harness, keys) };
  },
};

const crash: Scenario = {
  name: 'handler-crash',
  shows: 'fails the job of a handler that panics or exits, and goes on',
  script: { push: false },
  async judge(harness) {
    const { keys, faults } = await amongOthers(harness, [INSTRUCTIONS.crash]);
    const own = failedChecks([isFailedOnce(harness, keys[0] ?? ''), 'Expected the job to fail with a message and fewer retries']);
    return { faults: [...faults, ...own], figures: outcomesOf(harness, keys) };
  },
};

const future: Scenario = {
  name: 'handler-future',
  shows: 'waits for a future that a handler returns: its value completes the job, its error fails it',
  script: { push: false },
  async judge(harness) {
    const { keys, faults } = await amongOthers(harness, [INSTRUCTIONS.future(200, false), INSTRUCTIONS.future(200, true)]);
    const [good = '', bad = ''] = keys;
    const variables = String(callFor(harness, 'CompleteJob', good)?.['variables']);
    const own = failedChecks(
      [DONE.test(variables), `Expected the value of the future, {"done":true}, but got ${variables}`],
      [isFailedOnce(harness, bad), 'Expected the job whose future fails to fail with a message and fewer retries'],
    );
    return { faults: [...faults, ...own], figures: outcomesOf(harness, keys) };
  },
};

const DECIMALS = ['19.99', '0.1', '-0.000001', '1.5e300'];
const INTEGERS = ['9223372036854775807', '-9223372036854775808'];

const numbers: Scenario = {
  name: 'decimal-numbers',
  shows: 'returns decimal numbers and the largest integers of 64 bits with their values',
  script: { push: false },
  async judge(harness) {
    const { keys, faults } = await amongOthers(harness, [INSTRUCTIONS.echo(`[${[...DECIMALS, ...INTEGERS].join(',')}]`)]);
    const variables = String(callFor(harness, 'CompleteJob', keys[0] ?? '')?.['variables']);
    const items = /\[(.*)\]/s.exec(variables)?.[1]?.split(',') ?? [];
    const areSame =
      DECIMALS.every((text, index) => Number(items[index]) === Number(text)) &&
      INTEGERS.every((text, index) => items[DECIMALS.length + index]?.trim() === text);
    const own = failedChecks([areSame, `Expected the numbers unchanged, but got ${variables}`]);
    return { faults: [...faults, ...own], figures: areSame ? 'unchanged' : variables };
  },
};

/** The original key of a job that has moved here from another cluster. It is too large for a 64-bit float. */
const FIRST_KEY = '146366987889541131';

const jobId: Scenario = {
  name: 'job-id',
  shows: 'gives a job its key as id, and one that has moved its first key, which is not among its headers',
  script: { push: false },
  async judge(harness) {
    const { jobs } = harness.gateway;
    await harness.firstJobRequest();
    const keys = [{}, { 'millrace:jobId': FIRST_KEY }].map((more) => jobs.add(JOB_TYPE, INSTRUCTIONS.identify, { id: 'own', ...more }));
    await harness.waitUntil(() => jobs.ended === keys.length, WORK_MAX_MS);
    const texts = keys.map((key) => (callFor(harness, 'CompleteJob', String(key))?.['variables'] as string | undefined) || '{}');
    const [plain, moved] = texts.map((text) => JSON.parse(text) as Readonly<Record<string, unknown>>);
    if (texts.every((text) => DONE.test(text))) return { faults: [], figures: 'has no job id', notApplicable: true };
    const faults = failedChecks(
      [typeof plain?.['id'] === 'string' && plain['id'] === plain['key'], `Expected the key as id, but got ${texts[0]}`],
      [moved?.['id'] === FIRST_KEY, `Expected the id ${FIRST_KEY} after a move, but got ${texts[1]}`],
      [JSON.stringify(moved?.['headers']) === '{"id":"own"}', `Expected only the headers of the model, but got ${texts[1]}`],
    );
    return { faults, figures: `id ${String(moved?.['id'])}` };
  },
};

const lateFirstPoll: Scenario = {
  name: 'late-first-poll',
  shows: 'handles or gives back the job of its very first poll, which a gateway without push answers 3 s late',
  script: { push: false, phases: [{ rpcs: { ActivateJobs: { kind: 'late', byMs: 3_000 } } }] },
  async judge(harness) {
    await harness.firstJobRequest();
    const hasJobStream = () => harness.calls('Work').some(({ request }) => [request['types']].flat().includes(JOB_TYPE));
    await harness.waitUntil(() => harness.calls('ActivateJobs').length > 0 || hasJobStream(), WORK_MAX_MS);
    const [first] = harness.calls('ActivateJobs');
    if (first === undefined) return { faults: [], figures: 'does not poll', notApplicable: true };
    const key = add(harness, INSTRUCTIONS.complete);
    await harness.waitUntil(() => first.end !== undefined, WORK_MAX_MS);
    // A real gateway has activated the job by the time a client gives up, and it would stay leased.
    const isAwaited = first.end?.status === 'OK';
    const isAnswered = isAwaited && (await harness.waitUntil(() => outcomesOf(harness, [key]) !== 'lost', WORK_MAX_MS));
    return {
      faults: failedChecks(
        [isAwaited, 'Expected the first poll to be awaited, but it was cancelled'],
        [isAnswered, 'Expected its job to be handled or given back, but it was not'],
      ),
      figures: outcomesOf(harness, [key]),
    };
  },
};

export const isolationScenarios: readonly Scenario[] = [
  idleTypes('idle-types', 32, 100, WORK_MAX_MS),
  // Without the job stream, the types share the one slot by polling in turns of a second each, so this needs a longer limit.
  idleTypes('idle-types-one-slot', 1, 2, 25_000),
  badText,
  crash,
  future,
  numbers,
  jobId,
  lateFirstPoll,
];
