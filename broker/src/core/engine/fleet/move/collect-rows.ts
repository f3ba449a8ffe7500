/** Collects all rows of a root instance and of the instances that it has called, so that they can move to another partition together. */

import { ByteWriter } from '../../../protocol/bytes.ts';
import { type InstanceRows, instanceRows } from '../../../protocol/values/instance-rows.ts';
import type { ElementInstanceRow } from '../../state/element-instances.ts';
import { elementsOfTree } from '../../state/instance-tree.ts';
import type { State } from '../../state/state.ts';
import { instanceSuspensionId } from '../../state/suspensions.ts';
import { requireAll } from '../../state/table-rows.ts';

/** The rows travel in one command. Bytes in their binary form. */
export const MOVE_BYTES_MAX = 4 * 1024 * 1024;
/** They leave and arrive in one step, which must stay short. */
export const MOVE_ELEMENTS_MAX = 20_000;
/** Each level of calls that is not in memory takes one read of the store, after which the search begins again. */
export const MOVE_DEPTH_MAX = 1_000;

/** Returns undefined if the instance exceeds a limit. */
export function collectRows(state: State, rootKey: number): { readonly rows: InstanceRows; readonly bytes: number } | undefined {
  const isSchedule = state.schedules.table.has(rootKey);
  const elements = isSchedule ? [] : elementsOf(state, rootKey);
  if (elements === undefined || (!isSchedule && state.sizes.of(rootKey).bytes > MOVE_BYTES_MAX)) return undefined;
  const schedules = find(state.schedules.table, [rootKey], (key) => state.schedules.ofRun(key) ?? key);
  const rows = { ...rowsOf(state, elements), schedules };
  const out = new ByteWriter();
  instanceRows.write(out, rows);
  const bytes = out.take().length;
  return bytes > MOVE_BYTES_MAX ? undefined : { rows, bytes };
}

function elementsOf(state: State, rootKey: number): ElementInstanceRow[] | undefined {
  const found: ElementInstanceRow[] = [];
  for (const row of elementsOfTree(state, rootKey))
    if (found.push(row) > MOVE_ELEMENTS_MAX || row.callDepth > MOVE_DEPTH_MAX) return undefined;
  return found.sort((one, other) => one.key - other.key);
}

/** The rows that a table has for the keys of some owners, each once and with its key. */
function find<O, R extends object>(
  table: { get(key: number): R | undefined },
  owners: readonly O[],
  keysOf: (owner: O) => readonly number[] | number,
): (R & { readonly key: number })[] {
  const keys = [...new Set(owners.flatMap(keysOf))].sort((one, other) => one - other);
  return keys.flatMap((key) => {
    const row = table.get(key);
    return row === undefined ? [] : [{ key, ...row }];
  });
}

function rowsOf(state: State, elements: readonly ElementInstanceRow[]): Omit<InstanceRows, 'schedules'> {
  const { suspensions, processMessageSubscriptions: subscriptions, signalSubscriptions: signals, conditionalSubscriptions } = state;
  const itself = (key: number): number => key;
  const instances = instanceKeysOf({ elements });
  const held = find(suspensions.deferred, instances, (key) => suspensions.deferredOf(key));
  // In a suspended instance, an element whose activation is deferred may have its trigger and its variables already.
  const scopes = [...elements.map(({ key }) => key), ...held.map(({ value }) => value.targetKey).filter((key) => key >= 0)];
  requireAll(state, scopes);
  const incidents = find(state.incidents, scopes, (key) => state.incidents.ofElement(key));
  const jobOwners = [...elements, ...incidents.map(({ value }) => value)];
  return {
    elements: elements.map((row) => ({ ...row, loop: row.loop === undefined ? [] : [row.loop] })),
    flows: find(state.elements.flows, scopes, itself).map(({ key, flows }) => ({ key, flows })),
    variables: find(state.variables.table, scopes, (scope) => Array.from(state.variables.of(scope).values(), ({ key }) => key)).map(
      (row) => ({ ...row, isInherited: row.isInherited === true }),
    ),
    jobs: find(state.jobs, jobOwners, ({ jobKey }) => jobKey).map(({ key, state, value }) => ({ key, state, value })),
    journalEntries: find(state.journals.entries, jobOwners, (owner) =>
      state.journals
        .loaded(state.journals.of(owner.jobKey).rowKeys())
        .concat('key' in owner ? state.journals.mailboxOf(owner.key).keys() : []),
    ),
    journalCalls: find(state.journals.calls, instances, itself),
    userTasks: find(state.userTasks, elements, (row) => row.userTaskKey).map((row) => ({ ...row, draft: row.draft ? [row.draft] : [] })),
    incidents,
    triggers: find(state.triggers.table, scopes, (key) => state.triggers.ofScope(key)),
    timers: find(state.timers, scopes, (key) => state.timers.ofElement(key)).map((row) => ({ ...row, isHeld: row.isHeld === true })),
    // A subscription that is closing needs no instance, so it stays and ends here.
    subscriptions: find(subscriptions, scopes, (key) => subscriptions.ofElement(key))
      .filter((row) => row.state !== 'DELETING')
      .map(({ key, value }) => ({ key, value })),
    signals: find(signals, scopes, (key) => signals.ofElement(key)),
    conditions: find(conditionalSubscriptions, scopes, (key) => conditionalSubscriptions.ofElement(key)),
    compensations: find(state.compensations.table, instances, (key) => state.compensations.ofInstance(key)),
    loopOutputs: find(state.loopOutputs.table, scopes, (key) => state.loopOutputs.keysOf(key)),
    sizes: find(state.sizes.called, instances, itself),
    suspensions: instances.flatMap((key) => suspensions.table.get(instanceSuspensionId(key)) ?? []),
    held,
    creations: find(state.creations, instances, itself).map(({ key, value, isCalled = false }) => ({ key, value, isCalled })),
    locks: find(state.messageStarts.locks, instances, itself),
    formerKeys: find(state.moves.formerKeys, instances, itself),
    outputs: instances.flatMap((key) => state.outputs.whole(key) ?? []),
  };
}

/** The root, and then the instances that it has called. */
export function instanceKeysOf(rows: { readonly elements: readonly Pick<ElementInstanceRow, 'key' | 'flowScopeKey'>[] }): number[] {
  return rows.elements.filter(({ flowScopeKey }) => flowScopeKey < 0).map(({ key }) => key);
}

/** The keys that clients can name in a command. */
export function clientKeysOf({ elements, jobs, userTasks, incidents }: InstanceRows): number[] {
  return [...elements, ...jobs, ...userTasks, ...incidents].map(({ key }) => key);
}
