/** A gateway for the calls of a run handle. The key of a run says what has become of it. */
import { type handleUnaryCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import { type GetResultRequest, GetResultResponse, JobsService, ResultIncident, ResultState } from '@millrace/proto/v1/jobs';
import * as runs from '@millrace/proto/v1/runs';

/** `moved` has become `completed` elsewhere, and so does `failed` by a retry. `away` is behind an outage. */
export const RUN_KEYS = { completed: 1, failed: 2, canceled: 3, incident: 4, running: 5, moved: 6, away: 7, unknown: 8 } as const;

/** More than the attempts of one call. */
const OUTAGE_CALLS = 8;
/** The longest time for which a call for an open run is held, ms. */
const HOLD_MS_MAX = 100;
const BULK_PAGES = 3;

const COMPLETED = { state: ResultState.RESULT_STATE_COMPLETED, result: '{"n":7}' };
const ANSWERS: Readonly<Record<string, Partial<GetResultResponse>>> = {
  [RUN_KEYS.completed]: COMPLETED,
  [RUN_KEYS.failed]: { state: ResultState.RESULT_STATE_FAILED, failure: 'declined' },
  [RUN_KEYS.canceled]: { state: ResultState.RESULT_STATE_CANCELED },
  [RUN_KEYS.incident]: { state: ResultState.RESULT_STATE_INCIDENT, incident: ResultIncident.create({ incidentKey: 9n }) },
  [RUN_KEYS.running]: { state: ResultState.RESULT_STATE_RUNNING },
  [RUN_KEYS.moved]: { state: ResultState.RESULT_STATE_RUNNING, processInstanceKey: BigInt(RUN_KEYS.completed) },
  [RUN_KEYS.away]: COMPLETED,
};

/** Listens on a free port of the loopback interface. */
export async function startRunsGateway(): Promise<{ readonly address: string; close(): void }> {
  let refusals = 0;
  const getResult: handleUnaryCall<GetResultRequest, GetResultResponse> = ({ request }, reply) => {
    const key = Number(request.processInstanceKey);
    if (key === RUN_KEYS.away && refusals++ < OUTAGE_CALLS) return reply({ code: status.UNAVAILABLE, details: 'no leader' });
    if (key === RUN_KEYS.failed && !request.acceptsFailed) return reply({ code: status.FAILED_PRECONDITION, details: 'it has failed' });
    if (ANSWERS[key] === undefined) return reply({ code: status.NOT_FOUND, details: 'no such instance' });
    const answer = GetResultResponse.create({ processInstanceKey: request.processInstanceKey, ...ANSWERS[key] });
    setTimeout(reply, key === RUN_KEYS.running ? Math.min(Number(request.waitMs), HOLD_MS_MAX) : 0, null, answer);
  };
  const retryRun: handleUnaryCall<runs.RetryRunRequest, runs.RetryRunResponse> = ({ request }, reply) => {
    if (Number(request.ref?.key) !== RUN_KEYS.failed) return reply({ code: status.NOT_FOUND, details: 'no such run' });
    reply(null, runs.RetryRunResponse.create({ run: { key: BigInt(RUN_KEYS.completed), state: runs.RunState.RUN_STATE_WAITING } }));
  };
  const cancelRun: handleUnaryCall<runs.CancelRunRequest, runs.CancelRunResponse> = ({ request: { ref } }, reply) => {
    const run = Number(ref?.key) === RUN_KEYS.running ? { key: RUN_KEYS.running, state: runs.RunState.RUN_STATE_CANCELED } : undefined;
    reply(null, runs.CancelRunResponse.create({ run }));
  };
  const cancelRuns: handleUnaryCall<runs.CancelRunsRequest, runs.CancelRunsResponse> = ({ request }, reply) => {
    const page = Number(request.pageToken) + 1;
    reply(null, { count: 100 * page, skipped: page, nextPageToken: page < BULK_PAGES ? String(page) : '' });
  };
  const server = new Server();
  server.addService(JobsService, { getResult });
  server.addService(runs.RunsService, { retryRun, cancelRun, cancelRuns });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) => (error ? reject(error) : resolve(bound)));
  });
  return { address: `127.0.0.1:${port}`, close: () => server.forceShutdown() };
}
