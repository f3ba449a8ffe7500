/**
 * Incidents: an element that cannot continue waits until somebody resolves its incident. Then its
 * last phase runs again.
 */

import type { ElementContext, Failure } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { callPathOf } from './call.ts';

/**
 * Creates an incident of an element instance. `elementId` is given for a job's uncaught BPMN error, for which Zeebe 8.6 shows a fixed text
 * in place of the element's id.
 */
export function raiseIncident(context: ElementContext, refused: Failure, jobKey = -1, elementId = context.element.id): void {
  const { p, instance } = context;
  p.emit('INCIDENT', 'CREATED', p.nextKey(), {
    errorType: refused.errorType,
    // Only a worker's error is redacted. The engine's own messages quote expressions such as `token = a`, which must stay readable.
    errorMessage: jobKey < 0 ? refused.problem : p.redacted(refused.problem),
    bpmnProcessId: instance.bpmnProcessId,
    processDefinitionKey: instance.processDefinitionKey,
    processInstanceKey: instance.processInstanceKey,
    elementId,
    elementInstanceKey: context.key,
    jobKey,
    variableScopeKey: refused.variableScopeKey ?? context.key,
    tenantId: instance.tenantId,
    conditions: refused.conditions ?? [],
    ...callPathOf(p, context.key),
  });
}

/** Resolves the incidents of an element instance that ends. */
export function resolveIncidents(p: Processing, elementInstanceKey: number): void {
  for (const key of p.state.incidents.ofElement(elementInstanceKey)) {
    const row = p.state.incidents.get(key);
    if (row !== undefined) p.emit('INCIDENT', 'RESOLVED', key, row.value);
  }
}
