/**
 * Conformance scenarios for worker SDKs: a job is canceled while the worker holds it. Only Millrace's job stream reports a cancellation, so
 * these scenarios do not apply to a worker that polls.
 */
import { type Harness, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Judgement, type Scenario } from './scenario.ts';

/** The first renewal comes long after the end of a scenario, so it cannot be what tells the client. */
const SETTINGS = { max: 1, leaseMs: 600_000 } as const;
/** How long each step may take, ms. The benchmark `cancel` measures the time. */
const STEP_MS_MAX = 10_000;
const NO_STREAM: Judgement = { faults: [], figures: 'no job stream', notApplicable: true };

/** Waits for the job to be leased. Returns false only if it was delivered in another way than over the job stream. */
async function arrivesOverStream(harness: Harness): Promise<boolean> {
  await harness.waitUntil(() => harness.gateway.jobs.leasedMax > 0, STEP_MS_MAX);
  return harness.gateway.jobs.leasedMax === 0 || harness.calls('Work').some(({ jobs }) => jobs > 0);
}

/** Judges what follows the cancellation: the handler does not wait any more, its slot is free, and nothing is reported. */
async function judgeEnd(harness: Harness, key: bigint): Promise<Judgement> {
  harness.gateway.jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
  const isNextDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 1, STEP_MS_MAX);
  const hasEnded = () => !harness.output.includes(`waiting ${key}`) || harness.output.includes(`aborted ${key}`);
  const isAborted = await harness.waitUntil(hasEnded, STEP_MS_MAX);
  const reports = harness.calls(['CompleteJob', 'FailJob', 'ThrowError']).filter(({ request }) => request['jobKey'] === String(key));
  return {
    faults: failedChecks(
      [isAborted, 'Expected the handler to be aborted, but it still waits'],
      [isNextDone, 'Expected the slot to be free for the next job, but that was not done'],
      [reports.length === 0, `Expected no outcome for the canceled job, but there were ${reports.length}`],
    ),
    figures: `handler ${isAborted ? 'ended' : 'waits'}, ${reports.length} outcomes, next ${isNextDone ? 'done' : 'not done'}`,
  };
}

const whileRunning: Scenario = {
  name: 'canceled',
  shows: 'aborts the handler of a canceled job, reports nothing for it, uses the slot again, and ignores a key that it does not hold',
  script: {},
  settings: SETTINGS,
  async judge(harness) {
    await harness.firstJobRequest();
    const key = harness.gateway.jobs.add(JOB_TYPE, INSTRUCTIONS.waitForAbort);
    if (!(await arrivesOverStream(harness))) return NO_STREAM;
    if (!(await harness.waitUntil(() => harness.output.includes(`waiting ${key}`), STEP_MS_MAX)))
      return { faults: [`Expected the handler to print 'waiting ${key}', but it did not`], figures: 'no handler began' };
    harness.gateway.jobs.cancel([key + 1_000n, key]);
    return judgeEnd(harness, key);
  },
};

const onArrival: Scenario = {
  name: 'canceled-on-arrival',
  shows: 'aborts, or does not begin, the handler of a job whose cancellation is the next message behind it',
  script: {},
  settings: SETTINGS,
  async judge(harness) {
    const { jobs } = harness.gateway;
    await harness.firstJobRequest();
    const key = jobs.add(JOB_TYPE, INSTRUCTIONS.waitForAbort);
    jobs.cancelWhenLeased(key);
    return (await arrivesOverStream(harness)) ? judgeEnd(harness, key) : NO_STREAM;
  },
};

export const cancelScenarios: readonly Scenario[] = [whileRunning, onArrival];
