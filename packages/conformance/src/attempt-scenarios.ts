/**
 * Conformance scenarios for worker SDKs: how an attempt at a job ends, and what it leaves for the next one. Each runs a worker program
 * against a scripted gateway. The rules are those of the worker protocol, "Attempts".
 */
import type { Rpc, Script } from '@millrace/worker/testing';
import { type Harness, JOB_REQUEST_RPCS, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Judgement, type Scenario } from './scenario.ts';

/** How long each step may take, ms. */
const STEP_MS_MAX = 15_000;
/** How long a wrong outcome gets to arrive after its handler has stopped, ms. */
const LATE_OUTCOME_MS = 1_000;
const SHORT_LEASE_MS = 2_000;
/** The retries of a new job. */
const RETRIES = 3;
/** The default of the worker protocol. */
const LOST_LEASES_MAX = 5;
const OUTCOME_RPCS: readonly Rpc[] = ['CompleteJob', 'FailJob', 'ThrowError'];

const jobsOf = (...instructions: readonly string[]): Script => ({
  jobs: instructions.map((variables) => ({ type: JOB_TYPE, count: 1, variables })),
});
/** Two jobs whose handlers print `obeying`, wait until they are told to stop, and print `told`. Then one returns, and the other fails. */
const obedient = jobsOf(INSTRUCTIONS.obey(false), INSTRUCTIONS.obey(true));

const hasPrinted = (harness: Harness, word: string, times: number): Promise<boolean> =>
  harness.waitUntil(() => harness.timesPrinted(word) >= times, STEP_MS_MAX);

/** The outcomes sent, with the retries that each failure leaves. A FailJob that uses no retry only gives the job back, and is skipped. */
function outcomesOfOneJob(harness: Harness): readonly string[] {
  let retries = RETRIES;
  return harness.calls(OUTCOME_RPCS).flatMap(({ rpc, request }) => {
    if (rpc !== 'FailJob') return [rpc];
    const before = retries;
    retries = Number(request['retries']);
    return retries === before ? [] : [`${rpc} ${retries}`];
  });
}

async function beginHandlers(harness: Harness, count: number): Promise<void> {
  await harness.firstJobRequest();
  if (!(await hasPrinted(harness, 'obeying', count))) throw new Error(`Expected ${count} handlers to print 'obeying', but they did not`);
}

/** Judges two handlers that were stopped through no fault of their jobs. Giving a job back may look like a failure with all retries. */
async function judgeStopped(harness: Harness): Promise<Judgement> {
  const areTold = await hasPrinted(harness, 'told', 2);
  await harness.wait(LATE_OUTCOME_MS);
  const completed = harness.calls(['CompleteJob', 'ThrowError']).length;
  const failed = harness.calls('FailJob').filter(({ request }) => Number(request['retries']) < RETRIES).length;
  return {
    faults: failedChecks(
      [areTold, 'Expected both handlers to be told to stop, but they were not'],
      [completed === 0, `Expected no unfinished job to be completed, but ${completed} were`],
      [failed === 0, `Expected all retries to be left, but ${failed} failures were sent`],
    ),
    figures: `${areTold ? 'told' : 'not told'}, ${completed} completed, ${failed} failed`,
  };
}

const byShutdown: Scenario = {
  name: 'attempt-shutdown',
  shows: 'gives back the jobs of handlers that return or fail because the shutdown has told them to stop',
  script: obedient,
  settings: { max: 2, leaseMs: 60_000 },
  async judge(harness) {
    await beginHandlers(harness, 2);
    await harness.stopProgram(STEP_MS_MAX);
    const { faults, figures } = await judgeStopped(harness);
    const { leased } = harness.gateway.jobs;
    return { faults: [...faults, ...failedChecks([leased === 0, `Expected both jobs to be given back, but ${leased} were not`])], figures };
  },
};

const byLeaseEnd: Scenario = {
  name: 'attempt-lease-ended',
  shows: 'tells handlers to stop when their lease cannot be renewed and ends, and neither completes nor fails their jobs',
  script: { ...obedient, push: false, phases: [{ rpcs: { UpdateJobTimeout: { kind: 'refuse', status: 'UNAVAILABLE' } } }] },
  settings: { max: 2, leaseMs: SHORT_LEASE_MS },
  async judge(harness) {
    await beginHandlers(harness, 2);
    return judgeStopped(harness);
  },
};

const afterFreeze: Scenario = {
  name: 'attempt-frozen',
  shows: 'stands still for longer than its leases, then tells the handlers to stop, and neither completes nor fails their jobs',
  script: { ...obedient, push: false },
  settings: { max: 2, leaseMs: SHORT_LEASE_MS },
  async judge(harness) {
    await beginHandlers(harness, 2);
    await harness.freezeProgram(2 * SHORT_LEASE_MS);
    return judgeStopped(harness);
  },
};

