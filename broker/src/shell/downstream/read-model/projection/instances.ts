/** Writes the events of process instances, their elements, variables and incidents into the tables of the history (read model). */

import { NO_CATCH_EVENT_FOUND } from '../../../../core/engine/state/appliers/job.ts';
import { errorPattern } from '../../../../core/protocol/error-pattern.ts';
import { RESULT_VARIABLE } from '../../../../core/protocol/job-definition.ts';
import type { RecordOf } from '../../../../core/protocol/record.ts';
import { ERROR_TYPES } from '../../../../core/protocol/values/incident.ts';
import { ELEMENT_TYPES } from '../../../../core/protocol/values/process-instance.ts';
import { JOB_STATES } from '../collections.ts';
import { change } from '../statements.ts';
import { textHash } from '../text-hash.ts';
import { instanceCreated } from './audit-entries.ts';
import { withFlow } from './lookups.ts';
import type { Projection } from './projection.ts';
import { jsonOrNull, keyOrNull, type Tables, textOrNull } from './tables.ts';

type Record = RecordOf<'PROCESS_INSTANCE'>;

/** Indexes in `INSTANCE_STATES`. */
const ACTIVE = 0;
const COMPLETED = 1;
const TERMINATED = 2;

const TYPE_NUMBERS = new Map<string, number>(ELEMENT_TYPES.map((type, index) => [type, index]));

export const processInstances: Projection<'PROCESS_INSTANCE'> = {
  ELEMENT_ACTIVATING: began,
  ELEMENT_COMPLETED: (tables, record) => ended(tables, record, COMPLETED),
  ELEMENT_TERMINATED: (tables, record) => ended(tables, record, TERMINATED),
  SEQUENCE_FLOW_TAKEN(tables, { value }) {
    const { processInstanceKey, elementId } = value;
    const created = tables.instances.created(processInstanceKey);
    if (created === undefined) tables.flowTaken(processInstanceKey, elementId);
    else created.flows = withFlow(created.flows, elementId);
  },
  ELEMENT_MIGRATED(tables, { key, value }) {
    const { processDefinitionKey: definition, bpmnProcessId: process, elementId: element, flowScopeKey } = value;
    if (flowScopeKey < 0) {
      tables.tagged(key);
      tables.variables.documents.open(key);
      return tables.instances.change(key, { definition, process });
    }
    if (value.bpmnElementType !== 'MULTI_INSTANCE_BODY') tables.migrated(key, { definition, element });
    tables.elements.change(key, { definition, element });
  },
};

/** Creates the row of an element instance or a process instance. It is also used for the active elements of a snapshot of the state. */
export function began(tables: Tables, { key, value, timestampMs }: Record): void {
  const { processDefinitionKey: definition, processInstanceKey: instance, elementId: element } = value;
  if (value.flowScopeKey < 0) return instanceBegan(tables, { key, value, timestampMs });
  const type = TYPE_NUMBERS.get(value.bpmnElementType) ?? 0;
  tables.elements.create(key, {
    key,
    instance,
    scope: value.flowScopeKey,
    definition,
    element,
    type,
    started: timestampMs,
    ended: null,
    state: ACTIVE,
    incidents: 0,
    incident: null,
  });
  if (value.bpmnElementType !== 'MULTI_INSTANCE_BODY') tables.counts.of({ definition, element }).activated++;
}

function instanceBegan(tables: Tables, { key, value, timestampMs }: Pick<Record, 'key' | 'value' | 'timestampMs'>): void {
  const parent = keyOrNull(value.parentProcessInstanceKey);
  const creation = tables.creationOf(key);
  tables.instances.create(key, {
    key,
    definition: value.processDefinitionKey,
    process: value.bpmnProcessId,
    parent,
    parent_element: keyOrNull(value.parentElementInstanceKey),
    root: null,
    started: timestampMs,
    ended: null,
    state: ACTIVE,
    incidents: 0,
    end_unknown: 0,
    tags: creation?.tags ?? null,
    business: creation?.business ?? null,
    flows: '',
    has_result: null,
  });
  if (creation?.tags) tables.tagged(key);
  if (parent !== null) tables.called(key, parent);
}

function ended(tables: Tables, { key, value, timestampMs }: Record, state: number): void {
  const { processDefinitionKey: definition, elementId: element, flowScopeKey } = value;
  if (flowScopeKey < 0) tables.instanceEnded(key);
  else if (value.bpmnElementType !== 'MULTI_INSTANCE_BODY') {
    if (state === TERMINATED) tables.canceled(key, { definition, element });
    else tables.completed(key, { definition, element }, timestampMs);
  }
  const rows = flowScopeKey < 0 ? tables.instances : tables.elements;
  const created = rows.created(key);
  if (created === undefined) return rows.change(key, { ended: timestampMs, state });
  created.ended = timestampMs;
  created.state = state;
}

