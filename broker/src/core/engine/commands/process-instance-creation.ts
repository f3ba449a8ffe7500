/**
 * Processors of PROCESS_INSTANCE_CREATION: find the definition, check the request, and start the instance.
 *
 * A request with a business id or a request id belongs to the partition and, in a fleet, the cluster that this id is hashed to. After the
 * clusters have changed, a proxy first asks the id's former owners whether they still have it, with the claim IF_HELD.
 */

import type { ExecutableElement, ExecutableProcess } from '../../model/executable.ts';
import { verdict } from '../../protocol/claim.ts';
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { DEFINITION_NOT_FOUND } from '../../protocol/reasons.ts';
import { PROCESS_REQUESTS_MAX, type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { tagProblem } from '../../protocol/tags.ts';
import { processInstanceCreation } from '../../protocol/values/process-instance.ts';
import { BUSINESS_ID_MAX, noneStartOf, startProcess } from '../bpmn/lifecycle/new-instance.ts';
import { startAtElements } from '../bpmn/lifecycle/start.ts';
import { answerRepeat, refuseChangedRepeat } from '../processing/answers.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { setLocal } from '../processing/variables.ts';
import { refuseEra } from '../routing/claims.ts';
import { refuseCreate } from '../routing/membership.ts';
import { redirectRequest } from '../routing/routing.ts';
import { enqueue } from '../runs/enqueue.ts';
import { runsElsewhere } from '../runs/stray-instances.ts';
import { ALL_VARIABLES } from '../state/creations.ts';
import type { ProcessRow } from '../state/definitions.ts';
import type { RequestRow } from '../state/requests.ts';

type Command = RecordOf<'PROCESS_INSTANCE_CREATION'>;

const NO_NAMES: readonly string[] = [];

export const processInstanceCreationCommands: Processors<'PROCESS_INSTANCE_CREATION'> = {
  CREATE: (p, command) => create(p, command, false),
  CREATE_WITH_AWAITING_RESULT: (p, command) => create(p, command, true),
  ENQUEUE: enqueue,
};

function create(p: Processing, command: Command, awaited: boolean): Rejection | undefined {
  const { value } = command;
  const changed = refuseChangedRepeat(p, command);
  if (changed !== undefined) return changed;
  const earlier = awaited ? (p.state.requests.find(command) ?? p.state.creations.awaitedBy(value.awaitedBy)) : undefined;
  if (earlier !== undefined) return awaitAgain(p, command, earlier);
  if (value.awaitedBy > 0)
    return rejection('NOT_FOUND', `Expected to find the process instance that request ${value.awaitedBy} awaits, but none found`);
  if (answerRepeat(p, command)) return undefined;
  const redirected = redirectRequest(p, value.businessId || value.requestId);
  // After a change of the routing, the former partition of a business id may still have its instance.
  const elsewhere = redirected === undefined ? refuseInFleet(p, value) : (refuseRunning(p, value, processIdOf(p, value)) ?? redirected);
  if (elsewhere !== undefined) return elsewhere;
  const row = findDefinition(p, value);
  if (isProblem(row)) return row;
  const model = p.models.process(row.value.processDefinitionKey);
  const refused = refuse(p, value, model);
  if (refused !== undefined) return refused;
  return startInstance(p, command, row, model, awaited);
}

/** A former owner only says whether it has an instance with the id, and does so even while it takes no new instances. */
function refuseInFleet(p: Processing, value: Command['value']): Rejection | undefined {
  if (value.claim !== 'IF_HELD') return refuseEra(p, value) ?? refuseCreate(p);
  return refuseRunning(p, value, processIdOf(p, value)) ?? refuseEra(p, value) ?? verdict('notHeld');
}

function processIdOf(p: Processing, value: Command['value']): string {
  return value.bpmnProcessId || (p.state.definitions.get(value.processDefinitionKey)?.value.bpmnProcessId ?? '');
}

function refuseRunning(p: Processing, { tenantId, businessId }: Command['value'], bpmnProcessId: string): Rejection | undefined {
  if (businessId === '') return undefined;
  if (!p.state.creations.isRunning(tenantId, bpmnProcessId, businessId) && !runsElsewhere(p, { tenantId, bpmnProcessId, businessId }))
    return undefined;
  return rejection(
    'ALREADY_EXISTS',
    `Expected to create an instance of process '${bpmnProcessId}' with business id '${businessId}', but one with this business id is running`,
  );
}

/** An earlier try of this request has created the instance. The caller gets its result, now or at its end. */
function awaitAgain(p: Processing, command: Command, { value, result }: Pick<RequestRow, 'value' | 'result'>): Rejection | undefined {
  const key = 'processInstanceKey' in value ? Number(value.processInstanceKey) : -1;
  if (result !== undefined) {
    p.answer({
      ...command,
      recordType: 'EVENT',
      valueType: 'PROCESS_INSTANCE_RESULT',
      intent: 'COMPLETED',
      key,
      value: result,
    });
    return undefined;
  }
  if (p.state.elements.get(key) === undefined) {
    const instance = wireKey(p.config.partition, key);
    const problem = p.state.moves.departureOf(key) === undefined ? 'has ended without one' : 'has moved, and goes on elsewhere';
    return rejection(
      'INVALID_STATE',
      `Expected to wait for the result of process instance ${instance}, which this request id has created, but it ${problem}`,
    );
  }
  p.awaited.set(key, { requestId: command.requestId, fetchVariables: command.value.fetchVariables, sinceMs: p.nowMs });
  return undefined;
}

/**
 * What the state stores about a caller that awaits the result, so that a repeated request gets the result, too. A request without the
 * client's request id is repeated only by its gateway, at a new leader, and is then recognized by the gateway's number for it
 * (`awaitedBy`).
 */
function keptWish({ requestId, value }: Command): Pick<Command['value'], 'fetchVariables' | 'awaitedBy'> {
  const awaitedBy = requestId > PROCESS_REQUESTS_MAX ? requestId : 0;
  if (value.requestId === '' && awaitedBy === 0) return { fetchVariables: [], awaitedBy };
  return { fetchVariables: value.fetchVariables.length === 0 ? [ALL_VARIABLES] : value.fetchVariables, awaitedBy };
}

function findDefinition(p: Processing, value: Command['value']): ProcessRow | Rejection {
  const { bpmnProcessId, version, processDefinitionKey, tenantId } = value;
  const { definitions } = p.state;
  if (bpmnProcessId === '' && processDefinitionKey < 0) {
    return rejection('INVALID_ARGUMENT', 'Expected either a bpmn process id or a process definition key greater than -1, but none given');
  }
  if (bpmnProcessId === '') {
    const row = definitions.get(processDefinitionKey);
    if (row?.state === 'ACTIVE' && row.value.tenantId === tenantId) return row;
    const key = wireKey(p.config.deploymentPartition, processDefinitionKey);
    return rejection('NOT_FOUND', `Expected to find process definition with key '${key}', but none found`, DEFINITION_NOT_FOUND);
  }
  const row = version < 0 ? definitions.latest(tenantId, bpmnProcessId) : definitions.version(tenantId, bpmnProcessId, version);
  if (row !== undefined) return row;
  const what = version < 0 ? `process ID '${bpmnProcessId}'` : `process ID '${bpmnProcessId}' and version '${version}'`;
  return rejection('NOT_FOUND', `Expected to find process definition with ${what}, but none found`, DEFINITION_NOT_FOUND);
}

function refuse(p: Processing, value: Command['value'], model: ExecutableProcess): Rejection | undefined {
  if (value.businessId.length > BUSINESS_ID_MAX) {
    return rejection(
      'INVALID_ARGUMENT',
      `Expected a business id of at most ${BUSINESS_ID_MAX} characters, but it has ${value.businessId.length}`,
    );
  }
  const badTag = tagProblem(value.tags);
  if (badTag !== undefined) return rejection('INVALID_ARGUMENT', badTag);
  const running = refuseRunning(p, value, model.id);
  if (running !== undefined) return running;
  const unknown = value.runtimeInstructions.find(({ afterElementId }) => !model.elements.has(afterElementId));
  if (unknown !== undefined) {
    return rejection(
      'INVALID_ARGUMENT',
      `Expected to create instance of process with runtime instructions but no element found with id '${unknown.afterElementId}'.`,
    );
  }
  if (value.startInstructions.length > 0) return refuseInstructions(value, model);
  if (noneStartOf(model) !== undefined) return undefined;
  return rejection('INVALID_STATE', 'Expected to create instance of process with none start event, but there is no such event');
}

function refuseInstructions(value: Command['value'], model: ExecutableProcess): Rejection | undefined {
  for (const { elementId } of value.startInstructions) {
    const element = model.elements.get(elementId);
    if (element === undefined) {
      return rejection(
        'INVALID_ARGUMENT',
        `Expected to create instance of process with start instructions but no element found with id '${elementId}'.`,
      );
    }
    const problem = notStartable(element);
    if (problem !== undefined)
      return rejection('INVALID_ARGUMENT', `Expected to create instance of process with start instructions but ${problem}`);
  }
  return undefined;
}

function notStartable(element: ExecutableElement): string | undefined {
  for (let scope = element.scope; scope !== undefined; scope = scope.scope) {
    if (scope.loop !== undefined)
      return `the element with id '${element.id}' is inside a multi-instance subprocess. The creation of elements inside a multi-instance subprocess is not supported.`;
  }
  if (element.type === 'START_EVENT' || element.type === 'BOUNDARY_EVENT') {
    return `the element with id '${element.id}' targets unsupported element type '${element.type}'. Supported element types are activities, gateways, and other events.`;
  }
  if (element.incoming.some((flow) => flow.source.type === 'EVENT_BASED_GATEWAY')) {
    return `the element with id '${element.id}' belongs to an event-based gateway. The creation of elements belonging to an event-based gateway is not supported.`;
  }
  return undefined;
}

function startInstance(
  p: Processing,
  command: Command,
  row: ProcessRow,
  model: ExecutableProcess,
  awaited: boolean,
): Rejection | undefined {
  const key = p.nextKey();
  const { bpmnProcessId, version, processDefinitionKey, tenantId } = row.value;
  const instance = { processInstanceKey: key, processDefinitionKey, bpmnProcessId, version, tenantId };
  setLocal(p, instance, key, command.value.variables);
  const created = (): void => {
    const value = processInstanceCreation.codec.copy(command.value);
    value.processInstanceKey = key;
    value.processDefinitionKey = processDefinitionKey;
    value.bpmnProcessId = bpmnProcessId;
    value.version = version;
    value.tenantId = tenantId;
    value.fetchVariables = NO_NAMES;
    if (awaited) Object.assign(value, keptWish(command));
    const event = p.emitWhole('PROCESS_INSTANCE_CREATION', 'CREATED', p.nextKey(), value);
    if (awaited) p.awaited.set(key, { requestId: command.requestId, fetchVariables: command.value.fetchVariables, sinceMs: p.nowMs });
    else p.answer(event);
  };
  if (command.value.startInstructions.length === 0) {
    created();
    startProcess(p, instance);
    return undefined;
  }
  const elementIds = command.value.startInstructions.map((instruction) => instruction.elementId);
  const refused = startAtElements(p, instance, model, elementIds, created);
  return refused === undefined ? undefined : rejection('INVALID_ARGUMENT', refused.problem);
}
