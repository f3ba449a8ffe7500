/** Decides before each command whether a suspension lets it pass, holds it, or refuses it. */
import { wireKey } from '../../../protocol/key.ts';
import { type AnyRecord, type RecordOf, type Rejection, rejection } from '../../../protocol/record.ts';
import { contextOf } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { commandOf, endedBy, HELD_EVENTS_MAX, hold, holderOf, isQueueFull, suspensionOf } from './deferral.ts';

/** Undefined: the command is processed as always. */
type Verdict = 'held' | Rejection | undefined;

/**
 * Call it only while `state.suspensions.isUsed`. Terminations always pass, so a suspended instance can be cancelled.
 * Outcomes of jobs, messages and signals are held by their processors, once these have found them valid.
 */
export function gate(p: Processing, command: AnyRecord): Verdict {
  const { state } = p;
  switch (command.valueType) {
    case 'PROCESS_INSTANCE':
      if (command.intent === 'CANCEL' || command.intent === 'TERMINATE_ELEMENT') return undefined;
      // A new instance has neither, so it begins, and stops at its start event.
      return holdStep(p, command, state.elements.get(command.key) ?? state.elements.get(command.value.flowScopeKey));
    case 'PROCESS_INSTANCE_BATCH':
      return command.intent === 'ACTIVATE' ? holdStep(p, command, state.elements.get(command.value.batchElementInstanceKey)) : undefined;
    case 'CONDITIONAL_SUBSCRIPTION':
      return holdStep(p, command, state.elements.get(state.conditionalSubscriptions.get(command.key)?.value.elementInstanceKey ?? -1));
    case 'TIMER':
      return command.intent === 'TRIGGER' ? holdTimer(p, command) : undefined;
    case 'USER_TASK':
      if (command.intent === 'COMPLETE_TASK_LISTENER') return holdStep(p, command, state.elements.get(command.value.elementInstanceKey));
      return refuse(p, state.userTasks.get(command.key)?.value.processInstanceKey, 'change a user task');
    case 'AD_HOC_SUB_PROCESS_INSTRUCTION':
      return refuse(p, state.elements.get(command.value.adHocSubProcessInstanceKey)?.processInstanceKey, 'change an ad-hoc sub-process');
    case 'VARIABLE_DOCUMENT':
      return refuseWhenFull(p, state.elements.get(command.value.scopeKey)?.processInstanceKey ?? -1);
    case 'PROCESS_INSTANCE_MIGRATION':
      return migrateHeld(p, command);
    default:
      return undefined;
  }
}

function holdStep(p: Processing, command: AnyRecord, element: ElementInstanceRow | undefined): Verdict {
  if (element === undefined || element.state === 'TERMINATING') return undefined;
  const heldBy = suspensionOf(p.state, element.processInstanceKey);
  if (heldBy === undefined) return undefined;
  hold(p, element, heldBy, { kind: command.valueType === 'CONDITIONAL_SUBSCRIPTION' ? 'CONDITION' : 'STEP', ...commandOf(command) });
  return 'held';
}

function holdTimer(p: Processing, command: RecordOf<'TIMER'>): Verdict {
  const timer = p.state.timers.get(command.key);
  // Only a release queues such a command.
  if (timer === undefined || command !== p.command) return undefined;
  // Its entry settles, and the job is set aside when a worker asks for it.
  if (timer.value.entryKey >= 0) return undefined;
  if (timer.isHeld === true) return rejection('INVALID_STATE', `Expected to trigger timer ${command.key}, but it is held already`);
  const heldBy = holderOf(p.state, timer.value.processInstanceKey);
  const context = heldBy === undefined ? undefined : contextOf(p, timer.value.elementInstanceKey);
  if (heldBy === undefined || context === undefined) return undefined;
  const endsKey = endedBy(context, p.models.element(timer.value.processDefinitionKey, timer.value.targetElementId));
  hold(p, context.instance, heldBy, { kind: 'TIMER', endsKey, ...commandOf(command) });
  return 'held';
}

/** A person is there to be told, so nothing needs to be kept. */
function refuse(p: Processing, processInstanceKey = -1, action: string): Rejection | undefined {
  const heldBy = holderOf(p.state, processInstanceKey);
  if (heldBy === undefined) return undefined;
  const problem = heldBy === '' ? 'is being resumed: try again in a moment' : 'is suspended: resume it first';
  return rejection(
    'INVALID_STATE',
    `Expected to ${action}, but process instance ${wireKey(p.config.partition, processInstanceKey)} ${problem}`,
  );
}

/** Each change of variables may add tests of conditions to the queue. */
export function refuseWhenFull(p: Processing, processInstanceKey: number): Rejection | undefined {
  if (!isQueueFull(p.state, processInstanceKey) || p.state.conditionalSubscriptions.countOfInstance(processInstanceKey) === 0)
    return undefined;
  return refuse(p, processInstanceKey, `hold at most ${HELD_EVENTS_MAX} events for conditions`);
}

/** Gives held events the ids of the target definition. If the migration is rejected, this is undone with it. */
function migrateHeld(p: Processing, { value: migration }: RecordOf<'PROCESS_INSTANCE_MIGRATION'>): Verdict {
  const { processInstanceKey, targetProcessDefinitionKey, mappingInstructions } = migration;
  const { suspensions, elements, definitions } = p.state;
  const refused = (problem: string): Rejection =>
    rejection('INVALID_STATE', `Expected to migrate process instance '${wireKey(p.config.partition, processInstanceKey)}', but ${problem}`);
  const instance = elements.get(processInstanceKey);
  const target = definitions.get(targetProcessDefinitionKey)?.value;
  if (instance === undefined || target === undefined) return undefined;
  if (target.bpmnProcessId !== instance.bpmnProcessId && suspensions.ofProcess(instance.tenantId, instance.bpmnProcessId) !== undefined)
    return refused(`it would leave the suspended process '${instance.bpmnProcessId}'. Suspend the instance and resume the process first.`);
  for (const key of suspensions.heldOf(processInstanceKey)) {
    const held = suspensions.held.get(key)?.value;
    if (held?.intent === 'ACTIVATE_ELEMENT' && elements.get(held.targetKey) === undefined)
      return refused('it was suspended before an element that it has not entered yet. Resume it first.');
    if (held?.kind !== 'EVENT' || elements.get(held.targetKey) === undefined) continue;
    const elementId = mappingInstructions.find(({ sourceElementId }) => sourceElementId === held.elementId)?.targetElementId;
    if (elementId === undefined)
      return refused(`a message or signal is held for '${held.elementId}'. Map this event, or resume the instance first.`);
    p.emitWhole('HELD_COMMAND', 'HELD', key, { ...held, elementId });
  }
  return undefined;
}
