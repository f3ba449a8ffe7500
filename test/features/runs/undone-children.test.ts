/** Calls and fan-outs with an undo: what the engine keeps of their completed children, and what the worker does with it. */
import { defineJob } from '@millrace/client';
import { NonRetryable } from '@millrace/worker';
import { runHandler } from '@millrace/worker/testing';
import { describe, expect, test } from 'vitest';
import { jobResource } from '../../../broker/src/core/protocol/job-definition.ts';
import { type NewEntry, newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { checkedEntries } from '../../../broker/src/shell/gateway/service/commands/new-entries.ts';
import { type Attempt, callJob, part, RunEngines, textsOf, UNDO, UNDONE } from './run-engines.ts';

const withUndo = (entry: NewEntry): NewEntry => newEntry.complete({ ...entry, hasUndo: true, edition: 2027 });
const CALL = withUndo(callJob({ form: 'UNDOABLE' }));

function complete(run: RunEngines, n: number): void {
  run.end(run.attempt('child'), 'COMPLETE', { variables: `{"n":${n}}` });
}

function outcomesToUndo(run: RunEngines, { key, leaseToken, journal }: Attempt): string[] {
  const fanOutNumber = journal.settled.find(({ hasUndo }) => hasUndo)?.fanOut?.number ?? 0;
  return textsOf(run.give('JOURNAL', 'READ', key, { leaseToken, fanOutNumber }));
}

describe.each(['restarted', 'moved'] as const)('a run that is %s', (mode) => {
  const calling = (call: NewEntry): RunEngines => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), newEntry.complete({ ...UNDO, edition: 2027 }), call);
    return run;
  };
  const undoneOutcomes = (run: RunEngines): string[] => {
    run.toRun('CANCEL');
    run.move();
    const undoing = run.attempt();
    const outcomes = outcomesToUndo(run, undoing);
    run.write(undoing, [UNDONE]);
    expect([undoing.journal.undoing, run.offered('child'), run.leftovers()]).toEqual([true, [], []]);
    return outcomes;
  };

  test('keeps the results of the completed children when its fan-out is canceled', () => {
    const run = calling(withUndo(part(5, 1)));
    complete(run, 0);
    run.end(run.attempt('child'), 'FAIL');
    complete(run, 2);
    run.move();
    expect(undoneOutcomes(run)).toEqual(['0', 'Failed', '2', 'Canceled', 'Canceled']);
  });

  test.each([false, true])('keeps them through a manual retry (the handler has made the fan-out again: %s)', (isMadeAgain) => {
    const fanOut = withUndo(part(3, 1));
    const run = calling(fanOut);
    complete(run, 0);
    run.end(run.attempt('child'), 'FAIL');
    complete(run, 2);
    run.end(run.attempt(), 'FAIL');
    expect(run.toRun('RETRY')?.rejectionReason).toBe('');
    if (isMadeAgain) run.park(run.attempt(), fanOut);
    run.move();
    expect(undoneOutcomes(run)).toEqual(['0', 'Canceled', '2']);
  });

  test.each(['cancel', 'lose', 'win'] as const)('keeps those of a loser if a retry repeats its race (then: %s)', (then) => {
    const racing = (entry: NewEntry): NewEntry => ({ ...entry, edition: 2027, races: ['race'], decidesRace: true });
    const race = [racing(withUndo(part(4, 1))), racing(callJob({ name: 'quote', target: 'job.quote', jobType: 'quote' }))];
    const run = new RunEngines(mode);
    run.ask('DEPLOYMENT', 'CREATE', -1, { resources: [jobResource('quote')] });
    run.park(run.attempt(), newEntry.complete({ ...UNDO, edition: 2027 }), ...race);
    complete(run, 0);
    run.end(run.attempt('child'), 'FAIL');
    complete(run, 2);
    run.end(run.attempt('quote'), 'FAIL');
    run.end(run.attempt(), 'FAIL');
    expect(run.toRun('RETRY')?.rejectionReason).toBe('');
    if (then !== 'cancel') run.park(run.attempt(), ...race);
    if (then === 'lose') run.end(run.attempt('quote'), 'COMPLETE');
    if (then === 'win') for (const n of [1, 3]) complete(run, n);
    run.move();
    expect(undoneOutcomes(run)).toEqual(then === 'win' ? ['0', '1', '2', '3'] : ['0', 'Canceled', '2', 'Canceled']);
  });

  test('gets an incident if it fails after a manual retry, before the handler has made the fan-out again', () => {
    const run = new RunEngines(mode, { failsWhenExhausted: true });
    run.park(run.attempt(), newEntry.complete({ ...UNDO, edition: 2027 }), withUndo(part(2, 1)));
    complete(run, 0);
    run.end(run.attempt('child'), 'FAIL');
    run.end(run.attempt(), 'FAIL', { retries: -1 });
    expect(run.toRun('RETRY')?.rejectionReason).toBe('');
    run.end(run.attempt(), 'FAIL');
    expect([run.view()?.state, run.offered()]).toEqual(['FAILED', []]);
    expect(undoneOutcomes(run)).toEqual(['0', 'Canceled']);
  });

  test.each([CALL, withUndo(part(1, 1))])('ends at once if no child of $name has completed', (call) => {
    for (const fails of [false, true]) {
      const run = calling(call);
      if (fails) run.end(run.attempt('child'), 'FAIL');
      run.toRun('CANCEL');
      run.pass(1);
      expect([run.view(), run.leftovers()]).toEqual([undefined, []]);
    }
  });
});

test('a job may have 10,000 children with an undo', () => {
  const run = new RunEngines('plain');
  expect(run.write(run.attempt(), [UNDO, withUndo(part(10_001, 1, 0, 1))])).toEqual([
    expect.stringContaining('10000 children with an undo'),
  ]);
});

test('a gateway that lacks has_undo refuses the call by its format', () => {
  const call = { jobType: 'pay', variables: '', attempts: 0, backoffFromMs: 0n, backoffToMs: 0n, priority: 0 };
  expect(checkedEntries([{ name: 'pay', occurrence: 1, edition: 2028, call }])).toHaveProperty(
    'problem',
    expect.stringContaining('needs a newer broker'),
  );
});

test('the test kit undoes the completed children of an unfinished fan-out with their inputs, and the handler sees no failure', async () => {
  const pay = defineJob<{ seller: string }, { receipt: string }>('pay');
  const seen: string[] = [];
  const end = await runHandler(
    async (_job, ctx) => {
      const inputs = ['a', 'b', 'c'].map((seller) => ({ seller }));
      const paying = ctx.callAll('pay', pay, inputs, {
        undo: ({ receipt }, { id, input }) => seen.push(`${id} ${input.seller} ${receipt}`),
      });
      for (const input of inputs) input.seller = 'changed';
      paying.catch(() => seen.push('failed'));
      await ctx.call('fee', pay, { seller: 'us' }, { undo: ({ receipt }) => seen.push(receipt) });
      throw new NonRetryable('declined');
    },
    { id: '7' },
    {
      undo: true,
      steps: { onCall: ({ variables: { seller } }) => (seller === 'b' ? new Promise(() => {}) : { receipt: `paid ${String(seller)}` }) },
    },
  );
  expect([end.kind, seen]).toEqual(['fail', ['7:pay#2:1:undo c paid c', '7:pay#0:1:undo a paid a', 'paid us']]);
});
