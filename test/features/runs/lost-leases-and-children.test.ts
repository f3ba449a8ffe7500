/** What the engine does for runs of format 2027 around lost leases, retried steps and children. */
import { describe, expect, test } from 'vitest';
import { sleep, step } from '../../../broker/src/core/engine/testing/journal.suite.ts';
import { FORMAT } from '../../../broker/src/core/protocol/values/job-options.ts';
import { type NewEntry, RETRIED } from '../../../broker/src/core/protocol/values/journal.ts';
import { type Attempt, callJob, part, RunEngines, UNDO, UNDONE, undoable } from './run-engines.ts';

const ruled = (entry: NewEntry, beganAfter = -1): NewEntry => ({ ...entry, edition: FORMAT, beganAfter });
const failed = (name: string, more: Partial<NewEntry> = {}): NewEntry =>
  ruled(step(name, '', { isFailed: true, failureType: 'Error', failureMessage: 'down', ...more }), 0);
const isInterrupted = ({ customHeaders }: Attempt): boolean => 'millrace:interrupted' in customHeaders;

describe.each(['restarted', 'moved'] as const)('a run that is %s', (mode) => {
  const afterLostLease = (lostLeasesMax: number): RunEngines => {
    const run = new RunEngines(mode, { attempts: 5, backoffFromMs: 0, backoffToMs: 0 });
    expect(run.offered('work', { lostLeasesMax, timeout: 500 }).map(isInterrupted)).toEqual([false]);
    run.pass(1);
    run.move();
    return run;
  };

  test.each([0, 5])('tells of a lost lease until a step has ended, with at most %i lost leases', (max) => {
    const run = afterLostLease(max);
    const told = [[], [ruled(step('millrace:patch:other'))], [ruled(step('pay'))], []].map((entries) => {
      const job = run.attempt();
      run.write(job, entries);
      run.end(job, 'FAIL', { retries: job.retries - 1 });
      return isInterrupted(job);
    });
    expect(told).toEqual([true, true, true, false]);
  });

  test('tells of a lost lease until the job is parked', () => {
    const run = afterLostLease(0);
    run.park(run.attempt(), ruled(sleep('nap', 500)));
    run.move();
    expect(isInterrupted(run.attempt())).toBe(false);
  });

  test('tells of a worker that has vanished with the job, although lost leases are not counted', () => {
    const run = new RunEngines(mode);
    for (const job of run.offered('work', { lostLeasesMax: 0 })) run.end(job, 'YIELD', { lostLeases: 1 });
    expect(isInterrupted(run.attempt())).toBe(true);
  });

  test.each(['YIELD', 'FAIL'] as const)('tells of an attempt that %s has ended inside a step, and of no other', (intent) => {
    const run = new RunEngines(mode, { attempts: 5, backoffFromMs: 0, backoffToMs: 0 });
    const told = [false, true, false].map((wasCutOff) => {
      const job = run.attempt();
      run.end(job, intent, { retries: 4, wasCutOff });
      return isInterrupted(job);
    });
    expect(told).toEqual([false, false, true]);
  });

  test('tells of a step that was cut off before the run was handed back', () => {
    const run = new RunEngines(mode);
    run.write(run.attempt(), [], { handBack: 'no codec', wasCutOff: true });
    run.pass(1);
    expect(isInterrupted(run.attempt())).toBe(true);
  });

  test('keeps a failure at a retry if a step was cut off after it', () => {
    const run = new RunEngines(mode, { attempts: 1 });
    const job = run.attempt();
    run.write(job, [failed('ship')]);
    run.end(job, 'FAIL', { retries: 0, wasCutOff: true });
    run.toRun('RETRY');
    const next = run.attempt();
    expect([isInterrupted(next), next.journal.settled.length]).toEqual([true, 1]);
  });

  test('is retrying between two attempts of a step, and a retry ends only that pause', () => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    run.write(job, [ruled(sleep('poll', 1e9), 0), failed('poll', { value: RETRIED })]);
    run.park(job, ruled({ ...sleep('poll', 3_600_000), occurrence: 2 }, 0));
    run.move();
    expect(run.view()).toMatchObject({ state: 'RETRYING', error: 'down' });
    expect(run.view()?.dueAt).toBeGreaterThan(run.nowMs);
    run.toRun('RETRY');
    const next = run.attempt();
    expect([next.journal.settled.length, next.journal.open?.entries.map(({ occurrence }) => occurrence)]).toEqual([2, [1]]);
    run.park(next, ruled({ ...step('poll'), occurrence: 2 }, 0));
    run.toRun('RETRY');
    expect(run.view()?.state).toBe('SLEEPING');
  });

  test('sleeps after a failure that its handler has caught', () => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), failed('poll'), ruled(sleep('poll', 1e9), 1));
    run.toRun('RETRY');
    expect(run.view()).toMatchObject({ state: 'SLEEPING', error: '' });
  });

  test('keeps the message only of the last failed attempt of a step', () => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    const failureMessage = 'x'.repeat(900_000);
    for (const occurrence of [1, 2, 3])
      expect(run.write(job, [failed('poll', { value: RETRIED, occurrence, failureMessage })])).toEqual(['poll Error']);
    run.end(job, 'YIELD');
    expect(run.attempt().journal.settled.map(({ failure }) => failure?.message.length)).toEqual([0, 0, 900_000]);
  });

  test.each([false, true])('gets the code of the failure that has ended its child, whose steps are undone: %s', (hasUndo) => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), ruled(callJob()));
    const child = run.attempt('child');
    const before = hasUndo ? [ruled(UNDO), undoable('hold')] : [];
    const entries = [...before, failed('other', { failureCode: 'E1' }), failed('pay', { failureCode: 'E42' })];
    run.write(child, entries, { failedSteps: [{ name: 'pay', occurrence: 1 }] });
    run.end(child, 'FAIL', { errorMessage: 'declined' });
    for (const undoing of run.offered('child')) run.write(undoing, [step('hold (undo)'), UNDONE]);
    expect(run.attempt().journal.settled[0]?.failure).toEqual({ type: 'Failed', message: 'declined', code: 'E42' });
  });

  const race = (entry: NewEntry): NewEntry => ({ ...entry, races: ['race'], decidesRace: true });

  test.each([
    ['are open', [callJob(), { ...part(2, 2) }], 3],
    ['have lost a race', [race(callJob()), race(sleep('limit', 500))], 1],
    ['have timed out', [callJob({ timeoutMs: 500 })], 1],
  ] as const)('is undone after its children that %s', (_, calls, count) => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), ruled(UNDO), undoable('net'), ...calls);
    for (const child of run.offered('child')) run.park(child, ruled(UNDO), undoable('vm'), sleep('nap', 1e9));
    run.move();
    run.toRun('CANCEL');
    expect(run.offered()).toEqual([]);
    run.move();
    const children = run.offered('child');
    expect(children).toHaveLength(count);
    for (const child of children) {
      expect(run.offered()).toEqual([]);
      run.write(child, [step('vm (undo)'), UNDONE]);
    }
    run.write(run.attempt(), [step('net (undo)'), UNDONE]);
    expect(run.leftovers()).toEqual([]);
  });
});
