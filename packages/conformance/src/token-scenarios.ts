/**
 * Conformance scenarios for worker SDKs: OAuth token endpoints that are slow or fail. A client must send one request at a time, wait after
 * a failure, and work as soon as it has a token.
 */
import { type Harness, JOB_TYPE } from './harness.ts';
import { failedChecks, INSTRUCTIONS, type Judgement, type Scenario } from './scenario.ts';
import { AUTHORIZATION } from './token-endpoint.ts';

/**
 * How long a client may take until its first request for a token, ms. A client that sends none is
 * not judged.
 */
const FIRST_TOKEN_REQUEST_MAX_MS = 15_000;
const JOBS = [{ type: JOB_TYPE, count: 3, variables: INSTRUCTIONS.complete }];

async function firstToken(harness: Harness): Promise<Judgement | undefined> {
  const hasAsked = await harness.waitUntil(() => (harness.tokens?.requestedAtMs.length ?? 0) > 0, FIRST_TOKEN_REQUEST_MAX_MS);
  return hasAsked ? undefined : { faults: [], figures: 'asks for no token', notApplicable: true };
}

const slow: Scenario = {
  name: 'token-slow',
  shows: 'asks a token endpoint that takes 2 s once at a time and three times at most, and works within 6 s of its answer',
  script: { jobs: JOBS, authorization: AUTHORIZATION },
  tokens: { delayMs: 2_000 },
  async judge(harness) {
    const none = await firstToken(harness);
    if (none || !harness.tokens) return none ?? { faults: [], figures: 'no token endpoint', notApplicable: true };
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 3, 8_000);
    const { requestedAtMs, concurrentMax } = harness.tokens;
    return {
      faults: failedChecks(
        [concurrentMax <= 1, `Expected one request for a token at a time, but there were ${concurrentMax}`],
        [requestedAtMs.length <= 3, `Expected at most 3 requests for a token, but there were ${requestedAtMs.length}`],
        [isDone, `Expected 3 jobs to be done, but ${harness.gateway.jobs.ended} were`],
      ),
      figures: `${requestedAtMs.length} requests, ${concurrentMax} at once; ${isDone ? 'works' : 'does not work'}`,
    };
  },
};

const failing: Scenario = {
  name: 'token-failing',
  shows: 'asks a token endpoint that fails at most 10 times in 10 s, sends no call without a token, and works within 12 s afterwards',
  script: { jobs: JOBS, authorization: AUTHORIZATION },
  tokens: { status: 503 },
  async judge(harness) {
    const none = await firstToken(harness);
    if (none || !harness.tokens) return none ?? { faults: [], figures: 'no token endpoint', notApplicable: true };
    await harness.wait(10_000);
    const requests = harness.tokens.requestedAtMs.length;
    const bare = harness.gateway.log.calls.length;
    harness.tokens.follow({});
    const fromMs = harness.gateway.log.sinceMs();
    const isBack = await harness.waitUntil(() => harness.gateway.jobs.ended === 3, 12_000);
    const backMs = Math.round(harness.gateway.log.sinceMs() - fromMs);
    return {
      faults: failedChecks(
        [requests <= 10, `Expected at most 10 requests for a token, but there were ${requests}`],
        [bare === 0, `Expected no call without a token, but there were ${bare}`],
        [isBack, `Expected 3 jobs to be done within 12 s, but ${harness.gateway.jobs.ended} were`],
      ),
      figures: `${requests} requests, ${bare} calls without; ${isBack ? `back after ${backMs} ms` : 'not back'}`,
    };
  },
};

const basic: Scenario = {
  name: 'token-basic',
  shows: 'gets a token from an endpoint that takes the secret only by HTTP Basic, with two requests at most',
  script: { jobs: JOBS, authorization: AUTHORIZATION },
  tokens: { onlyBasic: true },
  async judge(harness) {
    const none = await firstToken(harness);
    if (none) return none;
    const isDone = await harness.waitUntil(() => harness.gateway.jobs.ended === 3, 8_000);
    const requests = harness.tokens?.requestedAtMs.length ?? 0;
    return {
      faults: failedChecks(
        [requests <= 2, `Expected at most 2 requests for a token, but there were ${requests}`],
        [isDone, `Expected 3 jobs to be done, but ${harness.gateway.jobs.ended} were`],
      ),
      figures: `${requests} requests`,
    };
  },
};

/** The scenarios with a token endpoint. */
export const tokenScenarios: readonly Scenario[] = [slow, failing, basic];
