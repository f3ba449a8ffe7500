/**
 * Canned responses for the calls of a client's run handle (result, retry, cancel), for conformance tests. The script lists one state for
 * each enqueued job ("run"), and the run's key is its position in that list, from 1.
 */
import { type handleUnaryCall, status, type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type GetResultRequest, GetResultResponse, ResultIncident, ResultState } from '@millrace/proto/v1/jobs';
import * as wire from '@millrace/proto/v1/runs';
import type { Script } from './script.ts';

/** How many calls for the run `away` fail with UNAVAILABLE. It exceeds the client's retries of one call, so the handle must ask again. */
const OUTAGE_CALLS = 8;
/** The longest time for which a request for the result of a running run is held open, in milliseconds. */
const HOLD_MS_MAX = 100;
const BULK_PAGES = 3;
const NOT_FOUND = { code: status.NOT_FOUND, details: 'no such run' };

export function runCalls(runs: NonNullable<Script['runs']>): UntypedServiceImplementation {
  const runOf = (key: bigint | undefined) => runs[Number(key) - 1];
  const completedKey = BigInt(runs.indexOf('completed') + 1);
  const completed = { state: ResultState.RESULT_STATE_COMPLETED, result: '{"n":7}' };
  const answers: Readonly<Record<(typeof runs)[number], Partial<GetResultResponse>>> = {
    completed,
    failed: { state: ResultState.RESULT_STATE_FAILED, failure: 'declined' },
    canceled: { state: ResultState.RESULT_STATE_CANCELED },
    incident: { state: ResultState.RESULT_STATE_INCIDENT, incident: ResultIncident.create({ incidentKey: 9n }) },
    running: { state: ResultState.RESULT_STATE_RUNNING },
    moved: { state: ResultState.RESULT_STATE_RUNNING, processInstanceKey: completedKey },
    away: completed,
  };
  let refusals = 0;
  const getResult: handleUnaryCall<GetResultRequest, GetResultResponse> = ({ request }, reply) => {
    const run = runOf(request.processInstanceKey);
    if (run === undefined) return reply(NOT_FOUND);
    if (run === 'away' && refusals++ < OUTAGE_CALLS) return reply({ code: status.UNAVAILABLE, details: 'no leader' });
    if (run === 'failed' && !request.acceptsFailed) return reply({ code: status.FAILED_PRECONDITION, details: 'it has failed' });
    const answer = GetResultResponse.create({ processInstanceKey: request.processInstanceKey, ...answers[run] });
    setTimeout(reply, run === 'running' ? Math.min(Number(request.waitMs), HOLD_MS_MAX) : 0, null, answer);
  };
  const retryRun: handleUnaryCall<wire.RetryRunRequest, wire.RetryRunResponse> = ({ request }, reply) => {
    if (runOf(request.ref?.key) !== 'failed') return reply(NOT_FOUND);
    reply(null, wire.RetryRunResponse.create({ run: { key: completedKey, state: wire.RunState.RUN_STATE_WAITING } }));
  };
  const cancelRun: handleUnaryCall<wire.CancelRunRequest, wire.CancelRunResponse> = ({ request: { ref } }, reply) => {
    const run = ref && runOf(ref.key) === 'running' ? { key: ref.key, state: wire.RunState.RUN_STATE_CANCELED } : undefined;
    reply(null, wire.CancelRunResponse.create({ run }));
  };
  const cancelRuns: handleUnaryCall<wire.CancelRunsRequest, wire.CancelRunsResponse> = ({ request }, reply) => {
    const page = Number(request.pageToken) + 1;
    reply(null, { count: 100 * page, skipped: page, nextPageToken: page < BULK_PAGES ? String(page) : '' });
  };
  return { getResult, retryRun, cancelRun, cancelRuns };
}
