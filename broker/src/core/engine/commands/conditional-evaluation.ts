/**
 * Processor of CONDITIONAL_EVALUATION EVALUATE: starts an instance of each process whose
 * conditional start event is true for the given variables.
 */

import { fromVariable } from '../../feel/json.ts';
import { verdict } from '../../protocol/claim.ts';
import { documentEntries } from '../../protocol/document.ts';
import { wireKey } from '../../protocol/key.ts';
import { DEFINITION_NOT_FOUND } from '../../protocol/reasons.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { startByEvent } from '../bpmn/lifecycle/new-instance.ts';
import { isConditionTrue } from '../bpmn/lifecycle/subscription-kinds.ts';
import { answerRepeat, refuseChangedRepeat } from '../processing/answers.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { refuseEra } from '../routing/claims.ts';
import { refuseCreate } from '../routing/membership.ts';
import { redirectRequest } from '../routing/routing.ts';

/**
 * Most instances that one evaluation may start. They all begin in the same step, so more are
 * rejected.
 */
const STARTS_MAX = 1_000;

export const conditionalEvaluationCommands: Processors<'CONDITIONAL_EVALUATION'> = { EVALUATE: evaluate };

function evaluate(p: Processing, command: RecordOf<'CONDITIONAL_EVALUATION'>): Rejection | undefined {
  const changed = refuseChangedRepeat(p, command);
  if (changed !== undefined || answerRepeat(p, command)) return changed;
  const elsewhere = redirectRequest(p, command.value.requestId);
  if (elsewhere !== undefined) return elsewhere;
  const refused = refuseEra(p, command.value) ?? (command.value.claim === 'IF_HELD' ? verdict('notHeld') : refuseCreate(p));
  if (refused !== undefined) return refused;
  const { processDefinitionKey, variables, tenantId } = command.value;
  const subscriptions = p.state.conditionalSubscriptions;
  if (processDefinitionKey >= 0 && p.state.definitions.get(processDefinitionKey)?.state !== 'ACTIVE') {
    const name = wireKey(p.config.deploymentPartition, processDefinitionKey);
    return rejection('NOT_FOUND', `Expected to find process definition with key '${name}', but none found`, DEFINITION_NOT_FOUND);
  }
  const key = p.nextKey();
  const values = new Map([...documentEntries(variables)].map(([name, value]) => [name, fromVariable(value)] as const));
  const startedProcessInstances: { processDefinitionKey: number; processInstanceKey: number }[] = [];
  for (const subscription of processDefinitionKey < 0 ? subscriptions.startsOf(tenantId) : subscriptions.ofProcess(processDefinitionKey)) {
    const value = subscriptions.get(subscription)?.value;
    const definition = value === undefined ? undefined : p.state.definitions.get(value.processDefinitionKey);
    if (value === undefined || definition === undefined || value.tenantId !== tenantId) continue;
    const event = p.models.element(value.processDefinitionKey, value.catchEventId);
    if (!isConditionTrue(p, event, { lookup: (name) => values.get(name) })) continue;
    if (startedProcessInstances.length === STARTS_MAX)
      return rejection('INVALID_STATE', `Expected an evaluation to start at most ${STARTS_MAX} process instances, but it would start more`);
    const processInstanceKey = startByEvent(p, definition, value.catchEventId, variables);
    startedProcessInstances.push({ processDefinitionKey: value.processDefinitionKey, processInstanceKey });
  }
  p.answer(p.emit('CONDITIONAL_EVALUATION', 'EVALUATED', key, { ...command.value, startedProcessInstances }));
  return undefined;
}
