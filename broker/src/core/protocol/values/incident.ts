/** Records of what went wrong: incidents, which a person resolves, and faults of the engine. */
import { definitionKey, enumValue, int, key, list, shape, since, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** What went wrong. */
export const ERROR_TYPES = [
  'UNKNOWN',
  'IO_MAPPING_ERROR',
  'JOB_NO_RETRIES',
  'EXECUTION_LISTENER_NO_RETRIES',
  'CONDITION_ERROR',
  'EXTRACT_VALUE_ERROR',
  'CALLED_ELEMENT_ERROR',
  'UNHANDLED_ERROR_EVENT',
  'MESSAGE_SIZE_EXCEEDED',
  'CALLED_DECISION_ERROR',
  'DECISION_EVALUATION_ERROR',
  'FORM_NOT_FOUND',
  'RESOURCE_NOT_FOUND',
  'TASK_LISTENER_NO_RETRIES',
  'AD_HOC_SUB_PROCESS_NO_RETRIES',
] as const;
/** The kind of an incident. */
export type ErrorType = (typeof ERROR_TYPES)[number];

/** The condition of a flow that leaves a gateway. A value is JSON, perhaps cut; it is empty if there is none of that name. */
const gatewayCondition = shape({
  flowId: text(),
  /** The name of the element that the flow leads to, or its id. */
  target: text(),
  expression: text(),
  result: enumValue(['FALSE', 'TRUE', 'FAILED', 'NOT_EVALUATED'], 'FALSE'),
  values: list(shape({ name: text(), value: text() })),
});
export type GatewayCondition = typeof gatewayCondition.initial;

/**
 * INCIDENT: an element that cannot go on without a person. The three paths describe the chain of calls from the root process instance down
 * to the element, with one entry for each process instance:
 *
 * - `elementInstancePath`: the keys of its nested element instances, the outermost first.
 * - `processDefinitionPath`: the key of its definition.
 * - `callingElementPath` (no entry for the last instance): the index of the call activity among those of its process, sorted by id, from 0.
 */
export const incident = valueType({
  number: 6,
  intents: { CREATED: 0, RESOLVE: 1, RESOLVED: 2, MIGRATED: 3 },
  fields: {
    errorType: enumValue(ERROR_TYPES, 'UNKNOWN'),
    errorMessage: text(),
    bpmnProcessId: text(),
    processDefinitionKey: definitionKey(),
    processInstanceKey: key(),
    elementId: text(),
    elementInstanceKey: key(),
    jobKey: key(),
    variableScopeKey: key(),
    tenantId: text('<default>'),
    elementInstancePath: list(list(key())),
    processDefinitionPath: list(definitionKey()),
    callingElementPath: list(int()),
    conditions: since(2, list(gatewayCondition)),
  },
});

/**
 * ERROR: a fault of the engine itself; the instance it names is banned and its later commands are
 * skipped.
 */
export const error = valueType({
  number: 20,
  intents: { CREATED: 0 },
  fields: { exceptionMessage: text(), stacktrace: text(), errorEventPosition: int(-1), processInstanceKey: key() },
});
