/** Commands for process instances. */
import {
  GatewayService,
  type CreateProcessInstanceRequest as WireCreate,
  type ModifyProcessInstanceRequest as WireModify,
} from '@millrace/proto/gateway';
import { CommandsService } from '@millrace/proto/v1/commands';
import { type Duration, parseDuration } from './duration.ts';
import { codeOf, invalidArgument, MillraceError, withHint } from './errors.ts';
import { JoinedCreations } from './joined-creations.ts';
import { type KeyInput, keyFromWire, keyToWire, type ProcessDefinitionKey, type ProcessInstanceKey } from './keys.ts';
import { checkNames, type NamesOf } from './known-names.ts';
import type { CallOptions } from './options.ts';
import { type PositionToken, tokensFromWire, type Written, writtenFromWire } from './position-token.ts';
import type { Schema } from './standard-schema.ts';
import type { Transport } from './transport.ts';
import { decodeVariables, encodeVariables, type Variables, validateVariables } from './variables.ts';
import { write } from './write.ts';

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

/** Variables for a scope. */
export interface SetVariablesRequest {
  /** Key of the scope: an element instance or the process instance. */
  readonly elementInstanceKey: KeyInput<'elementInstance' | 'processInstance'>;
  readonly variables: object;
  /**
   * true: set the variables in exactly this scope. Default: set each one in the nearest outer scope
   * that has it, else in the process instance.
   */
  readonly local?: boolean | undefined;
  readonly operationReference?: bigint | undefined;
}

/** Variables that a modification sets. */
export interface ModifyVariables {
  readonly variables: object;
  /** Id of the scope in the model. Default: the process instance. */
  readonly scopeId?: string | undefined;
}

/** Changes to a running instance. Elements are activated before others are terminated. */
export interface ModifyInstanceRequest {
  readonly processInstanceKey: KeyInput<'processInstance'>;
  /** Elements to start. */
  readonly activate?:
    | readonly {
        readonly elementId: string;
        readonly ancestorElementInstanceKey?: KeyInput<'elementInstance'>;
        readonly variables?: readonly ModifyVariables[];
      }[]
    | undefined;
  /** Elements to end: one by its key, or (gateways from 8.9 on) all with an id. */
  readonly terminate?:
    | readonly ({ readonly elementInstanceKey: KeyInput<'elementInstance'> } | { readonly elementId: string })[]
    | undefined;
  /** Elements to end and to replace by others. Gateways from 8.9 on. */
  readonly move?:
    | readonly {
        readonly source: { readonly elementInstanceKey: KeyInput<'elementInstance'> } | { readonly elementId: string };
        readonly targetElementId: string;
        readonly ancestorElementInstanceKey?: KeyInput<'elementInstance'>;
        readonly ancestorFrom?: 'sourceHierarchy' | 'sourceParent';
        readonly variables?: readonly ModifyVariables[];
      }[]
    | undefined;
  readonly operationReference?: bigint | undefined;
}

/** The definition to which an instance moves. */
export interface MigrateInstanceRequest {
  readonly processInstanceKey: KeyInput<'processInstance'>;
  readonly targetProcessDefinitionKey: KeyInput<'processDefinition'>;
  /** One mapping for every active element. */
  readonly mappings: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
  readonly operationReference?: bigint | undefined;
}

