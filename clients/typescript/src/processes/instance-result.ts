/** Waits for the result of an instance. The gateway holds each call until there is one, for up to 50 s. */
import { GetResultRequest, type ResultIncident, ResultState } from '@millrace/proto/v1/jobs';
import { CALLS } from '../api/gen/calls.ts';
import { sendCall, withFastWire } from '../api/send-call.ts';
import type { Transport } from '../calls/transport.ts';
import { MillraceError } from '../errors/errors.ts';
import type { ResultOptions } from '../runs/job-definition.ts';
import { readRunResult } from '../runs/run-result.ts';
import { parseDuration } from '../values/duration.ts';
import { type KeyInput, keyFromWire, keyToWire } from '../values/keys.ts';
import { checkNames } from '../values/known-names.ts';
import { CALL_OPTION_NAMES } from '../values/request-fields.ts';
import { decodeVariables } from '../values/variables.ts';

const TIMEOUT_DEFAULT = '1m';
/** Longest wait of a gateway, ms. */
const WAIT_MS_MAX = 50_000;
/** Longest time that a gateway takes to explain a missing result, ms. */
const EXPLAIN_MS_MAX = 2_000;
const method = 'GetResult';
const GET_RESULT = withFastWire(CALLS.getResult, GetResultRequest);

export async function awaitResult<Out>(transport: Transport, key: KeyInput, options: ResultOptions = {}): Promise<Out> {
  checkNames('options of result', options, { ...CALL_OPTION_NAMES, timeout: true });
  const { timeout = TIMEOUT_DEFAULT, ...ofCall } = options;
  const timeoutMs = parseDuration(timeout);
  const untilMs = performance.now() + timeoutMs;
  const request = { processInstanceKey: keyToWire(key), waitMs: 0n, acceptsFailed: true, explain: false };
  // Wait in slices of at most half the caller's deadline, so that each response arrives in time.
  const sliceMs = Math.min(WAIT_MS_MAX, parseDuration(ofCall.deadline ?? transport.deadline ?? 2 * WAIT_MS_MAX) / 2);
  const waitMs = (): number => Math.ceil(Math.max(0, Math.min(untilMs - performance.now(), sliceMs)));
  // Asking why there is no result costs the broker queries. So skip it for callers that only check, which they may do often.
  const wantsCause = timeoutMs > 0 && sliceMs > EXPLAIN_MS_MAX;
  const renew = (): void => {
    request.waitMs = BigInt(waitMs());
    // Only the last call needs the explanation, but any call that ends shortly before the timeout may be the last.
    request.explain = wantsCause && untilMs - performance.now() <= sliceMs + EXPLAIN_MS_MAX;
  };
  let explanation: string | undefined;
  let outage: MillraceError | undefined;
  do {
    renew();
    outage = undefined;
    const answer = await sendCall(transport, GET_RESULT, request, { options: ofCall, waitMs: waitMs(), failed: renew }).catch(
      (error: unknown) => {
        if (!isOutage(error)) throw error;
        outage = error;
      },
    );
    if (answer === undefined) continue;
    if (answer.state === ResultState.RESULT_STATE_COMPLETED) return readRunResult(decodeVariables(answer.result)) as Out;
    if (answer.incident !== undefined) throw incidentError(key, answer.incident);
    const { failure } = answer;
    if (failure !== undefined)
      throw new MillraceError('FAILED_PRECONDITION', `Expected a result of run ${key}, but it has failed: ${failure}`, {
        details: { method, reason: failure, failure },
      });
    if (answer.state === ResultState.RESULT_STATE_CANCELED)
      throw new MillraceError('ABORTED', `Expected a result of instance ${key}, but it was canceled`, { details: { method } });
    request.processInstanceKey = answer.processInstanceKey;
    explanation = answer.explanation;
  } while (waitMs() > 0);
  explanation ??= `it has not ended: 'millrace show ${key}' tells what it waits for`;
  const reason = `Expected a result of instance ${key} within ${timeoutMs} ms, but ${explanation}`;
  throw outage ?? new MillraceError('DEADLINE_EXCEEDED', reason, { retryable: true, details: { method, reason } });
}

/**
 * Whether the retries of one call have run out, so the loop may go on. After a single attempt it must not: the caller has turned retries
 * off, and the loop would spin without a backoff.
 */
function isOutage(error: unknown): error is MillraceError {
  return error instanceof MillraceError && error.retryable && (error.details.attempts ?? 1) > 1;
}

function incidentError(key: KeyInput, { elementId, errorType, errorMessage, ...keys }: ResultIncident): MillraceError {
  const incidentKey = keyFromWire<'incident'>(keys.incidentKey);
  const processInstanceKey = keyFromWire<'processInstance'>(keys.processInstanceKey);
  const owner = processInstanceKey === String(key) ? 'it' : `instance ${processInstanceKey}`;
  const message = `Expected a result of instance ${key}, but ${owner} has an incident at '${elementId}': ${errorMessage}`;
  const incident = { incidentKey, processInstanceKey, elementId, errorType, errorMessage };
  return new MillraceError('FAILED_PRECONDITION', message, { details: { method, reason: errorMessage, incident } });
}
