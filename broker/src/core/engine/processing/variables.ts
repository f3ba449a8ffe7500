/**
 * Writes variables: local to a scope, or merged into the scopes that own the names. Values are JSON. The output collection of a loop is
 * special: writing a long list with every child would need bytes that grow with the square of its length. So a large loop keeps the outputs
 * of its children, and writes the list when it ends or when somebody reads it.
 *
 * A pass is one child of a multi-instance loop. An isolated pass has its own copy of what is written in it (`isolation.ts`).
 */
import { fromJson, jsonLength, toJson } from '../../feel/json.ts';
import { JSON_LENGTH_MAX } from '../../feel/limits.ts';
import { type FeelValue, isList } from '../../feel/value.ts';
import { documentMembers, documentOfVariables, type Member } from '../../protocol/document.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { ElementInstanceRow } from '../state/element-instances.ts';
import type { VariableRow } from '../state/variables.ts';
import { contextOf, type ElementContext, type Failure, failure } from './element-context.ts';
import { isHidden, isIsolatedBody, preservesValues, sharedByPass, valueToPreserve, writesThrough } from './isolation.ts';
import type { Processing } from './processing.ts';

/** The fields of a VARIABLE record about its process instance. */
type Owner = Pick<ElementInstanceRow, 'processInstanceKey' | 'processDefinitionKey' | 'bpmnProcessId' | 'tenantId'>;

/** Writes a variable of a scope. An equal value writes nothing, unless the variable was inherited. */
export function setVariable(p: Processing, owner: Owner, scopeKey: number, name: string, value: string): void {
  writeKeptOutputs(p, scopeKey);
  write(p, owner, scopeKey, name, value);
}

/** Gives a called process a variable of its caller. The variable is part of the result only if the called process writes it. */
export function inheritVariable(p: Processing, owner: Owner, scopeKey: number, name: string, value: string): void {
  write(p, owner, scopeKey, name, value, true);
}

function write(p: Processing, owner: Owner, scopeKey: number, name: string, value: string, isInherited = false): void {
  const row = p.state.variables.get(scopeKey, name);
  if (row !== undefined && row.value === value && !row.isInherited) return;
  p.emitWhole('VARIABLE', row === undefined ? 'CREATED' : 'UPDATED', row?.key ?? p.nextKey(), {
    name,
    value,
    scopeKey,
    processInstanceKey: owner.processInstanceKey,
    processDefinitionKey: owner.processDefinitionKey,
    bpmnProcessId: owner.bpmnProcessId,
    tenantId: owner.tenantId,
    isInherited,
  });
}

/** Writes a list that grows. Returns a failure if it is too long for a record. */
export function setCollection(
  p: Processing,
  owner: Owner,
  scopeKey: number,
  name: string,
  items: readonly FeelValue[],
): Failure | undefined {
  if (jsonLength(items, JSON_LENGTH_MAX) > JSON_LENGTH_MAX) {
    const text = `Expected the output collection '${name}' to have at most ${JSON_LENGTH_MAX} characters as JSON, but it would have more`;
    return failure('EXTRACT_VALUE_ERROR', text, scopeKey);
  }
  write(p, owner, scopeKey, name, toJson(items));
  return undefined;
}

/** Writes every member of a JSON object as a local variable. */
export function setLocal(p: Processing, owner: Owner, scopeKey: number, document: string): void {
  for (const { name, value } of documentMembers(document)) setVariable(p, owner, scopeKey, name, value);
}

/** Makes the members of a JSON object the only variables of a scope. */
export function replaceLocal(p: Processing, owner: Owner, scopeKey: number, document: string): void {
  const { processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId } = owner;
  const deleted = { scopeKey, processInstanceKey, processDefinitionKey, bpmnProcessId, tenantId, value: 'null' };
  const names = new Set(documentMembers(document).map(({ name }) => name));
  for (const { key, name } of [...p.state.variables.of(scopeKey).values()])
    if (!names.has(name)) p.emit('VARIABLE', 'DELETED', key, { ...deleted, name });
  setLocal(p, owner, scopeKey, document);
}