/** Commands for process instances. */
export interface InstanceCommands {
  /**
   * Starts an instance, and with `awaitResult` waits until it has completed. Errors: NOT_FOUND for
   * an unknown process, FAILED_PRECONDITION when it has no none start event, INVALID_ARGUMENT, and
   * DEADLINE_EXCEEDED when a result does not come in time; the instance goes on then. Without
   * `requestId` the command is repeated only when it certainly was not written.
   *
   * @example
   * const { processInstanceKey } = await client.createInstance({ processId: 'order', variables: { total: 12 } });
   * const { variables } = await client.createInstance({ processId: 'order', awaitResult: true, requestTimeout: '1m' });
   */
  createInstance<V extends object = Variables>(request: AwaitResultRequest<V>, options?: CallOptions): Promise<CompletedInstance<V>>;
  createInstance(request: CreateInstanceRequest & { readonly awaitResult?: false }, options?: CallOptions): Promise<CreatedInstance>;
  /**
   * Starts up to 1,000 instances with one call. The results have the order of the requests; each is
   * an instance or an error. Millrace only; other gateways answer UNIMPLEMENTED.
   *
   * @example
   * const results = await client.createInstances(orders.map((variables) => ({ processId: 'order', variables })));
   * const errors = results.filter(MillraceError.is);
   */
  createInstances(requests: readonly CreateInstanceRequest[], options?: CallOptions): Promise<readonly (CreatedInstance | MillraceError)[]>;
  /**
   * Cancels an instance. NOT_FOUND when it does not run; FAILED_PRECONDITION when a call activity
   * started it.
   *
   * @example
   * await client.cancelInstance({ processInstanceKey });
   */
  cancelInstance(
    request: { readonly processInstanceKey: KeyInput<'processInstance'>; readonly operationReference?: bigint },
    options?: CallOptions,
  ): Promise<Written>;
  /**
   * Sets variables of a scope. Resolves with the key of the command. NOT_FOUND when the scope does
   * not exist or is ending.
   *
   * @example
   * await client.setVariables({ elementInstanceKey: processInstanceKey, variables: { total: 13 } });
   */
  setVariables(request: SetVariablesRequest, options?: CallOptions): Promise<Written & { readonly key: string }>;
  /**
   * Resolves an incident: the broker repeats the step that failed. NOT_FOUND when the incident does
   * not exist.
   *
   * @example
   * await client.resolveIncident({ incidentKey });
   */
  resolveIncident(
    request: { readonly incidentKey: KeyInput<'incident'>; readonly operationReference?: bigint },
    options?: CallOptions,
  ): Promise<Written>;
  /**
   * Activates, terminates and moves elements of a running instance in one step.
   *
   * @example
   * await client.modifyInstance({
   *   processInstanceKey,
   *   activate: [{ elementId: 'ship' }],
   *   terminate: [{ elementInstanceKey }],
   * });
   */
  modifyInstance(request: ModifyInstanceRequest, options?: CallOptions): Promise<Written>;
  /**
   * Moves a running instance to another process definition: completely or not at all.
   *
   * @example
   * await client.migrateInstance({
   *   processInstanceKey,
   *   targetProcessDefinitionKey,
   *   mappings: [{ sourceElementId: 'ship', targetElementId: 'ship-by-air' }],
   * });
   */
  migrateInstance(request: MigrateInstanceRequest, options?: CallOptions): Promise<Written>;
  /**
   * Activates elements in a running ad-hoc sub-process. Millrace only; other gateways answer
   * UNIMPLEMENTED.
   *
   * @example
   * await client.activateAdHocElements({ adHocSubProcessInstanceKey, elements: [{ elementId: 'refund' }] });
   */
  activateAdHocElements(
    request: {
      readonly adHocSubProcessInstanceKey: KeyInput<'elementInstance'>;
      readonly elements: readonly { readonly elementId: string; readonly variables?: object }[];
      readonly cancelRemainingInstances?: boolean;
    },
    options?: CallOptions,
  ): Promise<Written>;
}

/** How long the gateway waits for a result by default, ms. */
const RESULT_WAIT_DEFAULT_MS = 10_000;
/** Means the latest version on the wire. */
const LATEST_VERSION = -1;

