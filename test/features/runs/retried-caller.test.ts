/** What the retry of a caller does with the children that have failed. */
import { describe, expect, test } from 'vitest';
import { step } from '../../../broker/src/core/engine/testing/journal.suite.ts';
import type { NewEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { type Attempt, callJob, part, RunEngines, restart, textsOf, UNDO, UNDONE, undoable } from './run-engines.ts';

/** The idempotency key of a job on the first partition, or of one that has moved. */
const idOf = ({ customHeaders, key }: Attempt): bigint => BigInt(customHeaders['millrace:jobId'] ?? (1n << 51n) + BigInt(key));

function failChild(run: RunEngines, entries: readonly NewEntry[], child = run.attempt('child')): Attempt {
  run.write(child, entries);
  run.end(child, 'FAIL');
  return child;
}

/** Fails the caller, retries it, and makes its call again. */
function retry(run: RunEngines, call: NewEntry, fromStep = ''): void {
  run.end(run.attempt(), 'FAIL');
  run.move();
  expect(run.toRun('RETRY', { fromStep })?.rejectionReason).toBe('');
  run.move();
  run.park(run.attempt(), call);
}

describe.each(['restarted', 'moved'] as const)('the retry of a caller that is %s', (mode) => {
  const calling = (call: NewEntry): RunEngines => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), call);
    return run;
  };

  test('continues its child with its steps and its id, each time', () => {
    const run = calling(callJob());
    const first = failChild(run, [step('charge'), step('receipt', '', { isFailed: true })]);
    retry(run, callJob());
    failChild(run, [step('receipt')]);
    retry(run, callJob());
    const last = run.attempt('child');
    expect([last.seen, idOf(last)]).toEqual([['charge', 'receipt'], idOf(first)]);
    run.end(last, 'COMPLETE');
    run.end(run.attempt(), 'COMPLETE');
    expect(run.leftovers()).toEqual([]);
  });

  test('continues the child of its child', () => {
    const run = calling(callJob());
    run.park(run.attempt('child'), step('top'), callJob());
    const inner = failChild(run, [step('charge')]);
    failChild(run, []);
    retry(run, callJob());
    const middle = run.attempt('child');
    expect(middle.seen).toEqual(['top']);
    run.park(middle, callJob());
    const again = run.attempt('child');
    expect([again.seen, idOf(again)]).toEqual([['charge'], idOf(inner)]);
  });

  test.each([
    ['continues', [step('charge')], ['charge'], true],
    ['starts afresh, if it was undone,', [UNDO, undoable('charge')], [], false],
  ])('%s a child that was canceled because its caller failed', (_, entries, seen, keepsId) => {
    const run = calling(callJob());
    const middle = run.attempt('child');
    run.write(middle, [callJob()]);
    const inner = run.attempt('child');
    run.write(inner, entries);
    run.end(inner, 'YIELD');
    failChild(run, [], middle);
    run.pass(1);
    for (const undoing of run.offered('child')) run.write(undoing, [UNDONE]);
    retry(run, callJob());
    run.park(run.attempt('child'), callJob());
    const again = run.attempt('child');
    expect([again.seen, again.customHeaders['millrace:jobId']]).toEqual([seen, keepsId ? String(idOf(inner)) : undefined]);
  });

  test('goes on with a fan-out that was open when its caller failed', () => {
    const run = calling(callJob());
    const middle = run.attempt('child');
    run.write(middle, [part(2, 2)]);
    const [one, two] = run.offered('child') as [Attempt, Attempt];
    run.end(one, 'COMPLETE', { variables: '{"n":10}' });
    run.write(two, [step('charge')]);
    failChild(run, [], middle);
    retry(run, callJob());
    run.park(run.attempt('child'), part(2, 2));
    const again = run.attempt('child');
    expect([again.seen, idOf(again)]).toEqual([['charge'], idOf(two)]);
    run.end(again, 'COMPLETE', { variables: '{"n":20}' });
    const { key, leaseToken, journal } = run.attempt('child');
    const fanOutNumber = journal.settled[0]?.fanOut?.number ?? -1;
    expect(textsOf(run.give('JOURNAL', 'READ', key, { leaseToken, fanOutNumber }))).toEqual(['10', '20']);
  });

  test('gives a child that has restarted its latest input', () => {
    const run = calling(callJob());
    run.write(run.attempt('child'), [restart('{"page":2}')]);
    failChild(run, [step('charge')]);
    retry(run, callJob());
    expect(run.attempt('child')).toMatchObject({ seen: ['charge'], variables: '{"page":2}' });
  });

  test.each([
    ['was undone', [UNDO, undoable('charge')], '', false],
    ['is named as the step to go on from', [step('charge')], 'call', false],
    ['has too much to keep', [step('charge', JSON.stringify('x'.repeat(600_000)))], '', true],
  ])('starts a child from the top that %s', (_, entries, fromStep, keepsId) => {
    const run = calling(callJob());
    const first = failChild(run, entries);
    for (const undoing of run.offered('child')) run.write(undoing, [UNDONE]);
    retry(run, callJob(), fromStep);
    const again = run.attempt('child');
    expect([again.seen, idOf(again) === idOf(first)]).toEqual([[], keepsId]);
  });

  test('keeps nothing of a child whose failure it has moved past', () => {
    const run = calling(callJob());
    failChild(run, [step('charge')]);
    run.move();
    run.write(run.attempt(), [step('apologize')]);
    const marks = run.records.flatMap(({ record }) =>
      record.valueType === 'JOURNAL_ENTRY' && record.value.form === 'KEPT_CHILD' ? record.intent : [],
    );
    expect(marks).toEqual(['SETTLED', 'WITHDRAWN']);
  });

  test('runs only the failed child of a fan-out again', () => {
    const run = calling(part(3, 3));
    const [one, two, three] = run.offered('child') as [Attempt, Attempt, Attempt];
    run.end(one, 'COMPLETE', { variables: '{"n":10}' });
    run.end(three, 'COMPLETE', { variables: '{"n":30}' });
    failChild(run, [step('charge')], two);
    retry(run, part(3, 3));
    const again = run.attempt('child');
    expect([again.seen, idOf(again)]).toEqual([['charge'], idOf(two)]);
    run.end(again, 'COMPLETE', { variables: '{"n":20}' });
    const { key, leaseToken, journal } = run.attempt();
    const fanOutNumber = journal.settled[0]?.fanOut?.number ?? -1;
    expect(textsOf(run.give('JOURNAL', 'READ', key, { leaseToken, fanOutNumber }))).toEqual(['10', '20', '30']);
  });
});
