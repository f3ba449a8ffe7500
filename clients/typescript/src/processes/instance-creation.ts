/** Starts process instances: one or many, with a request id or without, and with or without their result. */
import type { CreateProcessInstanceRequest as WireCreate } from '@millrace/proto/gateway';
import type { CreateProcessInstancesResult } from '@millrace/proto/v1/commands';
import { CALLS } from '../api/gen/calls.ts';
import { sendCall, sendWithTrailer } from '../api/send-call.ts';
import type { Transport } from '../calls/transport.ts';
import { codeOf, invalidArgument, MillraceError, withHint } from '../errors/errors.ts';
import { decodeReason } from '../errors/status-details.ts';
import type { CallOptions } from '../options.ts';
import { type Duration, parseDuration } from '../values/duration.ts';
import { type KeyInput, keyFromWire, keyToWire, type ProcessDefinitionKey, type ProcessInstanceKey } from '../values/keys.ts';
import { type PositionToken, tokensFromWire, type Written } from '../values/position-token.ts';
import type { Schema } from '../values/standard-schema.ts';
import { decodeVariables, encodeVariablesLeniently, type Variables, validateVariables } from '../values/variables.ts';
import type { InstanceCommands } from './instance-commands.ts';
import { JoinedCreations } from './joined-creations.ts';

/**
 * Which process to start: the latest or a given version of a process id, or the definition with a
 * key.
 */
export interface CreateInstanceRequest {
  /** Id of the process in the model. */
  readonly processId?: string | undefined;
  /** Version of `processId`. Default: the latest. */
  readonly version?: number | undefined;
  /** Key of the definition; instead of `processId`. */
  readonly processDefinitionKey?: KeyInput<'processDefinition'> | undefined;
  /** Variables of the instance; an object. Default: `{}`. */
  readonly variables?: object | undefined;
  /** Default: the tenant of the client. */
  readonly tenantId?: string | undefined;
  /** Elements at which the instance starts. Default: the none start event. */
  readonly startInstructions?: readonly { readonly elementId: string }[] | undefined;
  /** Ids of elements after which the instance ends. Gateways from 8.8 on. */
  readonly terminateAfter?: readonly string[] | undefined;
  /** Tags of the instance. Gateways from 8.9 on. */
  readonly tags?: readonly string[] | undefined;
  /** Your own id of the case, at most 256 characters. Gateways from 8.9 on. */
  readonly businessId?: string | undefined;
  /** A number that the records of the command carry. */
  readonly operationReference?: bigint | undefined;
  /**
   * Makes the command safe to repeat: a second request with the same id starts no second instance.
   * Millrace only; other gateways answer UNIMPLEMENTED.
   */
  readonly requestId?: string | undefined;
}

/** A request that waits for the end of the instance. */
export interface AwaitResultRequest<V extends object = Variables> extends CreateInstanceRequest {
  readonly awaitResult: true;
  /**
   * Checks, converts and types the variables of the result. The call rejects with MALFORMED_ANSWER
   * when they do not fit. Default: none.
   */
  readonly resultSchema?: Schema<unknown, V> | undefined;
  /**
   * How long the gateway waits for the end. Default: the deadline of the call if it has one, else
   * 10 s.
   */
  readonly requestTimeout?: Duration | undefined;
  /** Names of the variables in the result. Default: all. */
  readonly fetchVariables?: readonly string[] | undefined;
}

/** A process instance that was started. */
export interface CreatedInstance extends Written {
  readonly processDefinitionKey: ProcessDefinitionKey;
  readonly processId: string;
  readonly version: number;
  readonly processInstanceKey: ProcessInstanceKey;
  readonly tenantId: string;
  /** true: an earlier request with the same id started it. */
  readonly repeated: boolean;
}

/** A process instance that has completed. */
export interface CompletedInstance<V extends object = Variables> extends CreatedInstance {
  /** Variables of the instance at its end. */
  readonly variables: V;
}

/** How long the gateway waits for a result by default, ms. */
const RESULT_WAIT_DEFAULT_MS = 10_000;
/** Means the latest version on the wire. */
const LATEST_VERSION = -1;

/** Creates the commands on top of a transport. */
export function creationCommands(transport: Transport): Pick<InstanceCommands, 'createInstance' | 'createInstances'> {
  const joined = new JoinedCreations(transport, {
    createdOf: createdFromWire,
    errorOf: (result) => itemError('CreateProcessInstance', result),
  });
  function createInstance<V extends object = Variables>(
    request: AwaitResultRequest<V>,
    options?: CallOptions,
  ): Promise<CompletedInstance<V>>;
  function createInstance(
    request: CreateInstanceRequest & { readonly awaitResult?: false },
    options?: CallOptions,
  ): Promise<CreatedInstance>;
  function createInstance(request: CreateInstanceRequest & { readonly awaitResult?: boolean }, options?: CallOptions): Promise<unknown> {
    return request.awaitResult === true
      ? createAndAwait(transport, { ...request, awaitResult: true }, options)
      : create(transport, joined, request, options);
  }

  return { createInstance, createInstances: (requests, options) => createMany(transport, requests, options) };
}

