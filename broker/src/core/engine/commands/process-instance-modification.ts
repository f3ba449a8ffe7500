/**
 * Processor of PROCESS_INSTANCE_MODIFICATION MODIFY: creates scopes, terminates elements, then
 * activates the chosen elements.
 */
import { wireKey } from '../../protocol/key.ts';
import { isProblem } from '../../protocol/problem.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { enterElement, isOpenFor } from '../bpmn/lifecycle/activation.ts';
import { terminateElement, terminateQueued } from '../bpmn/lifecycle/termination.ts';
import { type Activation, planModification, refuse } from '../bpmn/modification/instructions.ts';
import { scopeFor } from '../bpmn/modification/scopes.ts';
import { contextOf, type ElementContext } from '../processing/element-context.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { setLocal } from '../processing/variables.ts';

export const processInstanceModificationCommands: Processors<'PROCESS_INSTANCE_MODIFICATION'> = { MODIFY: modify };

/** An element to activate, and its existing scope. */
interface Entrance {
  readonly activation: Activation;
  readonly scopeKey: number;
  /** The key of the element instance, if variables were written for it before. */
  readonly key: number | undefined;
}

function modify(p: Processing, command: RecordOf<'PROCESS_INSTANCE_MODIFICATION'>): Rejection | undefined {
  const { processInstanceKey } = command.value;
  const root = contextOf(p, processInstanceKey);
  const name = wireKey(p.config.partition, processInstanceKey);
  if (root === undefined || root.instance.elementType !== 'PROCESS' || root.instance.state === 'TERMINATING')
    return rejection('NOT_FOUND', `Expected to modify process instance but no process instance found with key '${name}'`);
  if (root.instance.state !== 'ACTIVATED')
    return rejection('INVALID_STATE', `Expected to modify process instance '${name}', but it is in state '${root.instance.state}'`);
  const plan = planModification(root, command.value);
  if (isProblem(plan)) return plan;
  const entrances: Entrance[] = [];
  for (const activation of plan.activations) {
    const entrance = prepareEntrance(root, activation, plan.terminations);
    if (isProblem(entrance)) return entrance;
    entrances.push(entrance);
  }
  const refused = terminateAll(root, plan.terminations, new Set(entrances.map(({ scopeKey }) => scopeKey)));
  if (refused !== undefined) return refused;
  p.answer(p.emit('PROCESS_INSTANCE_MODIFICATION', 'MODIFIED', command.key, command.value));
  for (const entrance of entrances) enter(root, entrance);
  return undefined;
}

function prepareEntrance(root: ElementContext, activation: Activation, terminations: ReadonlySet<number>): Entrance | Rejection {
  const { p } = root;
  const scope = scopeFor(root, activation, terminations);
  if (isProblem(scope)) return scope;
  const own = activation.variables.filter(({ elementId }) => elementId === activation.element.id);
  const key = own.length === 0 ? undefined : p.nextKey();
  for (const { variables } of own) if (key !== undefined) setLocal(p, root.instance, key, variables);
  return { activation, scopeKey: scope.key, key };
}

/**
 * Activates an element. An earlier element of the same modification may have ended or interrupted
 * the scope. Then nothing is activated, and variables that were written for the element are
 * removed.
 */
function enter(root: ElementContext, { activation, scopeKey, key }: Entrance): void {
  const { p } = root;
  const { element } = activation;
  const scope = p.state.elements.get(scopeKey);
  if (scope !== undefined && isOpenFor(scope, element)) enterElement(p, scope, element, key === undefined ? {} : { key });
  else if (key !== undefined) {
    const value = {
      ...root.value,
      bpmnElementType: element.type,
      elementId: element.id,
      bpmnEventType: element.eventType,
    };
    p.emit('PROCESS_INSTANCE', 'ELEMENT_TERMINATED', key, { ...value, flowScopeKey: scopeKey });
  }
}

/** Terminates the chosen elements, and the scopes that are empty then and get no new element. */
function terminateAll(root: ElementContext, keys: ReadonlySet<number>, kept: ReadonlySet<number>): Rejection | undefined {
  const { p } = root;
  for (const key of keys) {
    let context = contextOf(p, key);
    while (context !== undefined && context.instance.state !== 'TERMINATING') {
      if (context.instance.flowScopeKey < 0 && context.instance.parentElementInstanceKey >= 0)
        return refuse(
          root,
          'the given instructions would terminate the instance. The instance was created by a call activity in the parent process. To terminate this instance please modify the parent process instead.',
        );
      const scopeKey: number = context.instance.flowScopeKey;
      terminateNow(context);
      context = kept.has(scopeKey) || !isForsaken(p, scopeKey) ? undefined : contextOf(p, scopeKey);
    }
  }
  return undefined;
}

/** Terminates an element and everything in it, up to the limit of one step. */
function terminateNow(context: ElementContext): void {
  const from = context.p.queue.length;
  terminateElement(context);
  terminateQueued(context.p, from);
}

/** Whether nothing in a scope goes on. An element that is ending may still wait for the listeners of its user task. */
function isForsaken(p: Processing, scopeKey: number): boolean {
  if (p.state.elements.hasTakenFlows(scopeKey)) return false;
  for (const key of p.state.elements.children(scopeKey)) if (p.state.elements.get(key)?.state !== 'TERMINATING') return false;
  return true;
}