/**
 * Merges a JSON object upwards from a scope. Each name goes to the nearest scope that has it with another value, or to the root. A scope
 * that holds an equal value is passed, as in Zeebe 8.6, because processes rely on it. An isolated pass keeps all names that its loop does
 * not declare as shared. Those that it writes through also go further up.
 */
export function mergeVariables(p: Processing, owner: Owner, scopeKey: number, document: string): void {
  let left = documentMembers(document);
  let scope = p.state.elements.get(scopeKey);
  let rootKey = scopeKey;
  while (scope !== undefined && left.length > 0) {
    rootKey = scope.key;
    const shared = sharedByPass(p, scope);
    if (shared !== undefined) left = keepInPass(p, owner, scope, left, shared);
    // Most scopes have no variables of their own.
    else if (p.state.variables.of(scope.key).size > 0 && !preservesValues(p, scope)) left = updateOwned(p, owner, scope, left);
    scope = p.state.elements.get(scope.flowScopeKey);
  }
  for (const { name, value } of left) setVariable(p, owner, rootKey, name, value);
}

/** Returns the variables that the pass lets out. */
function keepInPass(
  p: Processing,
  owner: Owner,
  pass: ElementInstanceRow,
  variables: readonly Member[],
  shared: ReadonlySet<string>,
): readonly Member[] {
  const leaving = new Set(variables.filter(({ name }) => shared.has(name) || writesThrough(p, pass, name)));
  for (const variable of variables) {
    const { name, value } = variable;
    if (shared.has(name)) continue;
    setVariable(p, owner, pass.key, name, value);
    const before = leaving.has(variable) ? valueToPreserve(p, pass, name) : undefined;
    if (before !== undefined) write(p, owner, pass.flowScopeKey, name, before);
  }
  return [...leaving];
}

/** Writes the variables that a scope has with another value. Returns those that still need a scope. */
function updateOwned(p: Processing, owner: Owner, scope: ElementInstanceRow, variables: readonly Member[]): readonly Member[] {
  const left: Member[] = [];
  for (const variable of variables) {
    const { name, value } = variable;
    const row = isHidden(p, scope, name) ? undefined : variableRow(p, scope.key, name);
    if (row !== undefined && (row.value !== value || row.isInherited)) setVariable(p, owner, scope.key, name, value);
    else if (row === undefined || scope.flowScopeKey >= 0) left.push(variable);
  }
  return left;
}

/** Writes the variables that a client sets: local to a scope, or merged upwards from it. */
export function setDocument(p: Processing, owner: Owner, document: Value<'VARIABLE_DOCUMENT'>): void {
  const { scopeKey, updateSemantics, variables } = document;
  if (document.replacesNested) replaceNested(p, owner, scopeKey, variables);
  else if (updateSemantics === 'LOCAL') setLocal(p, owner, scopeKey, variables);
  else mergeVariables(p, owner, scopeKey, variables);
}

/** A scope, and all active ones in it. */
export function nestedScopes(p: Processing, rootKey: number): readonly number[] {
  const scopes = [rootKey];
  for (const key of scopes) for (const child of p.state.elements.children(key)) scopes.push(child);
  return scopes;
}

function replaceNested(p: Processing, owner: Owner, rootKey: number, document: string): void {
  const scopes = nestedScopes(p, rootKey);
  for (const { name, value } of documentMembers(document)) {
    const having = scopes.filter((key) => p.state.variables.get(key, name) !== undefined);
    for (const key of having.length > 0 ? having : [rootKey]) setVariable(p, owner, key, name, value);
  }
}

/** Merges the local variables of an element into the scopes above it. */
export function mergeLocalVariables(p: Processing, element: ElementInstanceRow): void {
  const variables = p.state.variables.of(element.key);
  if (variables.size === 0) return;
  mergeVariables(p, element, element.flowScopeKey, documentOfVariables(variables.values()));
}

/**
 * The variables that a scope sees, those of the nearest scope first; they hide others of their names. `wanted`: only
 * these names. An empty list means all.
 */
