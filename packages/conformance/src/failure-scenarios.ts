/**
 * Conformance scenarios for worker SDKs, with scripted gateways that refuse calls, disappear, or answer late. A client must ask less often
 * and go on by itself when the gateway works again.
 */
import type { Phase, Rpc, RpcBehavior } from '@millrace/worker/testing';
import { type Harness, JOB_REQUEST_RPCS, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Scenario } from './scenario.ts';

/** Applies a behavior to every call of these RPCs. */
function allCalls(behavior: RpcBehavior, rpcs: readonly Rpc[] = JOB_REQUEST_RPCS): readonly Phase[] {
  return [{ rpcs: Object.fromEntries(rpcs.map((rpc) => [rpc, behavior])) }];
}

/** How long the gateway refuses, ms. */
const REFUSAL_MS = 20_000;
/** Calls of each RPC at most while the gateway refuses. */
const CALLS_MAX = 10;
/** How long a client may take until it works again, ms. */
const RECOVERY_MAX_MS = 6_000;

/** The number of polls and streams in a span of time, as text. */
function requestFigures(harness: Harness, fromMs: number, toMs?: number): string {
  const polls = harness.calls('ActivateJobs', fromMs, toMs).length;
  const streams = harness.calls(['StreamActivatedJobs', 'Work'], fromMs, toMs).length;
  return streams === 0 ? `${polls} polls` : `${polls} polls, ${streams} streams`;
}

function refused(status: 'RESOURCE_EXHAUSTED' | 'UNAUTHENTICATED' | 'UNAVAILABLE' | 'PERMISSION_DENIED'): Scenario {
  return {
    name: `refused-${status.toLowerCase().replace('_', '-')}`,
    shows: `asks at most ${CALLS_MAX} times in ${REFUSAL_MS / 1_000} s of ${status}, and works within ${RECOVERY_MAX_MS / 1_000} s afterwards`,
    script: { jobs: [{ type: JOB_TYPE, count: 3, variables: INSTRUCTIONS.complete }], phases: allCalls({ kind: 'refuse', status }) },
    async judge(harness) {
      await harness.firstJobRequest();
      const fromMs = harness.gateway.log.sinceMs();
      await harness.wait(REFUSAL_MS);
      const figures = requestFigures(harness, 0);
      const most = Math.max(...JOB_REQUEST_RPCS.map((rpc) => harness.calls(rpc).length));
      harness.gateway.follow({});
      const isBack = await harness.waitUntil(() => harness.gateway.jobs.ended === 3, RECOVERY_MAX_MS);
      const backMs = Math.round(harness.gateway.log.sinceMs() - fromMs - REFUSAL_MS);
      return {
        faults: failedChecks(
          [most <= CALLS_MAX, `Expected at most ${CALLS_MAX} calls of an RPC, but there were ${most}`],
          [isBack, `Expected 3 jobs to be done within ${RECOVERY_MAX_MS} ms, but ${harness.gateway.jobs.ended} were`],
        ),
        figures: isBack ? `${figures}; back after ${backMs} ms` : `${figures}; not back`,
      };
    },
  };
}

function streamEnds(status: 'OK' | 'UNAVAILABLE'): Scenario {
  return {
    name: `stream-ended-${status.toLowerCase()}`,
    shows: `opens a stream again that ended with ${status}, but at most ${CALLS_MAX} times in 8 s`,
    script: { phases: allCalls({ kind: 'end-streams', afterMs: 0, status }, ['StreamActivatedJobs', 'Work']) },
    async judge(harness) {
      await harness.firstJobRequest();
      await harness.wait(8_000);
      const opens = harness.calls(['StreamActivatedJobs', 'Work']).length;
      if (opens === 0) return { faults: [], figures: 'opens no streams', notApplicable: true };
      return {
        faults: failedChecks(
          [opens >= 2, 'Expected the stream to be opened again, but it was not'],
          [opens <= CALLS_MAX, `Expected at most ${CALLS_MAX} opens, but there were ${opens}`],
        ),
        figures: `${opens} opens in 8 s`,
      };
    },
  };
}

/** How long the gateway is down in a restart, ms. */
const DOWNTIME_MS = 5_000;

