/**
 * Moves an element instance to the target definition, together with its job, incidents, user task,
 * variables and subscriptions.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { Rejection } from '../../../protocol/record.ts';
import { contextOf, type ElementContext } from '../../processing/element-context.ts';
import { INNER_SUFFIX, setElementsVariable } from '../lifecycle/ad-hoc.ts';
import { callPathOf } from '../lifecycle/call.ts';
import { migrateCatches } from './catches.ts';
import { deleteWaitingFlows, planWaitingFlows, takeWaitingFlows } from './joins.ts';
import { type MigrationPlan, refuseMigration, targetOf } from './plan.ts';

/** Migrates one element instance. If any element instance is rejected, the whole migration is undone. */
export function migrateElement(plan: MigrationPlan, context: ElementContext): Rejection | undefined {
  const target = targetOf(plan, context);
  if (isProblem(target)) return target;
  const refused = refuseUnfinished(plan, context);
  if (refused !== undefined) return refused;
  const waiting = planWaitingFlows(plan, context);
  if (isProblem(waiting)) return waiting;
  const { p, key } = context;
  const sourceId = context.element.id;
  deleteWaitingFlows(context, waiting);
  const { bpmnProcessId, version, processDefinitionKey } = plan.definition.value;
  const isInner = context.instance.elementType === 'AD_HOC_SUB_PROCESS_INNER_INSTANCE';
  const elementId = isInner ? `${target.id}${INNER_SUFFIX}` : target.id;
  const value = { ...context.value, elementId, bpmnProcessId, version, processDefinitionKey };
  p.emit('PROCESS_INSTANCE', 'ELEMENT_MIGRATED', key, value);
  migrateJob(plan, context, target);
  migrateIncidents(plan, context, target);
  migrateUserTask(plan, context, target);
  migrateVariables(plan, context);
  const migrated = contextOf(p, key);
  if (migrated === undefined) return undefined;
  takeWaitingFlows(migrated, waiting);
  if (migrated.instance.elementType === 'AD_HOC_SUB_PROCESS') setElementsVariable(migrated);
  return migrateCatches(plan, migrated, sourceId);
}

/** Rejects elements in the middle of a change: a trigger is stored, or the element is ending. */
function refuseUnfinished(plan: MigrationPlan, { p, key, instance }: ElementContext): Rejection | undefined {
  // An event sub-process that has interrupted the scope goes on. A terminate end event ends it.
  const isEnding = plan.source.elements.get(instance.interruptedBy)?.type === 'END_EVENT';
  if (instance.state !== 'TERMINATING' && p.state.triggers.first(key) === undefined && !isEnding) return undefined;
  return refuseMigration(
    plan.root,
    'INVALID_STATE',
    `element '${instance.elementId}' is in the middle of something, such as a concurrent command: it is ending, or an event has been triggered. Please retry the migration later.`,
  );
}

function migrateJob({ definition }: MigrationPlan, { p, instance }: ElementContext, target: ExecutableElement): void {
  const job = p.state.jobs.get(instance.jobKey);
  if (job === undefined) return;
  const { bpmnProcessId, version, processDefinitionKey } = definition.value;
  p.emit('JOB', 'MIGRATED', instance.jobKey, {
    ...job.value,
    elementId: target.id,
    bpmnProcessId,
    processDefinitionVersion: version,
    processDefinitionKey,
  });
}

function migrateIncidents({ definition }: MigrationPlan, { p, key }: ElementContext, target: ExecutableElement): void {
  const { bpmnProcessId, processDefinitionKey } = definition.value;
  for (const incidentKey of [...p.state.incidents.ofElement(key)]) {
    const value = p.state.incidents.get(incidentKey)?.value;
    if (value === undefined) continue;
    p.emit('INCIDENT', 'MIGRATED', incidentKey, {
      ...value,
      elementId: target.id,
      bpmnProcessId,
      processDefinitionKey,
      ...callPathOf(p, key),
    });
  }
}

function migrateUserTask({ definition }: MigrationPlan, { p, instance }: ElementContext, target: ExecutableElement): void {
  const task = p.state.userTasks.get(instance.userTaskKey);
  if (task === undefined) return;
  const { bpmnProcessId, version, processDefinitionKey } = definition.value;
  p.emit('USER_TASK', 'MIGRATED', instance.userTaskKey, {
    ...task.value,
    elementId: target.id,
    bpmnProcessId,
    processDefinitionVersion: version,
    processDefinitionKey,
  });
}

/**
 * Writes a MIGRATED event for each variable. Their values do not change, and the record holds null
 * instead of them, as in Zeebe 8.6.
 */
function migrateVariables({ definition }: MigrationPlan, { p, key, instance }: ElementContext): void {
  const { bpmnProcessId, processDefinitionKey, tenantId } = definition.value;
  for (const row of p.state.variables.of(key).values()) {
    p.emit('VARIABLE', 'MIGRATED', row.key, {
      name: row.name,
      value: 'null',
      scopeKey: key,
      processInstanceKey: instance.processInstanceKey,
      processDefinitionKey,
      bpmnProcessId,
      tenantId,
    });
  }
}