export const processInstanceCreations: Projection<'PROCESS_INSTANCE_CREATION'> = {
  // In the log, this event precedes the activation of its instance. In a snapshot, it follows it.
  CREATED(tables, record) {
    instanceCreated(tables, record);
    const { processInstanceKey, tags, businessId } = record.value;
    if (tags.length > 0 || businessId !== '')
      tables.creation(processInstanceKey, { tags: jsonOrNull(tags), business: textOrNull(businessId) });
  },
};

export const variables: Projection<'VARIABLE'> = {
  CREATED(tables, { key, value }) {
    tables.variables.create(key, value.processInstanceKey, value.scopeKey, value.name, value.value);
    if (value.name === RESULT_VARIABLE) noteResult(tables, value.scopeKey, 1);
  },
  UPDATED(tables, { key, value }) {
    openInput(tables, value);
    tables.variables.change(key, value.name, value.value);
  },
  DELETED(tables, { key, value }) {
    openInput(tables, value);
    tables.variables.delete(key);
    if (value.name === RESULT_VARIABLE) noteResult(tables, value.scopeKey, null);
  },
};

function openInput({ variables }: Tables, { scopeKey, processInstanceKey }: RecordOf<'VARIABLE'>['value']): void {
  if (scopeKey === processInstanceKey) variables.documents.open(scopeKey);
}

export function noteResult({ instances, variables }: Tables, scopeKey: number, hasResult: 1 | null): void {
  if (!variables.hasChecksums) return;
  const created = instances.created(scopeKey);
  if (created === undefined) instances.change(scopeKey, { has_result: hasResult });
  else created.has_result = hasResult;
}

/** Gives an incident the element of its element instance. */
const NAME_ELEMENT = `UPDATE incident SET element = coalesce((SELECT e.element FROM element e WHERE e.key = incident.element_instance),
  element) WHERE key = ?1`;

const JOB_CREATED = JOB_STATES.indexOf('CREATED');
const JOB_ENDS: readonly unknown[] = [JOB_STATES.indexOf('COMPLETED'), JOB_STATES.indexOf('CANCELED')];
const OFFER_AGAIN = `UPDATE job SET state = ${JOB_CREATED}, ended = NULL WHERE key = ?1 AND state NOT IN (${JOB_ENDS.join(', ')})`;

/**
 * When the incident of an uncaught BPMN error is resolved, its job is offered again, unless it has ended. The update runs first, so that
 * later events of the job in this transaction override it.
 */
function offerAgain(tables: Tables, jobKey: number): void {
  const state = tables.jobs.written(jobKey)?.['state'];
  if (state === undefined) tables.addFirst(change(OFFER_AGAIN, [jobKey]));
  else if (!JOB_ENDS.includes(state)) tables.jobs.change(jobKey, { state: JOB_CREATED, ended: null });
}

export const incidents: Projection<'INCIDENT'> = {
  CREATED(tables, record) {
    const { key, value, timestampMs } = record;
    tables.incidents.create(key, {
      key,
      instance: value.processInstanceKey,
      element_instance: value.elementInstanceKey,
      definition: value.processDefinitionKey,
      element: value.elementId,
      job: keyOrNull(value.jobKey),
      type: ERROR_TYPES.indexOf(value.errorType),
      message: value.errorMessage,
      // Searches and batch operations select a group of errors by this hash, so all builds must compute the same one.
      hash: textHash(errorPattern(value.errorMessage)),
      state: 0,
      created: timestampMs,
      resolved: null,
      operation: null,
    });
    if (value.elementId === NO_CATCH_EVENT_FOUND) tables.add(change(NAME_ELEMENT, [key]));
    tables.elements.change(value.elementInstanceKey, { incident: key });
    countIncident(tables, record, 1);
  },
  RESOLVED(tables, record) {
    const { key, value, timestampMs, operationReference } = record;
    tables.incidents.change(key, { state: 1, resolved: timestampMs, operation: keyOrNull(operationReference) });
    if (value.errorType === 'UNHANDLED_ERROR_EVENT' && value.jobKey >= 0) offerAgain(tables, value.jobKey);
    // The job waits for a worker from here on.
    if (value.jobKey >= 0) tables.jobs.change(value.jobKey, { deadline: null, updated: timestampMs });
    tables.elements.change(value.elementInstanceKey, { incident: null });
    countIncident(tables, record, -1);
  },
  MIGRATED(tables, { key, value }) {
    tables.incidents.change(key, { definition: value.processDefinitionKey, element: value.elementId });
  },
};

/** Counts an open incident at everything around its element, up to the instance that nobody called. */
function countIncident(tables: Tables, { value }: RecordOf<'INCIDENT'>, by: number): void {
  for (const [instance, ...elements] of value.elementInstancePath) {
    if (instance !== undefined) tables.instances.increase(instance, 'incidents', by);
    for (const element of elements) tables.elements.increase(element, 'incidents', by);
  }
}
