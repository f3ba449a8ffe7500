/**
 * Conformance scenarios for the client calls on a run (an enqueued job): result, retry and cancel. A job tells the worker under test to
 * make one such call to a second gateway, which has a canned run for each name in `RUNS`. The worker reports the outcome as a string, which
 * is compared. For the run 'away', the gateway is unavailable at first. The report of 'cancel-all' is "<count> <skipped>".
 */
import { recordedGateway } from '@millrace/worker/testing';
import { JOB_TYPE } from './harness.ts';
import type { Scenario } from './scenario.ts';
import { judgeBy } from './step-plans.ts';

const RUNS = ['completed', 'failed', 'canceled', 'incident', 'running', 'moved', 'away'] as const;

type Case = readonly [call: 'result' | 'retry' | 'cancel' | 'cancel-all', run: (typeof RUNS)[number] | 'unknown', report: string];

/** The time-out of a result that will come, and of one that will not, ms. */
const [LONG_MS, SHORT_MS] = [40_000, 500];

function scenarioOf(name: string, shows: string, cases: readonly Case[]): Scenario {
  const judge = judgeBy(async (harness) => {
    const { address, close } = await recordedGateway({ runs: RUNS });
    const jobs = cases.map(([call, run]) =>
      harness.gateway.jobs.add(JOB_TYPE, {
        do: 'run',
        call,
        address,
        key: [...RUNS, 'unknown'].indexOf(run) + 1,
        ms: run === 'running' ? SHORT_MS : LONG_MS,
      }),
    );
    const reportOf = (jobKey: bigint | undefined): unknown => {
      const end = harness.calls(['CompleteJob', 'FailJob']).find(({ request }) => request['jobKey'] === String(jobKey))?.request;
      return end && (end['errorMessage'] ?? (JSON.parse(String(end['variables'])) as { value?: unknown }).value ?? null);
    };
    await harness.waitUntil(() => jobs.every((jobKey) => reportOf(jobKey) !== undefined), LONG_MS);
    await close();
    return cases.map(([call, run, report], index) => [`${call} of the run '${run}'`, reportOf(jobs[index]), report]);
  });
  return { name, shows, script: {}, settings: { leaseMs: LONG_MS }, needsJobStream: true, judge };
}

export const handleScenarios: readonly Scenario[] = [
  scenarioOf('handle-ends', 'tells the ends of a run apart without reading a message, and follows a run that has moved', [
    ['result', 'completed', 'completed 7'],
    ['result', 'moved', 'completed 7'],
    ['result', 'failed', 'failed declined'],
    ['result', 'canceled', 'canceled'],
    ['result', 'incident', 'incident 9'],
    ['result', 'running', 'timeout'],
    ['result', 'unknown', 'not found'],
  ]),
  scenarioOf('handle-outage', 'waits for a result through an outage that outlasts the retries of one call', [
    ['result', 'away', 'completed 7'],
  ]),
  scenarioOf('handle-changes', 'waits for the run that a retry has returned, cancels runs, and reaches all pages of a bulk call', [
    ['retry', 'failed', 'completed 7'],
    ['retry', 'unknown', 'not found'],
    ['cancel', 'running', 'true'],
    ['cancel', 'completed', 'false'],
    ['cancel-all', 'running', '600 6'],
  ]),
];