/** Creates the commands on top of a transport. */
export function createInstanceCommands(transport: Transport): InstanceCommands {
  const joined = new JoinedCreations(transport, {
    createdOf: createdFromWire,
    errorOf: ({ code, message }) => itemError('CreateProcessInstance', code, message),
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

  return {
    createInstance,
    createInstances: (requests, options) => createMany(transport, requests, options),
    async cancelInstance({ processInstanceKey, operationReference }, options) {
      const message = { processInstanceKey: keyToWire(processInstanceKey), operationReference };
      return write(transport, GatewayService.cancelProcessInstance, message, { idempotent: true }, options);
    },
    async setVariables({ elementInstanceKey, variables, local, operationReference }, options) {
      const scope = { elementInstanceKey: keyToWire(elementInstanceKey), local: local ?? false };
      const message = { ...scope, variables: encodeVariables(variables), operationReference };
      const { key, positions } = await write(transport, GatewayService.setVariables, message, { idempotent: true }, options);
      return { key: key.toString(), positions };
    },
    async resolveIncident({ incidentKey, operationReference }, options) {
      const message = { incidentKey: keyToWire(incidentKey), operationReference };
      return write(transport, GatewayService.resolveIncident, message, { idempotent: true }, options);
    },
    async modifyInstance(request, options) {
      return write(transport, GatewayService.modifyProcessInstance, modifyToWire(request), { idempotent: false }, options);
    },
    async migrateInstance({ processInstanceKey, targetProcessDefinitionKey, mappings, operationReference }, options) {
      const mappingInstructions = mappings.map(({ sourceElementId, targetElementId }) => ({ sourceElementId, targetElementId }));
      const migrationPlan = { targetProcessDefinitionKey: keyToWire(targetProcessDefinitionKey), mappingInstructions };
      const message = { processInstanceKey: keyToWire(processInstanceKey), migrationPlan, operationReference };
      return write(transport, GatewayService.migrateProcessInstance, message, { idempotent: true }, options);
    },
    async activateAdHocElements({ adHocSubProcessInstanceKey, elements, cancelRemainingInstances }, options) {
      const message = {
        adHocSubProcessInstanceKey: keyToWire(adHocSubProcessInstanceKey),
        elements: elements.map(({ elementId, variables }) => ({ elementId, variables: encodeVariables(variables) })),
        cancelRemainingInstances: cancelRemainingInstances ?? false,
      };
      return writtenFromWire(await transport.unary(CommandsService.activateAdHocElements, message, { idempotent: false }, options));
    },
  };
}

/** No async function, whose frame would keep the request and its variables until the answer. */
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
  const traits = { idempotent: false, waitMs };
  const answer = await write(transport, GatewayService.createProcessInstanceWithResult, message, traits, options);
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
  const rule = { idempotent: true, waitMs: waitMs ?? 0 };
  const answer = await transport.unary(CommandsService.createProcessInstance, message, rule, options);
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
  const idempotent = requests.every((request) => request.requestId !== undefined);
  const answer = await transport.unary(CommandsService.createProcessInstances, { items }, { idempotent }, options);
  const positions = tokensFromWire(answer.positions);
  return answer.results.map((result) => {
    if (result.instance !== undefined) return createdFromWire(result.instance, positions);
    return itemError('CreateProcessInstances', result.code, result.message);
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
    variables: encodeVariables(request.variables),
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

function itemError(method: string, number: number, reason: string): MillraceError {
  const code = codeOf(number);
  const details = { method, reason };
  return new MillraceError(code, `${method} ${code}: ${reason}`, { retryable: code === 'RESOURCE_EXHAUSTED', details });
}

type Activation = NonNullable<ModifyInstanceRequest['activate']>[number];
type Move = NonNullable<ModifyInstanceRequest['move']>[number];
const ACTIVATION_FIELDS: NamesOf<Activation> = { elementId: true, ancestorElementInstanceKey: true, variables: true };
const MOVE_FIELDS: NamesOf<Move> = {
  source: true,
  targetElementId: true,
  ancestorElementInstanceKey: true,
  ancestorFrom: true,
  variables: true,
};
const VARIABLES_FIELDS: NamesOf<ModifyVariables> = { variables: true, scopeId: true };

function modifyToWire(request: ModifyInstanceRequest): WireModify {
  for (const instruction of request.activate ?? []) checkNames('fields of activate', instruction, ACTIVATION_FIELDS);
  for (const instruction of request.move ?? []) checkNames('fields of move', instruction, MOVE_FIELDS);
  return {
    processInstanceKey: keyToWire(request.processInstanceKey),
    activateInstructions: (request.activate ?? []).map((instruction) => ({
      elementId: instruction.elementId,
      ancestorElementInstanceKey: scopeToWire(instruction.ancestorElementInstanceKey),
      variableInstructions: variablesToWire(instruction.variables),
    })),
    terminateInstructions: (request.terminate ?? []).map(elementToWire),
    operationReference: request.operationReference,
    moveInstructions: (request.move ?? []).map((instruction) => {
      const source = elementToWire(instruction.source);
      return {
        sourceElementInstanceKey: source.elementInstanceKey,
        sourceElementId: source.elementId,
        targetElementId: instruction.targetElementId,
        variableInstructions: variablesToWire(instruction.variables),
        ancestorElementInstanceKey: scopeToWire(instruction.ancestorElementInstanceKey),
        inferAncestorScopeFromSourceHierarchy: instruction.ancestorFrom === 'sourceHierarchy',
        useSourceParentKeyAsAncestorScopeKey: instruction.ancestorFrom === 'sourceParent',
      };
    }),
  };
}

function scopeToWire(scope: KeyInput | undefined): bigint {
  return scope === undefined ? 0n : keyToWire(scope);
}

function elementToWire(element: { readonly elementInstanceKey: KeyInput<'elementInstance'> } | { readonly elementId: string }) {
  return 'elementId' in element
    ? { elementInstanceKey: 0n, elementId: element.elementId }
    : { elementInstanceKey: keyToWire(element.elementInstanceKey), elementId: '' };
}

function variablesToWire(instructions: readonly ModifyVariables[] | undefined) {
  return (instructions ?? []).map((instruction) => {
    checkNames('fields of variables', instruction, VARIABLES_FIELDS);
    return { variables: encodeVariables(instruction.variables), scopeId: instruction.scopeId ?? '' };
  });
}
