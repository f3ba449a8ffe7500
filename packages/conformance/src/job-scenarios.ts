/**
 * Conformance scenarios for worker SDKs, with a gateway that works normally. They measure how fast a worker takes jobs, and check that it
 * reports their outcomes correctly.
 */
import { type Harness, JOB_REQUEST_RPCS, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Judgement, type Scenario } from './scenario.ts';

/** Counts the completions of each job, by its key. */
function completions(harness: Harness): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { request } of harness.calls('CompleteJob')) {
    const key = String(request['jobKey']);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
}

/** Adds jobs and returns their keys. */
function addJobs(harness: Harness, count: number, variables: string): readonly string[] {
  return Array.from({ length: count }, () => String(harness.gateway.jobs.add(JOB_TYPE, variables)));
}

/** How long free slots may stay empty, ms. Clients that ask for jobs by a timer take longer. */
const IDLE_MAX_MS = 150;

/**
 * The time from the last completed job before a poll to that poll: the median over all polls that
 * brought jobs, ms.
 */
function medianIdleMs(harness: Harness, fromMs: number): number {
  const polls = harness.calls('ActivateJobs', fromMs).filter(({ jobs }) => jobs > 0);
  const done = harness.calls('CompleteJob', fromMs).map(({ end, atMs }) => end?.atMs ?? atMs);
  const gaps: number[] = [];
  let next = 0;
  for (const [index, { atMs }] of polls.entries()) {
    const sinceMs = polls[index - 1]?.atMs ?? fromMs;
    while (next < done.length && (done[next] ?? 0) < atMs) next += 1;
    const lastMs = done[next - 1] ?? 0;
    if (lastMs > sinceMs) gaps.push(atMs - lastMs);
  }
  gaps.sort((left, right) => left - right);
  return Math.round(gaps[Math.floor(gaps.length / 2)] ?? Number.POSITIVE_INFINITY);
}

function backlog(name: string, max: number): Scenario {
  const windowMs = 4_000;
  return {
    name,
    shows: `asks anew within ${IDLE_MAX_MS} ms when slots are free of an endless backlog, with ${max} slots, and never pauses for 2 s`,
    script: { push: false, jobs: [{ type: JOB_TYPE, count: Number.POSITIVE_INFINITY, variables: INSTRUCTIONS.complete }] },
    settings: { max },
    async judge(harness) {
      await harness.firstJobRequest();
      await harness.wait(1_000);
      const fromMs = harness.gateway.log.sinceMs();
      await harness.wait(windowMs);
      const done = harness.calls('CompleteJob', fromMs, fromMs + windowMs);
      const perSecond = Math.round(done.length / (windowMs / 1_000));
      const moments = [fromMs, ...done.map(({ atMs }) => atMs), fromMs + windowMs];
      const pauseMs = Math.round(moments.reduce((most, atMs, index) => Math.max(most, atMs - (moments[index - 1] ?? atMs)), 0));
      const isStream = harness.calls('Work').some(({ jobs }) => jobs > 0);
      const idleMs = isStream ? 0 : medianIdleMs(harness, fromMs);
      const asks = Number.isFinite(idleMs) ? `after ${idleMs} ms` : 'never';
      return {
        faults: failedChecks(
          [idleMs <= IDLE_MAX_MS, `Expected the next poll within ${IDLE_MAX_MS} ms of an answered job, but in the middle it came ${asks}`],
          [pauseMs < 2_000, `Expected no pause of 2 s, but there was one of ${pauseMs} ms`],
        ),
        figures: `${perSecond} jobs/s${isStream ? '' : `, asks ${asks}`}`,
      };
    },
  };
}

const capacity: Scenario = {
  name: 'capacity',
  shows: 'never holds more jobs than it has slots, and does all of them',
  script: { push: false, jobs: [{ type: JOB_TYPE, count: 60, variables: INSTRUCTIONS.sleep(50) }] },
  async judge(harness) {
    await harness.firstJobRequest();
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 60, 20_000);
    const { leasedMax, ended } = harness.gateway.jobs;
    return {
      faults: failedChecks(
        [leasedMax <= harness.settings.max, `Expected at most ${harness.settings.max} jobs in hand, but there were ${leasedMax}`],
        [isDone, `Expected 60 jobs to be done in 20 s, but ${ended} were`],
      ),
      figures: `${leasedMax} of ${harness.settings.max} at most; ${ended} done`,
    };
  },
};

