/**
 * The body of a loop (multi-instance). It creates one child for each item of a list, all at once or
 * one after another. BPMN 2.0.2 section 13.3.7.
 */
import { toJson } from '../../../feel/json.ts';
import { type FeelValue, isList } from '../../../feel/value.ts';
import type { MultiInstance } from '../../../model/executable.ts';
import { documentOf } from '../../../protocol/document.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { ElementContext, Failure } from '../../processing/element-context.ts';
import { booleanOf, cachedListOf, evaluate, scopeOf } from '../../processing/expressions.ts';
import { sizeProblem } from '../../processing/instance-limits.ts';
import { itemsNameOf } from '../../processing/isolation.ts';
import { localOutputOf } from '../../processing/loop-output.ts';
import { parsedValueOf } from '../../processing/parsed-variables.ts';
import { canKeepOutput, mergeVariables, setCollection, setVariable, writeOutputs } from '../../processing/variables.ts';
import { raiseIncident, resolveIncidents } from '../lifecycle/incident.ts';
import { queueActivation, queueNextBatch } from '../lifecycle/start.ts';
import { closeSubscriptions } from '../lifecycle/subscriptions.ts';
import { queueChildTermination } from '../lifecycle/termination.ts';
import type { ElementBehavior } from './behavior.ts';

/** Children of a parallel loop that one command creates. The rest follows in further commands. */
const CHILDREN_BATCH_MAX = 50;

/**
 * The number of children up to which each child writes the output collection when it completes, as in Zeebe 8.6. A larger loop writes it at
 * the end.
 */
const SMALL_LOOP_MAX = 100;

/** The list when the body is activated. */
interface LoopPlan {
  readonly items: readonly FeelValue[];
}

export const multiInstanceBody: ElementBehavior<LoopPlan> = {
  mappings: 'none',
  subscribes: 'boundary',
  prepare(context) {
    const items = itemsOf(context);
    return isProblem(items) ? items : { items };
  },
  loopSize: (plan) => plan.items.length,
  activated(context, { items }) {
    const { outputCollection, shared } = loopOf(context);
    const empty = `[${items.map(() => 'null').join(',')}]`;
    if (outputCollection !== '') setVariable(context.p, context.instance, context.key, outputCollection, empty);
    if (items.length === 0) return 'complete';
    // With `millrace:isolatePasses` (then `shared` is set), the loop keeps a copy of its list. If that is too long for a variable, the list
    // is computed again for each child.
    if (shared !== undefined) setCollection(context.p, context.instance, context.key, itemsNameOf(loopOf(context)), items);
    if (loopOf(context).sequential) queueActivation(context.p, context.instance, context.element);
    else queueNextBatch(context);
    return 'wait';
  },
  admits: hasMore,
  childEntering: enterVariables,
  childMapped: collectOutput,
  childFinishing: evaluateCondition,
  childEnded(context, child) {
    const { sequential } = loopOf(context);
    if (child.endsLoop) queueChildTermination(context);
    else if (sequential && context.instance.state === 'ACTIVATED' && hasMore(context))
      queueActivation(context.p, context.instance, context.element);
    return undefined;
  },
  isDone: (context) => context.p.state.elements.childCount(context.key) === 0 && !hasMore(context),
  completing(context) {
    const { p, instance } = context;
    const { outputCollection } = loopOf(context);
    closeSubscriptions(p, context.key);
    const refused = p.state.loopOutputs.isWaiting(context.key) ? writeOutputs(context, []) : undefined;
    if (refused !== undefined) return refused;
    const row = p.state.variables.get(context.key, outputCollection);
    if (row !== undefined) mergeVariables(p, instance, instance.flowScopeKey, documentOf([[outputCollection, row.value]]));
    return undefined;
  },
  // A completion condition can end a loop that has an incident because the instance is too large. That incident ends with it.
  finishing: (context) => resolveIncidents(context.p, context.key),
};

function loopOf(context: ElementContext): MultiInstance {
  const { loop } = context.element;
  if (loop === undefined) throw new Error(`Expected element ${context.element.id} to have loop characteristics, but it has none`);
  return loop;
}

function itemsOf(body: ElementContext): readonly FeelValue[] | Failure {
  const { p, key } = body;
  const loop = loopOf(body);
  const row = loop.shared && p.state.variables.get(key, itemsNameOf(loop));
  const kept = row === undefined ? null : parsedValueOf(row, p.command);
  return kept !== null && isList(kept) ? kept : cachedListOf(p, loop.inputCollection, key);
}

