/**
 * Conformance scenarios for worker SDKs: the shutdown. After SIGTERM a worker must ask for no more jobs, finish those in hand, give back
 * the others, and end in time.
 */
import { JOB_REQUEST_RPCS, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Scenario } from './scenario.ts';

/** How long a program may take to end, ms. */
const SHUTDOWN_MAX_MS = 10_000;

const drain: Scenario = {
  name: 'drain',
  shows: 'on SIGTERM asks no more, ends the jobs in hand, leaves none behind, and exits with 0',
  script: { push: false, jobs: [{ type: JOB_TYPE, count: 40, variables: INSTRUCTIONS.sleep(1_500) }] },
  settings: { leaseMs: 60_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.waitUntil(() => harness.gateway.jobs.leased > 0, 10_000);
    const fromMs = harness.gateway.log.sinceMs();
    const ended = await harness.stopProgram(SHUTDOWN_MAX_MS);
    const late = harness.calls(JOB_REQUEST_RPCS, fromMs + 1_000).length;
    const { leased } = harness.gateway.jobs;
    return {
      faults: failedChecks(
        [
          ended.code === 0,
          `Expected exit code 0, but ${ended.code === undefined ? `it still ran after ${SHUTDOWN_MAX_MS} ms` : `it was ${ended.code}`}`,
        ],
        [late === 0, `Expected no demand 1 s after SIGTERM, but there were ${late} calls`],
        [leased === 0, `Expected no job to be left in hand, but ${leased} were`],
      ),
      figures: `${ended.code === undefined ? 'killed' : `exit ${ended.code}`} after ${ended.tookMs} ms, ${leased} left`,
    };
  },
};

const deadline: Scenario = {
  name: 'drain-deadline',
  shows: 'on SIGTERM gives jobs back that would take a minute, with all their retries, and ends within 10 s',
  script: { push: false, jobs: [{ type: JOB_TYPE, count: 4, variables: INSTRUCTIONS.sleep(60_000) }] },
  settings: { leaseMs: 60_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.waitUntil(() => harness.gateway.jobs.leased === 4, 10_000);
    const ended = await harness.stopProgram(SHUTDOWN_MAX_MS);
    const { leased } = harness.gateway.jobs;
    const fewer = harness.calls('FailJob').filter(({ request }) => Number(request['retries']) < 3).length;
    return {
      faults: failedChecks(
        [ended.code !== undefined, `Expected the program to end, but it still ran after ${SHUTDOWN_MAX_MS} ms`],
        [leased === 0, `Expected every job to be free for others, but ${leased} wait for their leases to end`],
        [fewer === 0, `Expected all retries to be left, but ${fewer} jobs lost one`],
      ),
      figures: `${ended.code === undefined ? 'killed' : `ended after ${ended.tookMs} ms`}, ${leased} left`,
    };
  },
};

const warning: Scenario = {
  name: 'drain-warning',
  shows: 'logs `worker-drain-cut-off` when its shutdown cuts a job off',
  needsJobStream: true,
  script: { jobs: [{ type: JOB_TYPE, count: 1, variables: INSTRUCTIONS.obey(false) }] },
  settings: { leaseMs: 60_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.waitUntil(() => harness.timesPrinted('obeying') > 0, 10_000);
    await harness.stopProgram(2 * SHUTDOWN_MAX_MS);
    const hasWarned = await harness.waitUntil(() => harness.output.includes('worker-drain-cut-off'), 1_000);
    return {
      faults: failedChecks([hasWarned, 'Expected the warning worker-drain-cut-off in the output, but there was none']),
      figures: hasWarned ? 'warned' : 'silent',
    };
  },
};

const unanswered: Scenario = {
  name: 'completion-without-answer',
  shows: 'ends within 10 s of SIGTERM although a completion is never answered',
  script: {
    push: false,
    jobs: [{ type: JOB_TYPE, count: 2, variables: INSTRUCTIONS.complete }],
    phases: [{ rpcs: { CompleteJob: { kind: 'silent' } } }],
  },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.waitUntil(() => harness.calls('CompleteJob').length > 0, 10_000);
    const ended = await harness.stopProgram(SHUTDOWN_MAX_MS);
    return {
      faults: failedChecks([ended.code !== undefined, `Expected the program to end, but it still ran after ${SHUTDOWN_MAX_MS} ms`]),
      figures: ended.code === undefined ? 'killed' : `ended after ${ended.tookMs} ms`,
    };
  },
};

const endIdle: Scenario = {
  name: 'end-idle',
  shows: 'ends within 3 s of SIGTERM while a long poll is parked, and leaves no call open',
  script: {},
  settings: { pollMs: 30_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.wait(1_000);
    const ended = await harness.stopProgram(SHUTDOWN_MAX_MS);
    await harness.wait(200);
    const open = JOB_REQUEST_RPCS.reduce((sum, rpc) => sum + harness.gateway.log.open(rpc), 0);
    return {
      faults: failedChecks(
        [ended.code !== undefined && ended.tookMs <= 3_000, `Expected the end within 3 s, but it took ${ended.tookMs} ms`],
        [open === 0, `Expected no open call, but there were ${open}`],
      ),
      figures: ended.code === undefined ? 'killed' : `ended after ${ended.tookMs} ms`,
    };
  },
};

export const shutdownScenarios: readonly Scenario[] = [drain, deadline, warning, unanswered, endIdle];