const refill: Scenario = {
  name: 'slow-jobs-idle-nobody',
  shows: 'asks for jobs for its free slots while slow jobs hold half of them: 20 short ones in 3 s',
  script: { push: false },
  async judge(harness) {
    await harness.firstJobRequest();
    addJobs(harness, harness.settings.max / 2, INSTRUCTIONS.sleep(6_000));
    await harness.waitUntil(() => harness.gateway.jobs.leased >= harness.settings.max / 2, 5_000);
    const fromMs = harness.gateway.log.sinceMs();
    addJobs(harness, 20, INSTRUCTIONS.complete);
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended >= 20, 3_000);
    const tookMs = Math.round(harness.gateway.log.sinceMs() - fromMs);
    return {
      faults: failedChecks([isDone, `Expected 20 short jobs to be done in 3 s, but ${harness.gateway.jobs.ended} were`]),
      figures: isDone ? `20 in ${tookMs} ms` : `${harness.gateway.jobs.ended} in 3 s`,
    };
  },
};

const brokenJson: Scenario = {
  name: 'broken-json',
  shows: 'fails a job whose variables are no JSON, and has its only slot back for the next',
  script: {
    push: false,
    jobs: [
      { type: JOB_TYPE, count: 2, variables: '{"do":' },
      { type: JOB_TYPE, count: 2, variables: INSTRUCTIONS.complete },
    ],
  },
  settings: { max: 1 },
  async judge(harness) {
    await harness.firstJobRequest();
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended >= 2, 10_000);
    const fails = harness.calls('FailJob').length;
    return {
      faults: failedChecks(
        [fails >= 2, `Expected both broken jobs to be failed, but ${fails} were`],
        [isDone, `Expected the good jobs to be done, but ${harness.gateway.jobs.ended} were`],
      ),
      figures: `${fails} failed, ${harness.gateway.jobs.ended} done`,
    };
  },
};

/** A scenario with one job and one check of its outcome. */
function oneJob(name: string, shows: string, variables: string, find: (harness: Harness, key: string) => Judgement): Scenario {
  return {
    name,
    shows,
    script: { push: false },
    async judge(harness) {
      await harness.firstJobRequest();
      const [key = ''] = addJobs(harness, 1, variables);
      await harness.waitUntil(() => harness.calls(['CompleteJob', 'FailJob', 'ThrowError']).length > 0, 8_000);
      return find(harness, key);
    },
  };
}

/** The variables of the first completion, as JSON text. */
function variablesGiven(harness: Harness): string {
  const variables = harness.calls('CompleteJob')[0]?.request['variables'];
  return typeof variables === 'string' ? variables.trim() : 'nothing';
}

const completes = oneJob('outcome-complete', 'completes a job with the variables of its handler', INSTRUCTIONS.complete, (harness) => {
  const variables = variablesGiven(harness);
  return {
    faults: failedChecks([/"done"\s*:\s*true/.test(variables), `Expected {"done":true}, but got ${variables}`]),
    figures: variables,
  };
});

const fails = oneJob('outcome-fail', 'fails a job with one retry less and the reason', INSTRUCTIONS.fail, (harness) => {
  const { retries, errorMessage } = harness.calls('FailJob')[0]?.request ?? {};
  return {
    faults: failedChecks(
      [retries === 2, `Expected retries 2, but got ${String(retries)}`],
      [typeof errorMessage === 'string' && errorMessage !== '', 'Expected a reason, but there was none'],
    ),
    figures: `retries ${String(retries)}`,
  };
});

const throws = oneJob('outcome-error', 'raises a BPMN error by its code', INSTRUCTIONS.error, (harness) => {
  const code = harness.calls('ThrowError')[0]?.request['errorCode'];
  return {
    faults: failedChecks([code === 'REFUSED', `Expected the code REFUSED, but got ${String(code)}`]),
    figures: `code ${String(code)}`,
  };
});

/** The first integer that a 64-bit float cannot hold. */
const BIG_INTEGER = '9007199254740993';

const digits = oneJob('long-numbers', 'gives an integer beyond 2^53 back with every digit', INSTRUCTIONS.echo(BIG_INTEGER), (harness) => {
  const variables = variablesGiven(harness);
  return { faults: failedChecks([variables.includes(BIG_INTEGER), `Expected ${BIG_INTEGER}, but got ${variables}`]), figures: variables };
});

function completionRefused(status: 'UNAVAILABLE' | 'RESOURCE_EXHAUSTED'): Scenario {
  return {
    name: `completion-${status.toLowerCase().replace('_', '-')}`,
    shows: `repeats a completion refused with ${status} for 3 s, with backoff, and completes the job once`,
    script: { push: false, phases: [{ rpcs: { CompleteJob: { kind: 'refuse', status } } }] },
    settings: { leaseMs: 30_000 },
    async judge(harness) {
      await harness.firstJobRequest();
      addJobs(harness, 1, INSTRUCTIONS.complete);
      await harness.waitUntil(() => harness.calls('CompleteJob').length > 0, 8_000);
      await harness.wait(3_000);
      harness.gateway.follow({ push: false });
      const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 1, 10_000);
      const tries = harness.calls('CompleteJob').length;
      return {
        faults: failedChecks(
          [isDone, 'Expected the job to be completed in the end, but it was not'],
          [tries <= 15, `Expected at most 15 tries, but there were ${tries}`],
          [harness.calls('FailJob').length === 0, 'Expected no FailJob for a job that was done, but there was one'],
        ),
        figures: `${tries} tries${isDone ? '' : ', not completed'}`,
      };
    },
  };
}