const byTimeout: Scenario = {
  name: 'attempt-timeout',
  shows: 'tells a handler to stop at its time-out, and fails the job once, although the handler then returns',
  script: jobsOf(INSTRUCTIONS.obey(false)),
  settings: { max: 1, leaseMs: 60_000, timeoutMs: 500 },
  async judge(harness) {
    await beginHandlers(harness, 1);
    const isTold = await hasPrinted(harness, 'told', 1);
    await harness.waitUntil(() => outcomesOfOneJob(harness).length >= 2, STEP_MS_MAX);
    const figures = outcomesOfOneJob(harness).slice(0, 2).join(', ') || 'no outcome';
    return {
      faults: failedChecks(
        [isTold, 'Expected the handler to be told to stop, but it was not'],
        [figures === 'FailJob 2, FailJob 1', `Expected two attempts that each cost one retry, but saw ${figures}`],
      ),
      figures,
    };
  },
};

const checkpoint: Scenario = {
  name: 'attempt-checkpoint',
  shows: 'writes a checkpoint before the failure that follows it, so that the next attempt starts from there',
  script: jobsOf(INSTRUCTIONS.checkpoint),
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.waitUntil(() => harness.gateway.jobs.ended === 1, STEP_MS_MAX);
    const failed = outcomesOfOneJob(harness).filter((one) => one.startsWith('FailJob')).length;
    const result = harness.calls('CompleteJob').map(({ request }) => String(request['variables']).replaceAll(' ', ''))[0] ?? 'none';
    return {
      faults: failedChecks(
        [failed === 1, `Expected one failed attempt, but there were ${failed}`],
        [result === '{"value":1}', `Expected the result {"value":1}, but it was ${result}`],
      ),
      figures: `${failed} failed, result ${result}`,
    };
  },
};

const tokens: Scenario = {
  name: 'attempt-tokens',
  shows: `asks for lease tokens and an incident after ${LOST_LEASES_MAX} lost leases, and sends the token with each outcome and renewal`,
  needsJobStream: true,
  script: jobsOf(INSTRUCTIONS.sleep(SHORT_LEASE_MS), INSTRUCTIONS.fail, INSTRUCTIONS.error),
  settings: { leaseMs: 1.5 * SHORT_LEASE_MS },
  async judge(harness) {
    const rpcs: readonly Rpc[] = [...OUTCOME_RPCS, 'UpdateJobTimeout'];
    await harness.firstJobRequest();
    const isDone = await harness.waitUntil(() => rpcs.every((rpc) => harness.calls(rpc).length > 0), STEP_MS_MAX);
    const bare = [...new Set(harness.calls(rpcs).flatMap(({ rpc, request }) => (request['leaseToken'] === undefined ? [rpc] : [])))];
    const asks = harness.calls(JOB_REQUEST_RPCS).every(({ jobs, request }) => jobs === 0 || request['lostLeasesMax'] === LOST_LEASES_MAX);
    return {
      faults: failedChecks(
        [asks, `Expected each request for jobs to allow ${LOST_LEASES_MAX} lost leases, but one did not`],
        [isDone, 'Expected a completion, a failure, a BPMN error and a renewal, but one did not come'],
        [bare.length === 0, `Expected a lease token in each command, but there was none in ${bare.join(', ')}`],
      ),
      figures: bare.length === 0 ? 'all with a token' : `no token in ${bare.join(', ')}`,
    };
  },
};

const duplicate: Scenario = {
  name: 'attempt-duplicate',
  shows: 'gets a job again while its handler runs, and completes it once, with the token of the second delivery',
  needsJobStream: true,
  script: {},
  settings: { max: 2, leaseMs: 60_000 },
  async judge(harness) {
    const { jobs } = harness.gateway;
    await harness.firstJobRequest();
    // Give a push stream time to open, because it delivers only the jobs that are created afterwards.
    await harness.wait(LATE_OUTCOME_MS);
    const key = jobs.add(JOB_TYPE, INSTRUCTIONS.sleep(3_000));
    await harness.waitUntil(() => jobs.leased === 1, STEP_MS_MAX);
    await harness.wait(500);
    jobs.putBack(key, RETRIES, 0);
    const isDone = await harness.waitUntil(() => jobs.ended === 1, STEP_MS_MAX);
    const outcomes = harness.calls(OUTCOME_RPCS).length;
    return {
      faults: failedChecks(
        [isDone, 'Expected the job to be completed, but it was not'],
        [outcomes === 1, `Expected one outcome, but there were ${outcomes}`],
      ),
      figures: `${outcomes} outcomes, ${isDone ? 'done' : 'not done'}`,
    };
  },
};

export const attemptScenarios: readonly Scenario[] = [byShutdown, byLeaseEnd, afterFreeze, byTimeout, checkpoint, tokens, duplicate];
