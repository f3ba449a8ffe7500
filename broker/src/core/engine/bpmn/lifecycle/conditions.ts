/**
 * Finds the conditional events that must be tested after a command: those that see a changed
 * variable, each once, the outermost first.
 */
import type { RecordOf } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import type { Processing } from '../../processing/processing.ts';

type Variable = RecordOf<'VARIABLE'>;

/** A changed variable, and the place of its record in the step. */
interface Change {
  readonly variable: Variable;
  readonly index: number;
}

/**
 * Queues a test of every conditional event that may have become true by the records from index
 * `from` on.
 */
export function testConditions(p: Processing, from: number): void {
  if (p.state.conditionalSubscriptions.table.size > 0) triggerChanged(p, from);
}

function triggerChanged(p: Processing, from: number): void {
  const depths = new Map<number, number>();
  const openedAt = openedSince(p, from);
  for (const changes of changedByScope(p, from)) {
    for (const key of subscriptionsSeeing(p, changes)) {
      const value = depths.has(key) ? undefined : p.state.conditionalSubscriptions.get(key)?.value;
      // A condition is tested when its event opens. Changes before that must not trigger it again.
      const opened = openedAt.get(key) ?? Number.NEGATIVE_INFINITY;
      if (value !== undefined && changes.some(({ variable, index }) => index > opened && watches(value, variable)))
        depths.set(key, depthOf(p, value.scopeKey));
    }
  }
  const outermostFirst = [...depths].sort(([a, depthA], [b, depthB]) => depthA - depthB || a - b);
  for (const [key] of outermostFirst) p.follow('CONDITIONAL_SUBSCRIPTION', 'TRIGGER', key, {});
}

/** The conditional events that have opened since the record at `from`, with the places of their records. */
function openedSince(p: Processing, from: number): ReadonlyMap<number, number> {
  const opened = new Map<number, number>();
  for (let index = from; index < p.records.length; index++) {
    const record = p.records[index];
    if (record?.valueType === 'CONDITIONAL_SUBSCRIPTION' && record.intent === 'CREATED') opened.set(record.key, index);
  }
  return opened;
}

/** The changed variables by scope. Instances without conditional events are left out. */
function changedByScope(p: Processing, from: number): Iterable<readonly Change[]> {
  const changed = new Map<number, Change[]>();
  for (let index = from; index < p.records.length; index++) {
    const record = p.records[index];
    if (record?.valueType !== 'VARIABLE' || record.recordType !== 'EVENT') continue;
    if (p.state.conditionalSubscriptions.countOfInstance(record.value.processInstanceKey) === 0) continue;
    const known = changed.get(record.value.scopeKey);
    const change = { variable: record, index };
    if (known === undefined) changed.set(record.value.scopeKey, [change]);
    else known.push(change);
  }
  return changed.values();
}

/**
 * The subscriptions that see a scope. The search goes down from the scope, or up from each
 * subscription if the instance has fewer subscriptions than the scope has elements. So a round of a
 * loop that sets its own variable does not visit the other rounds.
 */
function subscriptionsSeeing(p: Processing, [change]: readonly Change[]): readonly number[] {
  if (change === undefined) return [];
  const { processInstanceKey, scopeKey } = change.variable.value;
  const { conditionalSubscriptions, elements } = p.state;
  const waiting = conditionalSubscriptions.countOfInstance(processInstanceKey);
  const scopes = scopesBelow(p, scopeKey, waiting);
  if (scopes !== undefined) return scopes.flatMap((scope) => conditionalSubscriptions.ofElement(scope));
  const isSeen = (key: number): boolean => {
    let scope = conditionalSubscriptions.table.known(key).value.scopeKey;
    while (scope >= 0 && scope !== scopeKey) scope = elements.flowScopeOf(scope);
    return scope === scopeKey;
  };
  return [...conditionalSubscriptions.ofInstance(processInstanceKey)].filter(isSeen);
}

/** A scope and all scopes in it; undefined if there are more than `max`. */
function scopesBelow(p: Processing, scopeKey: number, max: number): readonly number[] | undefined {
  const scopes = [scopeKey];
  for (let at = 0; at < scopes.length; at++) {
    for (const child of p.state.elements.children(scopes[at] as number)) {
      if (scopes.length >= max) return undefined;
      scopes.push(child);
    }
  }
  return scopes;
}

function depthOf(p: Processing, scopeKey: number): number {
  let depth = 0;
  for (let scope = scopeKey; scope >= 0; scope = p.state.elements.flowScopeOf(scope)) depth++;
  return depth;
}

function watches(value: Value<'CONDITIONAL_SUBSCRIPTION'>, variable: Variable): boolean {
  if (value.variableNames.length > 0 && !value.variableNames.includes(variable.value.name)) return false;
  const event = variable.intent === 'CREATED' ? 'create' : 'update';
  return variable.intent !== 'MIGRATED' && (value.variableEvents.length === 0 || value.variableEvents.includes(event));
}