const gone: Scenario = {
  name: 'completion-gone',
  shows: 'drops a completion that is NOT_FOUND: no repetition, no FailJob, and the slot is free',
  script: { push: false, phases: [{ rpcs: { CompleteJob: { kind: 'refuse', status: 'NOT_FOUND' } } }] },
  settings: { max: 1, leaseMs: 30_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    addJobs(harness, 1, INSTRUCTIONS.complete);
    await harness.waitUntil(() => harness.calls('CompleteJob').length > 0, 8_000);
    await harness.wait(1_500);
    const tries = harness.calls('CompleteJob').length;
    harness.gateway.follow({ push: false });
    addJobs(harness, 1, INSTRUCTIONS.complete);
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 1, 10_000);
    const failed = harness.calls('FailJob').length;
    return {
      faults: failedChecks(
        [tries === 1, `Expected one try, but there were ${tries}`],
        [failed === 0, `Expected no FailJob, but there were ${failed}`],
        [isDone, 'Expected the next job to be done, but it was not'],
      ),
      figures: `${tries} tries, ${failed} FailJob, next ${isDone ? 'done' : 'not done'}`,
    };
  },
};

const renewal: Scenario = {
  name: 'lease-renewal',
  shows: 'extends the lease of a job that takes three times as long, so that it runs once',
  script: { push: false },
  settings: { leaseMs: 2_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    addJobs(harness, 1, INSTRUCTIONS.sleep(6_000));
    await harness.waitUntil(() => harness.gateway.jobs.ended === 1, 15_000);
    const renewals = harness.calls('UpdateJobTimeout').length;
    const leases = harness.calls(JOB_REQUEST_RPCS).reduce((sum, { jobs }) => sum + jobs, 0);
    return {
      faults: failedChecks(
        [renewals >= 1, 'Expected the lease to be extended, but it was not'],
        [leases === 1, `Expected the job to be handed out once, but it was ${leases} times`],
      ),
      figures: `${renewals} renewals, handed out ${leases} times`,
    };
  },
};

/** Handlers that keep the thread busy: number of jobs, time of each, and lease, ms. */
const BUSY = { jobs: 8, ms: 700, leaseMs: 3_000 } as const;

const waited: Scenario = {
  name: 'lease-ended-waiting',
  shows: `runs each of ${BUSY.jobs} jobs once whose handlers compute for ${BUSY.ms} ms one after the other, with a lease of ${BUSY.leaseMs / 1_000} s`,
  script: { push: false },
  settings: { max: BUSY.jobs, leaseMs: BUSY.leaseMs },
  async judge(harness) {
    await harness.firstJobRequest();
    addJobs(harness, BUSY.jobs, INSTRUCTIONS.compute(BUSY.ms));
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended >= BUSY.jobs, 30_000);
    const runs = harness.calls('CompleteJob').length;
    return {
      faults: failedChecks(
        [isDone, `Expected ${BUSY.jobs} jobs to be done in 30 s, but ${harness.gateway.jobs.ended} were`],
        [runs <= BUSY.jobs, `Expected no handler to begin when its lease had ended, but ${runs - BUSY.jobs} did`],
      ),
      figures: `${harness.gateway.jobs.ended} done by ${runs} runs`,
    };
  },
};

const once: Scenario = {
  name: 'each-once',
  shows: 'completes each of 200 jobs that come by ones exactly once, by streams and polls together',
  script: {},
  settings: { max: 16, leaseMs: 60_000 },
  async judge(harness) {
    await harness.firstJobRequest();
    const keys: string[] = [];
    for (let count = 0; count < 200; count += 1) {
      keys.push(...addJobs(harness, 1, INSTRUCTIONS.complete));
      if (count % 5 === 0) await harness.wait(10);
    }
    await harness.waitUntil(() => harness.gateway.jobs.ended >= 200, 15_000);
    const counts = completions(harness);
    const missing = keys.filter((key) => !counts.has(key)).length;
    const twice = [...counts.values()].filter((count) => count > 1).length;
    return {
      faults: failedChecks(
        [missing === 0, `Expected all jobs to be completed, but ${missing} were not`],
        [twice === 0, `Expected no job to be completed twice, but ${twice} were`],
      ),
      figures: `${200 - missing} done, ${twice} twice`,
    };
  },
};

/** The scenarios with a gateway that works. */
export const jobScenarios: readonly Scenario[] = [
  backlog('backlog', 32),
  backlog('many-slots', 128),
  capacity,
  refill,
  brokenJson,
  completes,
  fails,
  throws,
  digits,
  completionRefused('UNAVAILABLE'),
  completionRefused('RESOURCE_EXHAUSTED'),
  gone,
  renewal,
  waited,
  once,
];
