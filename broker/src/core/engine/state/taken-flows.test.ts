/** Compares the taken flows of a scope with a plain list, through changes, undone steps and loads. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ElementInstances } from './element-instances.ts';
import { Residency } from './residency.ts';
import { LISTED_FLOWS_MAX, type TakenFlow, type TakenFlowsRow, tokensOf } from './taken-flows.ts';
import { UndoLog } from './undo-log.ts';

const SCOPE = 1;
const TARGETS = ['t0', 't1', 't2', 't3', 't4'];
const flow = fc.nat(2 * LISTED_FLOWS_MAX).map((at) => ({ targetId: `t${at % TARGETS.length}`, flowId: `f${at}` }));
const change = fc.tuple(fc.constantFrom('take', 'take', 'take', 'take', 'take', 'take', 'consume', 'consume', 'delete', 'join'), flow);
const step = fc.tuple(fc.array(change, { maxLength: 30, size: 'max' }), fc.constantFrom('commit', 'commit', 'rollback', 'load'));
type Change = readonly [string, Omit<TakenFlow, 'count'>];

function listAfter(list: readonly TakenFlow[], [kind, { targetId, flowId }]: Change): readonly TakenFlow[] {
  if (kind === 'delete') return list.filter((one) => one.flowId !== flowId);
  if (kind === 'take') {
    const all = list.some((one) => one.flowId === flowId) ? list : [...list, { targetId, flowId, count: 0 }];
    return all.map((one) => (one.flowId === flowId ? { ...one, count: one.count + 1 } : one));
  }
  const used = list.filter((one) => one.targetId === targetId).slice(0, kind === 'join' ? undefined : 1);
  return list.map((one) => (used.includes(one) ? { ...one, count: one.count - 1 } : one)).filter(({ count }) => count > 0);
}

function apply(elements: ElementInstances, [kind, { targetId, flowId }]: Change): void {
  if (kind === 'take') elements.takeFlow(SCOPE, targetId, flowId);
  else if (kind === 'delete') elements.deleteFlow(SCOPE, flowId);
  else elements.consumeFlows(SCOPE, targetId, kind === 'join');
}

function expectAnswers(elements: ElementInstances, list: readonly TakenFlow[]): void {
  const idsTo = (target: string) => list.filter(({ targetId }) => targetId === target).map(({ flowId }) => flowId);
  expect(TARGETS.map((target) => [...elements.arrivedFlows(SCOPE, target)])).toEqual(TARGETS.map(idsTo));
  expect([...elements.flowTargets(SCOPE).keys()].sort()).toEqual(TARGETS.filter((target) => idsTo(target).length > 0));
  expect(tokensOf(elements.flows.get(SCOPE))).toBe(list.reduce((sum, { count }) => sum + count, 0));
}

test('each row keeps the list that it had, and all answers follow from the present one', async () => {
  let longLists = 0;
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 25, size: 'max' }), (steps) => {
      const undoLog = new UndoLog();
      const elements = new ElementInstances(undoLog, new Residency());
      const rows: [TakenFlowsRow | undefined, readonly TakenFlow[]][] = [];
      let list: readonly TakenFlow[] = [];
      for (const [changes, end] of steps) {
        undoLog.begin();
        for (const one of changes) apply(elements, one);
        if (end === 'rollback') undoLog.rollback();
        else list = changes.reduce(listAfter, list);
        undoLog.commit();
        if (end === 'load' && list.length > 0) elements.flows.load(SCOPE, { scopeKey: SCOPE, flows: list });
        expectAnswers(elements, list);
        rows.push([elements.flows.get(SCOPE), list]);
        if (list.length > LISTED_FLOWS_MAX) longLists++;
      }
      for (const [row, flows] of rows)
        expect(JSON.stringify(row)).toBe(flows.length > 0 ? JSON.stringify({ scopeKey: SCOPE, flows }) : undefined);
    }),
  );
  expect(longLists).toBeGreaterThan(0);
});