export function visibleVariables(p: Processing, scopeKey: number, wanted: readonly string[] = []): VariableRow[] {
  const visible: VariableRow[] = [];
  const nearer: ReadonlyMap<string, VariableRow>[] = [];
  for (let scope = p.state.elements.get(scopeKey); scope !== undefined; scope = p.state.elements.get(scope.flowScopeKey)) {
    const own = shownVariables(p, scope, wanted);
    if (own.size === 0) continue;
    for (const row of own.values()) if ((wanted.length === 0 || wanted.includes(row.name)) && !isAmong(row, nearer)) visible.push(row);
    if (scope.flowScopeKey >= 0) nearer.push(own);
  }
  return visible;
}

/** The variables of one scope, without those that it hides. */
function shownVariables(p: Processing, scope: ElementInstanceRow, wanted: readonly string[]): ReadonlyMap<string, VariableRow> {
  if (isIsolatedBody(p, scope)) return new Map([...p.state.variables.of(scope.key)].filter(([name]) => !isHidden(p, scope, name)));
  writeKeptOutputs(p, scope.key, wanted);
  return p.state.variables.of(scope.key);
}

function isAmong({ name }: VariableRow, scopes: readonly ReadonlyMap<string, VariableRow>[]): boolean {
  for (const scope of scopes) if (scope.has(name)) return true;
  return false;
}

/** The output of a child and its position in the list, from 1. */
export type Output = readonly [loopCounter: number, value: FeelValue];

/** Reads a variable of a scope. Outputs of a loop that are not written yet are written first. */
export function variableRow(p: Processing, scopeKey: number, name: string): VariableRow | undefined {
  const row = p.state.variables.get(scopeKey, name);
  if (row === undefined || !p.state.loopOutputs.isWaiting(scopeKey) || collectionOf(p, scopeKey) !== name) return row;
  writeAllKept(p, scopeKey);
  return p.state.variables.get(scopeKey, name);
}

/**
 * Writes the kept outputs of a loop, if its collection is among the wanted names. An empty list
 * means all names.
 */
export function writeKeptOutputs(p: Processing, scopeKey: number, wanted: readonly string[] = []): void {
  if (!p.state.loopOutputs.isWaiting(scopeKey)) return;
  if (wanted.length === 0 || wanted.includes(collectionOf(p, scopeKey) ?? '')) writeAllKept(p, scopeKey);
}

function collectionOf(p: Processing, scopeKey: number): string | undefined {
  return contextOf(p, scopeKey)?.element.loop?.outputCollection;
}

/** Writes the kept outputs. A failure is reported when the loop ends. */
function writeAllKept(p: Processing, bodyKey: number): void {
  const body = contextOf(p, bodyKey);
  if (body !== undefined) writeOutputs(body, []);
}

/** Whether an output can be kept without the list becoming too long for a record. */
export function canKeepOutput(body: ElementContext, collection: string, output: string): boolean {
  const { variables, loopOutputs } = body.p.state;
  return (variables.get(body.key, collection)?.value.length ?? 0) + loopOutputs.lengthOf(body.key) + output.length < JSON_LENGTH_MAX;
}

/** Writes outputs, and those that were kept, into their positions of the list. */
export function writeOutputs(body: ElementContext, outputs: readonly Output[]): Failure | undefined {
  const { p, key, element } = body;
  const name = element.loop?.outputCollection ?? '';
  const row = p.state.variables.get(key, name);
  const list = row === undefined ? null : fromJson(row.value);
  const items = list !== null && isList(list) ? [...list] : [];
  const waiting = p.state.loopOutputs.of(key).map(({ loopCounter, output }) => [loopCounter, fromJson(output)] as const);
  for (const [loopCounter, value] of [...waiting, ...outputs]) {
    if (loopCounter > items.length) {
      const text = `Expected the output collection '${name}' to have a place for item ${loopCounter}, but it has ${items.length}`;
      return failure('EXTRACT_VALUE_ERROR', text, key);
    }
    items[loopCounter - 1] = value;
  }
  return setCollection(p, body.instance, key, name, items);
}
