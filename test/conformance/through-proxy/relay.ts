/**
 * A gateway for the conformance scenarios that passes the calls of a worker on to a real one. It records them, and causes the
 * faults of the script. What the script lets pass is answered by the real gateway alone.
 */
import {
  type ClientReadableStream,
  credentials,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceError,
  type sendUnaryData,
  status,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import * as wire from '@millrace/proto/gateway';
import { AttemptsClient, type SaveCheckpointRequest } from '@millrace/proto/v1/attempts';
import { JobStreamClient } from '@millrace/proto/v1/job_stream';
import { attemptRulesOf, gatewayCalls, loggedFailure, loggedToken } from '../../../workers/src/testing/fault-gateway/gateway-calls.ts';
import { behaviorNow } from '../../../workers/src/testing/fault-gateway/gateway-state.ts';
import { jobStreamCalls } from '../../../workers/src/testing/fault-gateway/job-stream-calls.ts';
import { type RecordedGateway, serveScript } from '../../../workers/src/testing/fault-gateway/recorded-gateway.ts';
import type { Rpc, Script } from '../../../workers/src/testing/fault-gateway/script.ts';
import { openJobs } from '../../../workers/src/testing/fault-gateway/scripted-jobs.ts';
import { createWireLog } from '../../../workers/src/testing/fault-gateway/wire-log.ts';
import { type Effect, RealJobs } from './real-jobs.ts';
import { passEnd, type RelayState, statusName } from './relayed-stream.ts';
import { relayWork } from './relayed-work.ts';

export interface Relay extends RecordedGateway {
  readonly jobs: RealJobs;
}

type Handler = (call: never, reply: never) => void;

/** The gateway at `address` needs the process of `RealJobs`. */
export async function startRelay(address: string, script: Script): Promise<Relay> {
  // A connection of its own, as each worker has.
  const gateway = new wire.GatewayClient(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  const streams = new JobStreamClient(address, credentials.createInsecure(), { channelOverride: gateway.getChannel() });
  const state: RelayState = { script, store: openJobs().store, jobs: new RealJobs(gateway), log: createWireLog() };
  const relayed: Partial<Record<Rpc, Handler>> = {
    ...outcomeCalls(state, gateway),
    ActivateJobs: (call) => poll(state, gateway, call),
    StreamActivatedJobs: (call) => push(state, gateway, call),
    Work: (call) => relayWork(state, streams, call),
  };
  const scripted = { ...gatewayCalls(state), ...jobStreamCalls(state) } as Record<string, Handler>;
  const calls = { ...scripted, ...checkpointCalls(address, gateway) };
  for (const [rpc, relay] of Object.entries(relayed) as [Rpc, Handler][]) {
    const name = rpc.charAt(0).toLowerCase() + rpc.slice(1);
    const isFault = (): boolean => ['refuse', 'silent', 'empty'].includes(behaviorNow(state, rpc).kind);
    calls[name] = (call, reply) => (isFault() ? scripted[name] : relay)?.(call, reply);
  }
  const served = await serveScript(state, calls as UntypedServiceImplementation);
  await state.jobs.created();
  return {
    ...served,
    jobs: state.jobs,
    async close() {
      state.jobs.stopRefilling();
      await served.close();
      await state.jobs.created();
      gateway.close();
    },
  };
}

/** No script speaks of checkpoints, so they always pass. */
function checkpointCalls(address: string, gateway: wire.GatewayClient): Record<string, Handler> {
  const attempts = new AttemptsClient(address, credentials.createInsecure(), { channelOverride: gateway.getChannel() });
  return {
    setVariables: ({ request }: ServerUnaryCall<wire.SetVariablesRequest, object>, reply: sendUnaryData<object>) =>
      gateway.setVariables(request, reply),
    saveCheckpoint: ({ request }: ServerUnaryCall<SaveCheckpointRequest, object>, reply: sendUnaryData<object>) =>
      attempts.saveCheckpoint(request, reply),
  };
}

function outcomeCalls({ jobs, log }: RelayState, gateway: wire.GatewayClient): Partial<Record<Rpc, Handler>> {
  const relay =
    <Request extends { jobKey: bigint; jobLeaseToken?: string | undefined }>(
      rpc: Rpc,
      send: (request: Request, answer: (error: ServiceError | null, response: object) => void) => void,
      read: (request: Request) => readonly [effect: Effect, logged: object],
    ): Handler =>
    ({ request }: ServerUnaryCall<Request, object>, reply: sendUnaryData<object>) => {
      const [effect, logged] = read(request);
      const { end } = log.begin(rpc, { jobKey: jobs.loggedKey(request.jobKey), ...logged, ...loggedToken(request.jobLeaseToken) });
      const settled = jobs.settle(request.jobKey, effect);
      send(request, (error, response) => {
        settled(error === null);
        end(statusName(error?.code ?? status.OK));
        reply(error, response);
      });
    };
  return {
    CompleteJob: relay<wire.CompleteJobRequest>(
      'CompleteJob',
      (request, answer) => gateway.completeJob(request, answer),
      ({ variables }) => ['ends', { variables }],
    ),
    FailJob: relay<wire.FailJobRequest>(
      'FailJob',
      (request, answer) => gateway.failJob(request, answer),
      (request) => ['returns', loggedFailure(request)],
    ),
    ThrowError: relay<wire.ThrowErrorRequest>(
      'ThrowError',
      (request, answer) => gateway.throwError(request, answer),
      ({ errorCode }) => ['ends', { errorCode }],
    ),
    UpdateJobTimeout: relay<wire.UpdateJobTimeoutRequest>(
      'UpdateJobTimeout',
      (request, answer) => gateway.updateJobTimeout(request, answer),
      ({ timeout }) => [{ leaseMs: Number(timeout) }, { timeoutMs: Number(timeout) }],
    ),
  };
}

function poll(
  state: RelayState,
  gateway: wire.GatewayClient,
  call: ServerWritableStream<wire.ActivateJobsRequest, wire.ActivateJobsResponse>,
): void {
  const { type, maxJobsToActivate: max, requestTimeout } = call.request;
  const logged = state.log.begin('ActivateJobs', { type, max, waitMs: Number(requestTimeout), ...attemptRulesOf(call.metadata) });
  const behaviour = behaviorNow(state, 'ActivateJobs');
  const send = (waitMs: bigint): void => {
    if (logged.call.end !== undefined) return;
    const real = gateway.activateJobs({ ...call.request, type: state.jobs.realType(type), requestTimeout: waitMs }, call.metadata);
    real.on('data', ({ jobs }: wire.ActivateJobsResponse) => {
      logged.call.jobs += jobs.length;
      call.write({ jobs: jobs.map((job) => state.jobs.handOut(job)) });
    });
    passEnd(real, call, logged.end, behaviour);
  };
  call.on('cancelled', () => logged.end('cancelled by client'));
  if (behaviour.kind === 'late') setTimeout(() => send(-1n), Math.max(0, Number(requestTimeout)) + behaviour.byMs).unref();
  else send(requestTimeout);
}

function push(
  state: RelayState,
  gateway: wire.GatewayClient,
  call: ServerWritableStream<wire.StreamActivatedJobsRequest, wire.ActivatedJob>,
): void {
  const { type } = call.request;
  const logged = state.log.begin('StreamActivatedJobs', { type, ...attemptRulesOf(call.metadata) });
  const request = { ...call.request, type: state.jobs.realType(type) };
  const real: ClientReadableStream<wire.ActivatedJob> = gateway.streamActivatedJobs(request, call.metadata);
  real.on('data', (job: wire.ActivatedJob) => {
    logged.call.jobs += 1;
    call.write(state.jobs.handOut(job));
  });
  passEnd(real, call, logged.end, behaviorNow(state, 'StreamActivatedJobs'));
}
