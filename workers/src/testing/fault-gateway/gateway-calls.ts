/**
 * The calls of Zeebe's gateway that a worker uses, as the scripted gateway serves them. That is a fake for tests: a script says which
 * faults each RPC has, and every call is logged.
 */
import {
  type Metadata,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import {
  ActivatedJob,
  type ActivateJobsRequest,
  ActivateJobsResponse,
  type CompleteJobRequest,
  CompleteJobResponse,
  type FailJobRequest,
  FailJobResponse,
  GatewayService,
  type SetVariablesRequest,
  SetVariablesResponse,
  type StreamActivatedJobsRequest,
  type ThrowErrorRequest,
  ThrowErrorResponse,
  TopologyResponse,
  type UpdateJobTimeoutRequest,
  UpdateJobTimeoutResponse,
} from '@millrace/proto/gateway';
import type { RawJob } from '../../connection/gateway.ts';
import { behaviorNow, type GatewayState, refusal } from './gateway-state.ts';
import type { Rpc, ScriptStatus } from './script.ts';
import { elementKeyOf, jobKeyOf } from './scripted-jobs.ts';
import { openStream } from './stream-faults.ts';

/** Wait of a poll that does not say how long, in milliseconds. */
const POLL_DEFAULT_MS = 10_000;

const TOPOLOGY = TopologyResponse.fromPartial({
  brokers: [{ nodeId: 0, host: '127.0.0.1', port: 1, partitions: [{ partitionId: 1, role: 0, health: 0 }], version: '8.6.0' }],
  clusterSize: 1,
  partitionsCount: 1,
  replicationFactor: 1,
  gatewayVersion: '8.6.0',
});

/** The log fields for the header by which a poll or a push stream asks for lease tokens. */
export function attemptRulesOf(metadata: Metadata): { readonly lostLeasesMax?: number } {
  const [max] = metadata.get('millrace-lost-leases-max');
  return max === undefined ? {} : { lostLeasesMax: Number(max) };
}

/** The log field for the lease token of a command. */
export const loggedToken = (leaseToken: string | undefined): { readonly leaseToken?: string } => (leaseToken ? { leaseToken } : {});

/** The log fields for a job failure. */
export function loggedFailure({ retries, errorMessage, retryBackOff }: FailJobRequest): object {
  return { retries, errorMessage, backoffMs: Number(retryBackOff) };
}

/** Whether the call's jobs get lease tokens. Without the job stream, the gateway imitates Zeebe and ignores the header. */
const isFenced = ({ script }: GatewayState, metadata: Metadata): boolean =>
  script.jobStream === true && attemptRulesOf(metadata).lostLeasesMax !== undefined;

/** A job as it goes over the wire, when it has just been leased for `leaseMs` milliseconds. */
export function jobToWire(job: RawJob, worker: string, leaseMs: bigint): ActivatedJob {
  const key = BigInt(job.key);
  return ActivatedJob.fromPartial({
    key,
    type: job.type,
    processInstanceKey: 1n,
    bpmnProcessId: 'scripted',
    processDefinitionVersion: 1,
    processDefinitionKey: 2n,
    elementId: 'task',
    elementInstanceKey: elementKeyOf(key),
    customHeaders: job.headersJson,
    worker,
    retries: job.retries,
    deadline: BigInt(Date.now()) + leaseMs,
    variables: job.variablesJson,
    tenantId: '<default>',
    jobLeaseToken: job.leaseToken,
  });
}

/** The handlers of the service. */
export function gatewayCalls(state: GatewayState): UntypedServiceImplementation {
  const { store, jobs, log } = state;

  /** An RPC that ends a job or says something about it. */
  const jobCall =
    <Q extends { jobKey?: bigint; jobLeaseToken?: string | undefined }, A>(
      rpc: Rpc,
      describe: (request: Q) => Record<string, unknown>,
      act: (request: Q) => boolean,
      answer: A,
    ) =>
    (call: ServerUnaryCall<Q, A>, reply: sendUnaryData<A>) => {
      const { jobKey = 0n, jobLeaseToken } = call.request;
      const { end } = log.begin(rpc, { ...describe(call.request), ...loggedToken(jobLeaseToken) });
      call.on('cancelled', () => end('cancelled by client'));
      const behaviour = behaviorNow(state, rpc);
      if (behaviour.kind === 'silent') return;
      const isDone = behaviour.kind !== 'refuse' && store.accepts(String(jobKey), jobLeaseToken) && act(call.request);
      const name: ScriptStatus | undefined = behaviour.kind === 'refuse' ? behaviour.status : isDone ? undefined : 'NOT_FOUND';
      end(name ?? 'OK');
      if (name) reply(refusal(name));
      else reply(null, answer);
    };
  return {
    ...unimplemented(),
    topology: jobCall(
      'Topology',
      () => ({}),
      () => true,
      TOPOLOGY,
    ),
    completeJob: jobCall(
      'CompleteJob',
      ({ jobKey, variables }: CompleteJobRequest) => ({ jobKey: String(jobKey), variables }),
      ({ jobKey }) => store.end(String(jobKey)),
      CompleteJobResponse.fromPartial({}),
    ),
    failJob: jobCall(
      'FailJob',
      (request: FailJobRequest) => ({ jobKey: String(request.jobKey), ...loggedFailure(request) }),
      ({ jobKey, retries, retryBackOff }) => jobs.putBack(jobKey, retries, Number(retryBackOff)),
      FailJobResponse.fromPartial({}),
    ),
    throwError: jobCall(
      'ThrowError',
      ({ jobKey, errorCode }: ThrowErrorRequest) => ({ jobKey: String(jobKey), errorCode }),
      ({ jobKey }) => store.end(String(jobKey)),
      ThrowErrorResponse.fromPartial({}),
    ),
    updateJobTimeout: jobCall(
      'UpdateJobTimeout',
      ({ jobKey, timeout }: UpdateJobTimeoutRequest) => ({ jobKey: String(jobKey), timeoutMs: Number(timeout) }),
      ({ jobKey, timeout }) => store.extend(String(jobKey), Number(timeout)),
      UpdateJobTimeoutResponse.fromPartial({}),
    ),
    setVariables: ({ request }: ServerUnaryCall<SetVariablesRequest, SetVariablesResponse>, reply: sendUnaryData<SetVariablesResponse>) => {
      const isSaved = request.local && store.saveCheckpoint(String(jobKeyOf(request.elementInstanceKey)), request.variables);
      reply(isSaved ? null : refusal('NOT_FOUND'), SetVariablesResponse.fromPartial({}));
    },
    activateJobs: (call: ServerWritableStream<ActivateJobsRequest, ActivateJobsResponse>) => activateJobs(state, call),
    streamActivatedJobs: (call: ServerWritableStream<StreamActivatedJobsRequest, ActivatedJob>) => streamJobs(state, call),
  };
}

function unimplemented(): UntypedServiceImplementation {
  const refuse = (_call: unknown, reply: unknown): void => {
    if (typeof reply === 'function') reply(refusal('UNIMPLEMENTED'));
  };
  return Object.fromEntries(Object.keys(GatewayService).map((name) => [name, refuse]));
}

/** A long poll. */
function activateJobs(state: GatewayState, call: ServerWritableStream<ActivateJobsRequest, ActivateJobsResponse>): void {
  const { type, worker, maxJobsToActivate: max, timeout, requestTimeout } = call.request;
  const waitMs = Number(requestTimeout) === 0 ? POLL_DEFAULT_MS : Number(requestTimeout);
  const stream = openStream(state, 'ActivateJobs', call, { type, max, waitMs, ...attemptRulesOf(call.metadata) });
  if (!stream) return;
  const { seen, behavior, untilEnd, close } = stream;
  /** Answers if there are jobs, or if the wait is over. */
  const answer = (isOver: boolean): void => {
    if (seen.end) return;
    const jobs = state.store.lease({ type, leaseMs: Number(timeout) }, max, isFenced(state, call.metadata));
    if (jobs.length === 0 && !isOver) return;
    seen.jobs = jobs.length;
    if (jobs.length > 0) call.write(ActivateJobsResponse.fromPartial({ jobs: jobs.map((job) => jobToWire(job, worker, timeout)) }));
    close('OK');
  };
  const lateMs = behavior.kind === 'late' ? behavior.byMs : 0;
  untilEnd.adopt(setTimeout(answer, Math.max(0, waitMs) + lateMs, true), clearTimeout);
  if (lateMs > 0) return;
  untilEnd.defer(state.store.onAvailable(() => answer(false)));
  answer(waitMs < 0);
}

/** Zeebe's job stream: it carries what becomes available, not what waits already. */
function streamJobs(state: GatewayState, call: ServerWritableStream<StreamActivatedJobsRequest, ActivatedJob>): void {
  const { type, worker, timeout } = call.request;
  const stream = openStream(state, 'StreamActivatedJobs', call, { type, ...attemptRulesOf(call.metadata) });
  if (!stream) return;
  const { seen, untilEnd } = stream;
  let hasRoom = true;
  const push = () => {
    while (hasRoom && !seen.end) {
      const [job] = state.store.lease({ type, leaseMs: Number(timeout) }, 1, isFenced(state, call.metadata));
      if (!job) return;
      seen.jobs += 1;
      hasRoom = call.write(jobToWire(job, worker, timeout));
    }
  };
  call.on('drain', () => {
    hasRoom = true;
    push();
  });
  untilEnd.defer(state.store.onAvailable(push));
  // Headers at once, so that a client can tell an open stream from a slow one.
  call.sendMetadata(call.metadata.clone());
}