const restart: Scenario = {
  name: 'gateway-restart',
  shows: `asks again within 5 s after a gateway came back that was away for ${DOWNTIME_MS / 1_000} s`,
  script: { jobs: [{ type: JOB_TYPE, count: 2, variables: INSTRUCTIONS.complete }] },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.waitUntil(() => harness.gateway.jobs.ended === 2, 10_000);
    await harness.gateway.kill();
    await harness.wait(DOWNTIME_MS);
    await harness.gateway.revive();
    const backMs = harness.gateway.log.sinceMs();
    harness.gateway.jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
    const isBack = await harness.waitUntil(() => harness.gateway.jobs.ended === 3, 15_000);
    const tookMs = Math.round(harness.gateway.log.sinceMs() - backMs);
    return {
      faults: failedChecks([
        isBack && tookMs <= 5_000,
        `Expected the job of after the restart to be done within 5 s, but it took ${tookMs} ms`,
      ]),
      figures: isBack ? `back after ${tookMs} ms` : 'not back after 15 s',
    };
  },
};

/** The SDKs promise a failover within 5 s. The rest allows for a busy machine, ms. */
const FAILOVER_MAX_MS = 8_000;

const frozen: Scenario = {
  name: 'gateway-frozen',
  shows: `has two addresses, and works again within ${FAILOVER_MAX_MS / 1_000} s after the one that brought its last job has frozen`,
  needsJobStream: true,
  script: {},
  settings: { relays: 2, pollMs: 30_000, leaseMs: 60_000 },
  async judge(harness) {
    const { jobs, log } = harness.gateway;
    await harness.firstJobRequest();
    const hasBrought = harness.relays.map((relay) => relay.watchFor('"complete"'));
    jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
    if (!(await harness.waitUntil(() => jobs.ended === 1, 15_000))) throw new Error('Expected the first job to be done, but it was not');
    // The worker asks for the next job, and the gateway then needs a moment to notice that this call has ended.
    await harness.wait(500);
    const used = harness.relays.find((_, index) => hasBrought[index]?.());
    if (!used) throw new Error('Expected the job to pass one of the two addresses, but it did not');
    used.freeze();
    const fromMs = log.sinceMs();
    await harness.wait(500);
    jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
    const isBack = await harness.waitUntil(() => jobs.ended === 2, FAILOVER_MAX_MS - 500);
    return {
      faults: failedChecks([isBack, `Expected the next job to be done within ${FAILOVER_MAX_MS} ms, but it was not`]),
      figures: isBack ? `back after ${Math.round(log.sinceMs() - fromMs)} ms` : 'not back',
    };
  },
};

const late = (name: string, byMs: number): Scenario => ({
  name,
  shows: `handles or gives back the job of a poll that is answered ${byMs / 1_000} s late, and never has two polls open`,
  script: { push: false, phases: allCalls({ kind: 'late', byMs }, ['ActivateJobs']) },
  settings: { pollMs: 1_000, leaseMs: 60_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.wait(300);
    harness.gateway.jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
    let openMax = 0;
    const settled = () => {
      openMax = Math.max(openMax, harness.gateway.log.open('ActivateJobs'));
      return harness.calls(['CompleteJob', 'FailJob']).length > 0;
    };
    const isSettled = await harness.waitUntil(settled, byMs + 9_000);
    if (harness.calls('ActivateJobs').length === 0) return { faults: [], figures: 'does not poll', notApplicable: true };
    return {
      faults: failedChecks(
        [isSettled, 'Expected the late job to be handled or given back, but it was not'],
        [openMax <= 1, `Expected one open poll at most, but there were ${openMax}`],
      ),
      figures: `${isSettled ? 'handled' : 'lost'}; ${openMax} polls open at most`,
    };
  },
});

/**
 * Proxies end streams that are idle for 50 s or more. To keep the test short, this one does so
 * earlier, ms.
 */
const IDLE_TIMEOUT_MS = 31_000;

const idleStream: Scenario = {
  name: 'idle-stream-cut',
  shows: 'opens a stream again within 2 s that a proxy ended because it was idle, and works on the next job at once',
  script: { phases: allCalls({ kind: 'end-streams', afterMs: IDLE_TIMEOUT_MS, status: 'INTERNAL' }, ['StreamActivatedJobs', 'Work']) },
  async judge(harness) {
    await harness.firstJobRequest();
    const streams = () => harness.calls(['StreamActivatedJobs', 'Work']).filter(({ end }) => end?.status !== 'UNIMPLEMENTED');
    await harness.waitUntil(() => streams().length > 0, 2_000);
    if (streams().length === 0) return { faults: [], figures: 'opens no streams', notApplicable: true };
    await harness.waitUntil(() => streams()[0]?.end !== undefined, IDLE_TIMEOUT_MS + 1_000);
    harness.gateway.follow({});
    const fromMs = harness.gateway.log.sinceMs();
    const isOpen = await harness.waitUntil(() => streams().length > 1, 2_000);
    const tookMs = Math.round(harness.gateway.log.sinceMs() - fromMs);
    harness.gateway.jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 1, 2_000);
    return {
      faults: failedChecks(
        [isOpen, 'Expected the stream to be opened again within 2 s, but it was not'],
        [isDone, 'Expected the next job to be done within 2 s, but it was not'],
      ),
      figures: `${isOpen ? `open again after ${tookMs} ms` : 'not open after 2 s'}, next job ${isDone ? 'done' : 'not done'}`,
    };
  },
};