/** Not an async function, because its frame would keep the request and its variables alive until the response. */
function create(
  transport: Transport,
  joined: JoinedCreations<CreatedInstance>,
  request: CreateInstanceRequest,
  options?: CallOptions,
): Promise<CreatedInstance> {
  if (request.requestId !== undefined) return createOnce(transport, request, request.requestId, undefined, options);
  try {
    return joined.create(createToWire(request, transport.tenantId), options);
  } catch (error) {
    return Promise.reject(error instanceof Error ? error : MillraceError.from(error));
  }
}

async function createAndAwait(transport: Transport, request: AwaitResultRequest, options?: CallOptions): Promise<CompletedInstance> {
  const waitMs = parseDuration(request.requestTimeout ?? options?.deadline ?? transport.deadline ?? RESULT_WAIT_DEFAULT_MS);
  const call =
    request.requestId === undefined
      ? createWithResult(transport, request, waitMs, options)
      : createOnce(transport, request, request.requestId, waitMs, options);
  const completed = await call.catch((error: unknown) => {
    const hint = `The instance was awaited for ${waitMs} ms and may still run; requestTimeout sets how long`;
    throw MillraceError.is(error) && error.code === 'DEADLINE_EXCEEDED' ? withHint(error, hint) : error;
  });
  if (request.resultSchema === undefined) return completed;
  return { ...completed, variables: await validateVariables(request.resultSchema, completed.variables) };
}

async function createWithResult(
  transport: Transport,
  request: AwaitResultRequest,
  waitMs: number,
  options?: CallOptions,
): Promise<CompletedInstance> {
  const message = {
    request: createToWire(request, transport.tenantId),
    requestTimeout: BigInt(waitMs),
    fetchVariables: [...(request.fetchVariables ?? [])],
  };
  const answer = await sendWithTrailer(transport, CALLS.createProcessInstanceWithResult, message, options);
  return { ...createdFromWire(answer, answer.positions), variables: decodeVariables(answer.variables) };
}

/** Uses Millrace's own call, which knows request ids. Without `waitMs` it does not wait for the result. */
async function createOnce(
  transport: Transport,
  request: CreateInstanceRequest & Pick<Partial<AwaitResultRequest>, 'fetchVariables'>,
  requestId: string,
  waitMs: number | undefined,
  options?: CallOptions,
): Promise<CompletedInstance> {
  const message = {
    instance: createToWire(request, transport.tenantId),
    requestId,
    awaitResult: waitMs !== undefined,
    requestTimeoutMs: BigInt(waitMs ?? 0),
    fetchVariables: [...(request.fetchVariables ?? [])],
  };
  const answer = await sendCall(transport, CALLS.createProcessInstanceOnce, message, { options, waitMs: waitMs ?? 0 });
  return { ...createdFromWire(answer, tokensFromWire(answer.positions)), variables: decodeVariables(answer.variables) };
}

async function createMany(
  transport: Transport,
  requests: readonly CreateInstanceRequest[],
  options?: CallOptions,
): Promise<readonly (CreatedInstance | MillraceError)[]> {
  const items = requests.map((request) => ({
    instance: createToWire(request, transport.tenantId),
    requestId: request.requestId ?? '',
    awaitResult: false,
    requestTimeoutMs: 0n,
    fetchVariables: [],
  }));
  const answer = await sendCall(transport, CALLS.createProcessInstances, { items }, { options });
  const positions = tokensFromWire(answer.positions);
  return answer.results.map((result) => {
    if (result.instance !== undefined) return createdFromWire(result.instance, positions);
    return itemError('CreateProcessInstances', result);
  });
}

function createToWire(request: CreateInstanceRequest, tenantId: string): WireCreate {
  if (request.processId === undefined && request.processDefinitionKey === undefined) {
    throw invalidArgument('Expected processId or processDefinitionKey, but got neither');
  }
  return {
    processDefinitionKey: request.processDefinitionKey === undefined ? 0n : keyToWire(request.processDefinitionKey),
    bpmnProcessId: request.processId ?? '',
    version: request.version ?? LATEST_VERSION,
    variables: encodeVariablesLeniently(request.variables),
    startInstructions: (request.startInstructions ?? []).map(({ elementId }) => ({ elementId })),
    tenantId: request.tenantId ?? tenantId,
    operationReference: request.operationReference,
    runtimeInstructions: (request.terminateAfter ?? []).map((afterElementId) => ({ terminate: { afterElementId } })),
    tags: [...(request.tags ?? [])],
    businessId: request.businessId,
  };
}

interface WireCreated {
  readonly processDefinitionKey: bigint;
  readonly bpmnProcessId: string;
  readonly version: number;
  readonly processInstanceKey: bigint;
  readonly tenantId: string;
  readonly repeated?: boolean;
}

function createdFromWire(answer: WireCreated, positions: readonly PositionToken[]): CreatedInstance {
  return {
    processDefinitionKey: keyFromWire(answer.processDefinitionKey),
    processId: answer.bpmnProcessId,
    version: answer.version,
    processInstanceKey: keyFromWire(answer.processInstanceKey),
    tenantId: answer.tenantId,
    repeated: answer.repeated ?? false,
    positions,
  };
}

/** The error of one item of a batch. */
export function itemError(method: string, result: Omit<CreateProcessInstancesResult, 'instance'>): MillraceError {
  const { code: number, message: reason, statusDetails } = result;
  const code = codeOf(number);
  const details = { method, reason, ...decodeReason(statusDetails) };
  return new MillraceError(code, `${method} ${code}: ${reason}`, { retryable: code === 'RESOURCE_EXHAUSTED', details });
}