function hasMore(body: ElementContext): boolean {
  const { loop, loopCounter } = body.instance;
  const size = loop?.size ?? 0;
  if (!loopOf(body).sequential || size === 0) return loopCounter < size;
  const items = itemsOf(body);
  // If the list cannot be read any more, the next child reports that as an incident.
  return isProblem(items) || loopCounter < items.length;
}

/** Queues the next children of a parallel loop. In an instance that is too large, the rest waits behind one incident. */
export function queueChildren(body: ElementContext): void {
  const { p, instance } = body;
  if (instance.state !== 'ACTIVATED') return;
  const missing = (instance.loop?.size ?? 0) - instance.loopCounter;
  const count = Math.min(missing, CHILDREN_BATCH_MAX);
  const tooLarge = count > 0 ? sizeProblem(p, instance.processInstanceKey, count) : undefined;
  if (tooLarge !== undefined) return raiseIncident(body, tooLarge);
  for (let left = count; left > 0; left--) queueActivation(p, instance, body.element);
  if (missing > CHILDREN_BATCH_MAX) queueNextBatch(body);
}

/** Writes the item, the output element and the counter as local variables of a child. */
function enterVariables(body: ElementContext, child: ElementContext): Failure | undefined {
  const { p } = body;
  const { inputElement } = loopOf(body);
  const items = itemsOf(body);
  if (isProblem(items)) return items;
  const { loopCounter } = child.instance;
  // With `millrace:isolatePasses`, a child has its own copy of all it writes. So it needs no local output variable, which would hide an
  // outer one of that name. The item is written last, because it may be named `loopCounter`.
  const isIsolated = loopOf(body).shared !== undefined;
  if (isIsolated) setVariable(p, child.instance, child.key, 'loopCounter', String(loopCounter));
  if (inputElement !== '') setVariable(p, child.instance, child.key, inputElement, toJson(items[loopCounter - 1] ?? null));
  if (isIsolated) return undefined;
  const local = localOutputOf(loopOf(body));
  if (local !== undefined) setVariable(p, child.instance, child.key, local, 'null');
  setVariable(p, child.instance, child.key, 'loopCounter', String(loopCounter));
  return undefined;
}

/** Puts the output of a child into the output collection. A large loop keeps it until the end. */
function collectOutput(body: ElementContext, child: ElementContext): Failure | undefined {
  const { outputElement, outputCollection } = loopOf(body);
  if (outputElement === undefined) return undefined;
  const outcome = evaluate(body.p, outputElement, scopeOf(body.p, child.key));
  if (isProblem(outcome)) return outcome;
  const output = isLarge(body) ? toJson(outcome.value) : '';
  if (output === '' || !canKeepOutput(body, outputCollection, output))
    return writeOutputs(body, [[child.instance.loopCounter, outcome.value]]);
  child.loopOutput = output;
  return undefined;
}

function isLarge(body: ElementContext): boolean {
  const { completionCondition, outputCollection } = loopOf(body);
  // A completion condition that reads the collection must see the output of this child.
  return (body.instance.loop?.size ?? 0) > SMALL_LOOP_MAX && completionCondition?.names.has(outputCollection) !== true;
}

/** Evaluates the completion condition. This child already counts as completed. */
function evaluateCondition(body: ElementContext, child: ElementContext): Failure | undefined {
  const { p } = body;
  const { completionCondition, sequential, shared, outputCollection } = loopOf(body);
  if (completionCondition === undefined) return undefined;
  const counts = body.instance.loop ?? { completed: 0, terminated: 0, size: 0 };
  const extra = new Map<string, FeelValue>([
    ['numberOfInstances', sequential ? body.instance.loopCounter : counts.size],
    ['numberOfActiveInstances', p.state.elements.childCount(body.key) - 1],
    ['numberOfCompletedInstances', counts.completed + 1],
    ['numberOfTerminatedInstances', counts.terminated],
  ]);
  const outputs = shared && completionCondition.names.has(outputCollection) ? p.state.variables.get(body.key, outputCollection) : undefined;
  if (outputs !== undefined) extra.set(outputCollection, parsedValueOf(outputs, p.command));
  const ends = booleanOf(p, completionCondition, scopeOf(p, child.key, extra));
  if (isProblem(ends)) return ends;
  child.endsLoop = ends;
  return undefined;
}