const silent: Scenario = {
  name: 'poll-without-answer',
  shows: 'gives a poll up that is never answered, and asks anew within 20 s',
  script: { push: false, phases: allCalls({ kind: 'silent' }, ['ActivateJobs']) },
  async judge(harness) {
    await harness.firstJobRequest();
    const isAgain = await harness.waitUntil(() => harness.calls('ActivateJobs').length >= 2, 22_000);
    if (harness.calls('ActivateJobs').length === 0) return { faults: [], figures: 'does not poll', notApplicable: true };
    const [first, second] = harness.calls('ActivateJobs');
    const figures = second && first ? `second poll after ${Math.round(second.atMs - first.atMs)} ms` : 'no second poll in 22 s';
    return { faults: failedChecks([isAgain, 'Expected a second poll, but the first is waited for without end']), figures };
  },
};

const silentStream: Scenario = {
  name: 'job-stream-without-answer',
  shows: 'gives a job stream up whose gateway never says a word, and opens another or polls within 20 s',
  script: { push: false, phases: allCalls({ kind: 'silent' }, ['Work']) },
  async judge(harness) {
    await harness.firstJobRequest();
    const isElsewhere = () => harness.calls('Work').length >= 2 || harness.calls('ActivateJobs').length > 0;
    const isAgain = await harness.waitUntil(isElsewhere, 20_000);
    const [first] = harness.calls('Work');
    if (!first || first.end?.status === 'UNIMPLEMENTED') return { faults: [], figures: 'opens no job stream', notApplicable: true };
    const tookMs = Math.round(harness.gateway.log.sinceMs() - first.atMs);
    return {
      faults: failedChecks([isAgain, 'Expected another stream or a poll, but the first is waited for without end']),
      figures: isAgain ? `given up after ${tookMs} ms` : 'not given up in 20 s',
    };
  },
};

const emptyPolls: Scenario = {
  name: 'empty-polls',
  shows: 'asks at most 20 times in 10 s when every long poll is answered at once with nothing, and works within 6 s afterwards',
  script: { push: false, phases: allCalls({ kind: 'empty' }, ['ActivateJobs']) },
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.wait(10_000);
    const polls = harness.calls('ActivateJobs').length;
    harness.gateway.follow({ push: false });
    harness.gateway.jobs.add(JOB_TYPE, INSTRUCTIONS.complete);
    const isBack = await harness.waitUntil(() => harness.gateway.jobs.ended === 1, 6_000);
    if (polls === 0) return { faults: [], figures: 'does not poll', notApplicable: true };
    return {
      faults: failedChecks(
        [polls <= 20, `Expected at most 20 polls, but there were ${polls}`],
        [isBack, 'Expected a job to be done within 6 s, but it was not'],
      ),
      figures: `${polls} polls in 10 s${isBack ? '' : '; not back'}`,
    };
  },
};

const idle: Scenario = {
  name: 'idle-quiet',
  shows: 'parks one long poll at a time while there is nothing to do: at most 8 calls in 10 s',
  script: {},
  async judge(harness) {
    await harness.firstJobRequest();
    await harness.wait(10_000);
    const calls = harness.calls(JOB_REQUEST_RPCS).length;
    return {
      faults: failedChecks([calls <= 8, `Expected at most 8 calls, but there were ${calls}`]),
      figures: `${requestFigures(harness, 0)} in 10 s`,
    };
  },
};

/** The scenarios with a gateway that fails. */
export const failureScenarios: readonly Scenario[] = [
  refused('RESOURCE_EXHAUSTED'),
  refused('UNAUTHENTICATED'),
  refused('UNAVAILABLE'),
  refused('PERMISSION_DENIED'),
  streamEnds('OK'),
  streamEnds('UNAVAILABLE'),
  restart,
  frozen,
  idleStream,
  late('late-poll', 3_000),
  late('very-late-poll', 8_000),
  silent,
  silentStream,
  emptyPolls,
  idle,
];
