/**
 * Processor of PROCESS_INSTANCE_MIGRATION MIGRATE: moves a running instance to another definition,
 * completely or not at all.
 */

import type { ExecutableElement } from '../../model/executable.ts';
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { recheckJoins } from '../bpmn/lifecycle/joins.ts';
import { deleteProcessWhenUnused } from '../bpmn/lifecycle/process-definition.ts';
import { leaveLock } from '../bpmn/messages/messages.ts';
import { migrateElement } from '../bpmn/migration/element.ts';
import { refuseEndlessJoin } from '../bpmn/migration/joins.ts';
import { type MigrationPlan, planMigration, refuseMigration } from '../bpmn/migration/plan.ts';
import { contextOf, type ElementContext } from '../processing/element-context.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { waitsOrIsAwaited } from '../runs/sequences.ts';
import { releaseBusinessId, reserveMigratedId } from '../runs/stray-instances.ts';

/**
 * Most element instances of a migration. All are migrated in one step, so an instance with more is
 * rejected.
 */
const ELEMENTS_MAX = 10_000;

export const processInstanceMigrationCommands: Processors<'PROCESS_INSTANCE_MIGRATION'> = { MIGRATE: migrate };

function migrate(p: Processing, command: RecordOf<'PROCESS_INSTANCE_MIGRATION'>): Rejection | undefined {
  const { processInstanceKey, targetProcessDefinitionKey, mappingInstructions, checkJoins, checkCompensation } = command.value;
  const root = contextOf(p, processInstanceKey);
  if (root === undefined || root.instance.elementType !== 'PROCESS' || root.instance.state === 'TERMINATING') {
    const name = wireKey(p.config.partition, processInstanceKey);
    return rejection('NOT_FOUND', `Expected to migrate process instance but no process instance found with key '${name}'`);
  }
  const definition = p.state.definitions.get(targetProcessDefinitionKey);
  if (definition?.state !== 'ACTIVE' || definition.value.tenantId !== root.instance.tenantId) {
    const name = wireKey(p.config.deploymentPartition, targetProcessDefinitionKey);
    return rejection(
      'NOT_FOUND',
      `Expected to migrate process instance to process definition but no process definition found with key '${name}'`,
    );
  }
  if (waitsOrIsAwaited(p, processInstanceKey))
    return rejection('INVALID_STATE', 'Expected to migrate a run, but it waits for another run of its sequence or id, or one waits for it');
  const source = root.instance;
  // Zeebe's clients never set `checkJoins`, and expect a refusal for an unmapped flow with a waiting token. So it also enables inference.
  const plan = planMigration(root, definition, mappingInstructions, { infersFlows: checkJoins });
  if (isProblem(plan)) return plan;
  const refused = migrateAll(plan, checkJoins) ?? migrateCompensations(plan, checkCompensation);
  if (refused !== undefined) return refused;
  const creation = p.state.creations.get(processInstanceKey);
  p.answer(p.emit('PROCESS_INSTANCE_MIGRATION', 'MIGRATED', processInstanceKey, command.value));
  if (source.bpmnProcessId !== definition.value.bpmnProcessId) {
    leaveLock(p, source);
    releaseBusinessId(p, processInstanceKey, creation);
    reserveMigratedId(p, processInstanceKey);
  }
  recheckAllJoins(p, processInstanceKey);
  deleteProcessWhenUnused(p, source.processDefinitionKey);
  return undefined;
}

/** Continues the inclusive gateways that wait for no path of the target definition. */
function recheckAllJoins(p: Processing, rootKey: number): void {
  const scopes = [rootKey];
  for (let key = scopes.pop(); key !== undefined; key = scopes.pop()) {
    const row = p.state.elements.get(key);
    if (row !== undefined) recheckJoins(p, row);
    scopes.push(...p.state.elements.children(key));
  }
}

/** Migrates scopes before the elements in them. */
function migrateAll(plan: MigrationPlan, checkJoins: boolean): Rejection | undefined {
  const { p } = plan.root;
  const left: number[] = [plan.root.key];
  for (let at = 0; at < left.length; at++) {
    if (at >= ELEMENTS_MAX)
      return refuseMigration(
        plan.root,
        'INVALID_STATE',
        `it has more than ${ELEMENTS_MAX} active elements, which is more than one step moves`,
      );
    const key = left[at] as number;
    const children = [...p.state.elements.children(key)];
    const context: ElementContext | undefined = contextOf(p, key);
    const refused = context === undefined ? undefined : migrateElement(plan, context);
    if (refused !== undefined) return refused;
    for (const child of children) left.push(child);
  }
  return checkJoins ? refuseEndlessJoin(plan, left) : undefined;
}

/**
 * Maps the compensation subscriptions of completed activities. Unless `isChecked`, those without a mapping are deleted,
 * as in Zeebe 8.7.
 */
function migrateCompensations(plan: MigrationPlan, isChecked: boolean): Rejection | undefined {
  const { root, definition } = plan;
  const { p } = root;
  for (const key of p.state.compensations.ofInstance(root.key)) {
    const row = p.state.compensations.table.get(key);
    if (row === undefined) continue;
    if (row.state !== 'OPEN')
      return refuseMigration(root, 'INVALID_STATE', 'a compensation is under way. Please retry the migration later.');
    const { value } = row;
    const activity = targetOfActivity(plan, value.compensableActivityId);
    const handler = activity?.compensationHandler?.id ?? '';
    if (activity === undefined || (handler === '') !== (value.compensationHandlerId === '')) {
      if (isChecked)
        return refuseMigration(
          root,
          'INVALID_STATE',
          `the completed activity '${value.compensableActivityId}' could no longer be compensated. Map it to an activity that is compensated in the same way, or set checkCompensation to false (--drop-compensation).`,
        );
      p.emit('COMPENSATION_SUBSCRIPTION', 'DELETED', key, value);
      continue;
    }
    const { processDefinitionKey } = definition.value;
    p.emit('COMPENSATION_SUBSCRIPTION', 'MIGRATED', key, {
      ...value,
      compensableActivityId: activity.id,
      compensationHandlerId: handler,
      processDefinitionKey,
    });
  }
  return undefined;
}

/** The target of a completed activity: either itself is mapped, or its compensation event. */
function targetOfActivity({ source, target, targets }: MigrationPlan, id: string): ExecutableElement | undefined {
  const event = source.elements.get(id)?.boundaryEvents.find(({ trigger }) => trigger?.kind === 'compensation');
  const targetEvent = event && targets.get(event.id);
  return (
    targets.get(id) ?? (targetEvent && [...target.elements.values()].find(({ boundaryEvents }) => boundaryEvents.includes(targetEvent)))
  );
}
