/**
 * Declares the records of process instances: their life, creation, result, migration and modification. They follow Zeebe's records; "ours"
 * marks what Millrace adds. A *run* is the instance of an enqueued job, and a *retry* is a new run that continues an ended one.
 */

import { definitionKey, documentText, enumValue, flag, hintSince, int, key, list, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';
import { claimFields } from './claim-fields.ts';
import { jobOptions } from './job-options.ts';
import { keptEntry } from './journal.ts';
import { outputItem } from './run-output.ts';

/** BPMN element types as records name them. */
export const ELEMENT_TYPES = [
  'UNSPECIFIED',
  'PROCESS',
  'SUB_PROCESS',
  'EVENT_SUB_PROCESS',
  'START_EVENT',
  'INTERMEDIATE_CATCH_EVENT',
  'INTERMEDIATE_THROW_EVENT',
  'BOUNDARY_EVENT',
  'END_EVENT',
  'SERVICE_TASK',
  'RECEIVE_TASK',
  'USER_TASK',
  'MANUAL_TASK',
  'TASK',
  'EXCLUSIVE_GATEWAY',
  'PARALLEL_GATEWAY',
  'EVENT_BASED_GATEWAY',
  'INCLUSIVE_GATEWAY',
  'SEQUENCE_FLOW',
  'MULTI_INSTANCE_BODY',
  'CALL_ACTIVITY',
  'BUSINESS_RULE_TASK',
  'SCRIPT_TASK',
  'SEND_TASK',
  'AD_HOC_SUB_PROCESS',
  'AD_HOC_SUB_PROCESS_INNER_INSTANCE',
] as const;
/** A BPMN element type. */
export type ElementType = (typeof ELEMENT_TYPES)[number];

/** Gateways that may wait for several sequence flows. */
export const JOINING_GATEWAYS: ReadonlySet<ElementType> = new Set(['PARALLEL_GATEWAY', 'INCLUSIVE_GATEWAY']);

/** What an event waits for or raises. */
export const EVENT_TYPES = [
  'UNSPECIFIED',
  'NONE',
  'MESSAGE',
  'TIMER',
  'ERROR',
  'SIGNAL',
  'ESCALATION',
  'LINK',
  'TERMINATE',
  'COMPENSATION',
  'CONDITIONAL',
] as const;
/** A BPMN event type; UNSPECIFIED for elements that are no events. */
export type EventType = (typeof EVENT_TYPES)[number];

/**
 * PROCESS_INSTANCE: the life of every element instance, the process itself included, and the sequence flows taken. Four members are ours:
 * `targetElementId`, where a taken flow leads; `loopSize`, the children an activated loop will have; `loopOutput`, what a completed child
 * of a wide loop adds to the collection, as JSON; and `callRootKey`, at the activation of a called process: the instance against whose size
 * limits it counts.
 */
export const processInstance = valueType({
  number: 5,
  intents: {
    CANCEL: 0,
    SEQUENCE_FLOW_TAKEN: 1,
    ELEMENT_ACTIVATING: 2,
    ELEMENT_ACTIVATED: 3,
    ELEMENT_COMPLETING: 4,
    ELEMENT_COMPLETED: 5,
    ELEMENT_TERMINATING: 6,
    ELEMENT_TERMINATED: 7,
    ACTIVATE_ELEMENT: 8,
    COMPLETE_ELEMENT: 9,
    TERMINATE_ELEMENT: 10,
    ELEMENT_MIGRATED: 11,
    COMPLETE_EXECUTION_LISTENER: 12,
    ANCESTOR_MIGRATED: 13,
    SEQUENCE_FLOW_DELETED: 14,
  },
  fields: {
    bpmnElementType: enumValue(ELEMENT_TYPES, 'UNSPECIFIED'),
    elementId: text(),
    bpmnProcessId: text(),
    version: int(-1),
    processDefinitionKey: definitionKey(),
    processInstanceKey: key(),
    flowScopeKey: key(),
    bpmnEventType: enumValue(EVENT_TYPES, 'UNSPECIFIED'),
    parentProcessInstanceKey: key(),
    parentElementInstanceKey: key(),
    tenantId: text('<default>'),
    targetElementId: text(),
    loopSize: int(-1),
    loopOutput: text(),
    callRootKey: since(1, key()),
  },
});

/**
 * PROCESS_INSTANCE_CREATION: the request for an instance and its fulfilment. Three members are ours: `requestId`, with which a create can
 * be repeated safely; `isCalled`, for a process that a call activity starts with a business id of its own; and `awaitedBy`, the number of
 * the request that awaits the result. A command with `awaitedBy` awaits that result again, and creates nothing. ENQUEUE starts a job with
 * the options in `enqueued`; its id is the business id. If a run has that id, the answer is JOINED, which is written only when it replaces
 * the input of that run. A JOINED with a `processInstanceKey` has another use: the reservation of an id may also be what remembers the
 * request id, so when the id is freed early, this event stores the request id separately.
 */
export const processInstanceCreation = valueType({
  number: 19,
  intents: { CREATE: 0, CREATED: 1, CREATE_WITH_AWAITING_RESULT: 2, ENQUEUE: 100, JOINED: 101 },
  intentLevels: { ENQUEUE: 3, JOINED: 3 },
  fields: {
    bpmnProcessId: text(),
    processDefinitionKey: definitionKey(),
    processInstanceKey: key(),
    version: int(-1),
    variables: documentText(),
    startInstructions: list(shape({ elementId: text() })),
    runtimeInstructions: list(shape({ afterElementId: text() })),
    fetchVariables: list(text()),
    tenantId: text('<default>'),
    tags: list(text()),
    businessId: text(),
    requestId: text(),
    isCalled: flag(),
    awaitedBy: int(),
    ...claimFields,
    enqueued: since(3, jobOptions),
    /** Of the ENQUEUE of a retry: the recorded durable steps, the local variables and the idempotency key that its job begins with. */
    journal: since(4, list(keptEntry)),
    checkpoint: since(4, text()),
    jobId: since(4, text()),
    /** Of an answer JOINED: the run has ended, or has an incident. */
    isStopped: since(4, flag()),
    /** Of an ENQUEUE whose request id is remembered for a day (LASTING_REQUEST): the hash under which its first answer is stored. */
    lastingDigest: since(5, text()),
    /** Of the ENQUEUE of a retry: the output that its run begins with. Finished steps do not emit again. */
    output: since(5, list(outputItem)),
    /** With `requestId` or `lastingDigest`: a hash of the input, which detects a request id that is reused with another input. */
    inputDigest: hintSince(6, text()),
  },
});

/**
 * PROCESS_INSTANCE_RESULT: the variables of a completed instance, for a caller that waits for them.
 */
export const processInstanceResult = valueType({
  number: 21,
  intents: { COMPLETED: 0 },
  fields: {
    bpmnProcessId: text(),
    processDefinitionKey: definitionKey(),
    processInstanceKey: key(),
    version: int(-1),
    variables: documentText(),
    tenantId: text('<default>'),
    tags: list(text()),
    businessId: text(),
  },
});

const variableInstruction = shape({ variables: documentText(), elementId: text() });

/**
 * PROCESS_INSTANCE_MODIFICATION: elements of a running instance activated, terminated or moved by
 * hand.
 */
export const processInstanceModification = valueType({
  number: 28,
  intents: { MODIFY: 0, MODIFIED: 1 },
  fields: {
    processInstanceKey: key(),
    terminateInstructions: list(shape({ elementInstanceKey: key(), elementId: text() })),
    activateInstructions: list(
      shape({
        elementId: text(),
        ancestorScopeKey: key(),
        variableInstructions: list(variableInstruction),
        ancestorScopeKeys: list(key()),
      }),
    ),
    moveInstructions: list(
      shape({
        sourceElementId: text(),
        sourceElementInstanceKey: key(),
        targetElementId: text(),
        variableInstructions: list(variableInstruction),
        ancestorScopeKey: key(),
        inferAncestorScopeFromSourceHierarchy: flag(),
        useSourceParentKeyAsAncestorScopeKey: flag(),
      }),
    ),
  },
});

/** PROCESS_INSTANCE_MIGRATION: a running instance moved to another process definition. */
export const processInstanceMigration = valueType({
  number: 38,
  intents: { MIGRATE: 0, MIGRATED: 1 },
  fields: {
    processInstanceKey: key(),
    targetProcessDefinitionKey: definitionKey(),
    mappingInstructions: list(shape({ sourceElementId: text(), targetElementId: text() })),
    /**
     * Reject an instance that would wait forever at a parallel join. With this check, a flow that waits at a join needs no mapping,
     * because it is inferred. Zeebe has neither this field nor the next.
     */
    checkJoins: since(6, flag()),
    /** Reject an instance that would lose a compensation. */
    checkCompensation: since(6, flag()),
  },
});

/**
 * PROCESS_INSTANCE_BATCH: a long piece of work on many children, done in bounded steps. `index` is
 * how far the piece has come; `keys` are ours: the children still to be handled when they are not
 * derivable.
 */
export const processInstanceBatch = valueType({
  number: 34,
  intents: { TERMINATE: 0, ACTIVATE: 1 },
  fields: { processInstanceKey: key(), batchElementInstanceKey: key(), index: int(), keys: list(key()) },
});

/**
 * AD_HOC_SUB_PROCESS_INSTRUCTION: inner elements of an ad-hoc sub-process activated by a client or
 * a job.
 */
export const adHocSubProcessInstruction = valueType({
  number: 53,
  intents: { ACTIVATE: 0, ACTIVATED: 1, COMPLETE: 2, COMPLETED: 3 },
  fields: {
    adHocSubProcessInstanceKey: key(),
    activateElements: list(shape({ elementId: text(), variables: documentText() })),
    cancelRemainingInstances: flag(),
    tenantId: text('<default>'),
  },
});
