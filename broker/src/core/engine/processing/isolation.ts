/**
 * Variable isolation for multi-instance loops with `millrace:isolatePasses`. A pass is one child instance of the loop, and the body is the
 * scope around all passes. Each pass has its own copy of what is written in it, except for the names that the loop declares as shared. In a
 * loop with write-through, a write to a variable that is used outside the loop goes to the outer scopes as well.
 */
import type { MultiInstance } from '../../model/executable.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import type { Processing } from './processing.ts';

function loopOf(p: Processing, { processDefinitionKey, elementId }: ElementInstanceRow): MultiInstance | undefined {
  return p.models.element(processDefinitionKey, elementId).loop;
}

/** The names that a pass shares with the scopes around it; undefined if the scope is no isolated pass. */
export function sharedByPass(p: Processing, scope: ElementInstanceRow): ReadonlySet<string> | undefined {
  return scope.loopCounter > 0 && scope.elementType === 'SUB_PROCESS' ? loopOf(p, scope)?.shared : undefined;
}

/** Whether a write in an isolated pass also goes to the scopes around its loop. */
export function writesThrough(p: Processing, pass: ElementInstanceRow, name: string): boolean {
  const rule = loopOf(p, pass)?.writeThrough;
  if (rule === undefined || rule.local.has(name)) return false;
  return rule.readAround.some((names) => names.has(name)) || valueAround(p, pass, name) !== undefined;
}

/**
 * The old value that the other passes must keep seeing when one writes through. Undefined if the loop is sequential, or the body has it.
 */
export function valueToPreserve(p: Processing, pass: ElementInstanceRow, name: string): string | undefined {
  if (loopOf(p, pass)?.sequential || p.state.variables.get(pass.flowScopeKey, name) !== undefined) return undefined;
  return valueAround(p, pass, name) ?? 'null';
}

/** Whether a scope is a body that holds such preserved values, which no write may change. */
export function preservesValues(p: Processing, scope: ElementInstanceRow): boolean {
  return scope.elementType === 'MULTI_INSTANCE_BODY' && loopOf(p, scope)?.writeThrough !== undefined;
}

function valueAround(p: Processing, pass: ElementInstanceRow, name: string): string | undefined {
  for (let scope = p.state.elements.get(pass.flowScopeKey); scope !== undefined; scope = p.state.elements.get(scope.flowScopeKey)) {
    const row = p.state.variables.get(scope.key, name);
    if (row !== undefined && !isHidden(p, scope, name)) return row.value;
  }
  return undefined;
}

/** The variable of the body that keeps the list as it was when the loop began. It never has the name of the output. */
export function itemsNameOf({ outputCollection }: MultiInstance): string {
  return `${outputCollection}#items`;
}

export function isIsolatedBody(p: Processing, scope: ElementInstanceRow): boolean {
  return scope.elementType === 'MULTI_INSTANCE_BODY' && loopOf(p, scope)?.shared !== undefined;
}

/** Whether a variable of a scope is one that the body of an isolated loop keeps to itself. */
export function isHidden(p: Processing, scope: ElementInstanceRow | undefined, name: string): boolean {
  const loop = scope !== undefined && isIsolatedBody(p, scope) ? loopOf(p, scope) : undefined;
  return loop !== undefined && (name === loop.outputCollection || name === itemsNameOf(loop));
}
