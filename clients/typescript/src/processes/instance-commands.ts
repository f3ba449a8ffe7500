/** Commands for process instances. */

import type { Api } from '../api/gen/api.ts';
import type { Transport } from '../calls/transport.ts';
import type { MillraceError } from '../errors/errors.ts';
import type { CallOptions } from '../options.ts';
import type { KeyInput } from '../values/keys.ts';
import type { Written } from '../values/position-token.ts';
import type { Variables } from '../values/variables.ts';
import {
  type AwaitResultRequest,
  type CompletedInstance,
  type CreatedInstance,
  type CreateInstanceRequest,
  creationCommands,
} from './instance-creation.ts';
import { type ModifyInstanceRequest, modificationOf } from './instance-modification.ts';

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

/** The definition to which an instance moves. */
export interface MigrateInstanceRequest {
  readonly processInstanceKey: KeyInput<'processInstance'>;
  readonly targetProcessDefinitionKey: KeyInput<'processDefinition'>;
  /** One mapping for every active element. */
  readonly mappings: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
  /** Refuses an instance that would wait forever at a parallel join, for a branch that it has not begun. Default: true. */
  readonly checkJoins?: boolean | undefined;
  /** Refuses an instance with a completed activity that could no longer be compensated. Default: true. */
  readonly checkCompensation?: boolean | undefined;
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

/** Creates the commands on top of a transport. */
export function createInstanceCommands(transport: Transport, api: Api): InstanceCommands {
  return {
    ...creationCommands(transport),
    cancelInstance: api.cancelProcessInstance,
    setVariables: api.setVariables,
    resolveIncident: api.resolveIncident,
    modifyInstance: async (request, options) => api.modifyProcessInstance(modificationOf(request), options),
    migrateInstance: ({ targetProcessDefinitionKey, mappings, ...others }, options) => {
      const migrationPlan = { targetProcessDefinitionKey, mappingInstructions: mappings };
      return api.migrateProcessInstance({ ...others, migrationPlan }, options);
    },
    activateAdHocElements: api.activateAdHocElements,
  };
}
