/**
 * Finds the scope in which a modification activates an element. Missing scopes are created without
 * their start events.
 */
import type { ExecutableElement } from '../../../model/executable.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { Rejection } from '../../../protocol/record.ts';
import { contextOf, type ElementContext, instanceValue } from '../../processing/element-context.ts';
import { setLocal } from '../../processing/variables.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { createAdHocVariables, scopeToEnter } from '../lifecycle/ad-hoc.ts';
import { openScopeSubscriptions } from '../lifecycle/subscriptions.ts';
import { type Activation, refuse } from './instructions.ts';

/** Finds or creates the scope of an element. Elements in `terminations` are treated as ended. */
export function scopeFor(root: ElementContext, activation: Activation, terminations: ReadonlySet<number>): ElementInstanceRow | Rejection {
  const { element, ancestor } = activation;
  const { p } = root;
  writeVariables(root, activation, root.instance, '');
  writeVariables(root, activation, root.instance, root.instance.elementId);
  let current = root.instance;
  let creates = false;
  for (const scope of pathTo(element)) {
    const closed = refuseInterrupted(root, current, scope);
    if (closed !== undefined) return closed;
    const next: ElementInstanceRow | Rejection | undefined = creates ? undefined : existing(root, current, scope, activation, terminations);
    if (isProblem(next)) return next;
    const entered = next ?? createScope(root, scopeToEnter(p, current, scope, ancestor), scope, activation);
    if (isProblem(entered)) return entered;
    if (next !== undefined) writeVariables(root, activation, next, scope.id);
    current = entered;
    creates ||= next === undefined || current.key === ancestor?.key;
  }
  return refuseInterrupted(root, current, element) ?? scopeToEnter(p, current, element, ancestor);
}

/**
 * Rejects an interrupted scope, unless the element is in its event sub-process: anything else could
 * never complete.
 */
function refuseInterrupted(root: ElementContext, scope: ElementInstanceRow, entered: ExecutableElement): Rejection | undefined {
  if (scope.interruptedBy === '' || entered.type === 'EVENT_SUB_PROCESS') return undefined;
  return refuse(
    root,
    `it contains one or more activate instructions for '${entered.id}', but its flow scope '${scope.elementId}' was interrupted by '${scope.interruptedBy}'`,
  );
}

/** The scopes between the process and the element, outermost first. */
function pathTo(element: ExecutableElement): ExecutableElement[] {
  const path: ExecutableElement[] = [];
  for (let scope = element.scope; scope?.scope !== undefined; scope = scope.scope) path.unshift(scope);
  return path;
}

/** The instance of `scope` inside `current` that is meant; undefined if one must be created. */
function existing(
  root: ElementContext,
  current: ElementInstanceRow,
  scope: ExecutableElement,
  { ancestor, element }: Activation,
  terminations: ReadonlySet<number>,
): ElementInstanceRow | Rejection | undefined {
  if (ancestor?.key === current.key) return undefined;
  const found = instancesIn(root, current, scope, terminations);
  if (ancestor !== undefined) {
    const chain = chainOf(root, ancestor);
    return found.find((row) => chain.has(row.key));
  }
  if (found.length < 2) return found[0];
  return refuse(
    root,
    `it contains one or more activate instructions for an element that has a flow scope with more than one active instance: '${scope.id}'. Can't decide in which instance of the flow scope '${element.id}' should be activated. Please specify an ancestor element instance key for this activate instruction.`,
  );
}

/**
 * The active instances of `scope` directly inside `current`. The search looks through two wrappers: the body of a multi-instance element,
 * which holds its iterations, and the inner instances in which an ad-hoc sub-process runs its activities.
 */
function instancesIn(
  root: ElementContext,
  current: ElementInstanceRow,
  scope: ExecutableElement,
  terminations: ReadonlySet<number>,
): ElementInstanceRow[] {
  const { elements } = root.p.state;
  const found: ElementInstanceRow[] = [];
  for (const key of elements.children(current.key)) {
    const row = elements.get(key);
    if (row?.state !== 'ACTIVATED' || terminations.has(key)) continue;
    const isBody = row.elementType === 'MULTI_INSTANCE_BODY' && row.elementId === scope.id;
    if (isBody || row.elementType === 'AD_HOC_SUB_PROCESS_INNER_INSTANCE')
      for (const inner of instancesIn(root, row, scope, terminations)) found.push(inner);
    else if (row.elementId === scope.id) found.push(row);
  }
  return found;
}

function chainOf(root: ElementContext, ancestor: ElementInstanceRow): ReadonlySet<number> {
  const chain = new Set<number>();
  const { elements } = root.p.state;
  for (let row: ElementInstanceRow | undefined = ancestor; row !== undefined; row = elements.get(row.flowScopeKey)) chain.add(row.key);
  return chain;
}

/** Creates a scope. Its mappings and listeners are skipped, its subscriptions open. */
function createScope(
  root: ElementContext,
  around: ElementInstanceRow,
  scope: ExecutableElement,
  activation: Activation,
): ElementInstanceRow | Rejection {
  const { p } = root;
  if (scope.loop !== undefined)
    return refuse(
      root,
      `it contains one or more activate instructions that would result in the activation of multi-instance element '${scope.id}', which is currently unsupported.`,
    );
  const value = {
    ...instanceValue(around),
    bpmnElementType: scope.type,
    elementId: scope.id,
    bpmnEventType: scope.eventType,
    flowScopeKey: around.key,
  };
  const key = p.nextKey();
  p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATING', key, value);
  const context = contextOf(p, key) as ElementContext;
  createAdHocVariables(context);
  writeVariables(root, activation, context.instance, scope.id);
  p.emit('PROCESS_INSTANCE', 'ELEMENT_ACTIVATED', key, value);
  const refused = openScopeSubscriptions(context);
  return refused === undefined ? context.instance : refuse(root, `scope '${scope.id}' cannot be activated: ${refused.problem}`);
}

/** Writes the variables for the scope with this id. The empty id means the whole instance. */
function writeVariables(root: ElementContext, { variables }: Activation, scope: ElementInstanceRow, elementId: string): void {
  for (const instruction of variables) if (instruction.elementId === elementId) setLocal(root.p, scope, scope.key, instruction.variables);
}
