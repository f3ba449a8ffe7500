/** The engine's rules for the format of a journal, handing back, races, marks and retries. */
import { describe, expect, test } from 'vitest';
import { sleep, step, wait } from '../../../broker/src/core/engine/testing/journal.suite.ts';
import { FORMAT } from '../../../broker/src/core/protocol/values/job-options.ts';
import { type NewEntry, RETRIED } from '../../../broker/src/core/protocol/values/journal.ts';
import { type Attempt, callJob, part, RunEngines, receive, restart, UNDO, UNDONE, undoable } from './run-engines.ts';

const ruled = (entry: NewEntry, beganAfter = -1): NewEntry => ({ ...entry, edition: FORMAT, beganAfter });
const racing = (entry: NewEntry, races = ['race'], decidesRace = true): NewEntry => ({ ...ruled(entry), races, decidesRace });
const failed = (name: string, more: Partial<NewEntry> = {}): NewEntry => step(name, '', { isFailed: true, failureType: 'Error', ...more });
const named = (name: string, occurrence = 1) => [{ name, occurrence }];

describe.each(['restarted', 'moved'] as const)('a run that is %s', (mode) => {
  test('keeps the rules of its first entry until it restarts', () => {
    const run = new RunEngines(mode);
    const first = run.attempt();
    expect(first.journal.edition).toBeUndefined();
    run.park(first, sleep('nap', 500));
    run.move();
    run.write(run.attempt(), [ruled(step('later')), restart()]);
    const second = run.attempt();
    expect(second.journal.edition).toBeUndefined();
    run.park(second, ruled(sleep('nap', 500)), ruled(receive('mail')));
    run.move();
    const { journal, seen } = run.attempt();
    expect([journal.edition, seen, journal.open?.entries.map(({ name }) => name)]).toEqual([FORMAT, ['nap'], ['mail']]);
  });

  test('says that a journal with only an open entry has format 0', () => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    run.write(job, [sleep('nap', 1e9)]);
    run.end(job, 'YIELD');
    run.move();
    expect(run.attempt().journal.edition).toBe(0);
  });

  test('is not given to a worker of format 0, and uses no attempt for that', () => {
    const run = new RunEngines(mode, { attempts: 1 });
    run.park(run.attempt(), ruled(sleep('nap', 500)));
    run.move();
    expect([run.offered('work', { journalEdition: 0, leavesUnfit: true }), run.view()?.lacksWorker]).toEqual([[], false]);
    expect(run.offered('work', { journalEdition: 0 })).toEqual([]);
    expect(run.view()).toMatchObject({ state: 'WAITING', lacksWorker: true, attempt: 1, error: expect.stringContaining('Upgrade') });
    run.move();
    expect(run.attempt()).toMatchObject({ retries: 1, seen: ['nap'] });
  });

  test('is handed back for ever longer pauses, until a worker goes on', () => {
    const run = new RunEngines(mode, { attempts: 1 });
    let job = run.attempt();
    run.write(job, [ruled(step('one'))]);
    const waits: number[] = [];
    for (let count = 0; count < 10; count++) {
      for (const _repeat of [1, 2]) expect(run.write(job, [], { handBack: 'no patch' })).toEqual(['parked']);
      expect(run.view()).toMatchObject({ state: 'WAITING', lacksWorker: true, error: 'no patch', attempt: 1 });
      let [offered, seconds] = [run.offered(), 0];
      for (; offered.length === 0; offered = run.offered(), seconds++) run.move();
      waits.push(seconds);
      job = offered[0] as Attempt;
    }
    expect([waits[0], (waits[9] ?? 0) >= 3, job.retries]).toEqual([1, true, 1]);
    run.park(job, ruled(sleep('nap', 500)));
    run.move();
    expect(run.view()).toMatchObject({ state: 'WAITING', lacksWorker: false });
  });

  test('keeps several receives open, whatever happens beside them', () => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), ruled(receive('legal', -1, ['a'])), ruled(receive('finance', -1, ['b'])));
    run.send(1);
    run.move();
    expect(run.park(run.attempt(), ruled(step('notify')))).toEqual(['notify', 'parked']);
    run.send(2, { messageName: 'b' });
    expect(run.attempt().seen).toEqual(['legal 1', 'notify', 'finance 2']);
  });

  test('withdraws the losers of a race with its winner, and no others', () => {
    const run = new RunEngines(mode);
    const members = [receive('stop'), receive('twin'), sleep('limit', 5_000), wait('paid'), callJob(), part(3, 2)];
    run.park(run.attempt(), ...members.map((entry) => racing(entry)), racing(receive('other', -1, ['b']), ['second']));
    run.move();
    run.send(1);
    run.send(2);
    run.move();
    const job = run.attempt();
    expect(job.seen).toEqual(['stop 1', 'twin Lost', 'limit Lost', 'paid Lost', 'call Lost', 'all Lost']);
    expect([run.view()?.unreadMessages, run.offered('child'), job.journal.open?.entries.length]).toEqual([1, [], 1]);
    expect(run.write(job, [racing(receive('late')), racing(step('slow'))])).toEqual(['late Lost', 'slow']);
    run.end(job, 'COMPLETE');
    expect(run.leftovers()).toEqual([]);
  });

  test('lets an inner race be decided without the outer one, which a step then wins', () => {
    const run = new RunEngines(mode);
    const inner = ['outer', 'inner'];
    run.park(run.attempt(), racing(receive('stop'), ['outer']), racing(sleep('a', 500), inner), racing(sleep('b', 1e9), inner));
    run.move();
    const job = run.attempt();
    expect(job.seen).toEqual(['a', 'b Lost']);
    expect(run.write(job, [racing(step('work'), ['outer'], false), racing(step('end'), ['outer'])])).toEqual(['work', 'end', 'stop Lost']);
  });

  test('gets no new attempts for work before the step that has failed, but for passing it', () => {
    const run = new RunEngines(mode, { attempts: 5, backoffFromMs: 0, backoffToMs: 0 });
    const failAt = (name: string, ...entries: NewEntry[]): number => {
      const job = run.attempt();
      run.write(job, entries, { failedSteps: named(name) });
      run.end(job, 'FAIL', { retries: job.retries - 1 });
      run.move();
      return job.retries;
    };
    const retries = [1, 2, 3].map((attempt) => failAt('charge', step(`quote-${attempt}`)));
    expect([...retries, failAt('ship', step('charge')), run.attempt().retries]).toEqual([5, 4, 3, 2, 4]);
  });

  test('gets an incident after its other undos if the outcome of a step is lost, which only a cancellation ends', () => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    run.write(job, [UNDO], { startedSteps: named('book') });
    run.write(job, [undoable('book')], { startedSteps: named('hold') });
    run.end(job, 'YIELD');
    run.move();
    run.toRun('CANCEL');
    expect(run.write(run.attempt(), [step('book (undo)'), UNDONE])).toEqual(['parked']);
    run.move();
    expect(run.view()).toMatchObject({ state: 'FAILED', error: expect.stringContaining("lost for 'hold'.") });
    run.toRun('RETRY');
    expect(run.write(run.attempt(), [UNDONE])).toEqual(['parked']);
    run.move();
    expect(run.view()).toMatchObject({ state: 'FAILED', error: expect.stringContaining("lost for 'hold'.") });
    run.toRun('CANCEL');
    expect(run.leftovers()).toEqual([]);
  });

  test.each([
    ['ends', [undoable('hold')], {}, undefined],
    ['fails', [], { failedSteps: named('hold') }, undefined],
    ['is aborted', [], { abortedSteps: named('hold') }, undefined],
    ['is lost', [], {}, 'FAILED'],
  ] as const)('is canceled while its only step with an undo runs, which %s', (_, entries, marks, state) => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    run.write(job, [UNDO], { startedSteps: named('hold') });
    run.toRun('CANCEL');
    run.write(job, entries, { ...marks, startedSteps: named('too late') });
    run.end(job, 'YIELD');
    for (const undoing of run.offered()) run.write(undoing, [UNDONE]);
    expect(run.view()?.state).toBe(state);
  });

  test.each([
    ['a bad release', [], 'a bad release'],
    ['another step', named('pay'), "lost for 'hold'."],
  ])('that fails for %s after the outcome of its only step with an undo was lost, has an incident', (_, failedSteps, error) => {
    const run = new RunEngines(mode, { failsWhenExhausted: true });
    const job = run.attempt();
    run.write(job, [UNDO], { startedSteps: named('hold') });
    run.write(job, [], { failedSteps });
    run.end(job, 'FAIL', { errorMessage: 'a bad release' });
    run.move();
    for (const undoing of run.offered()) run.write(undoing, [UNDONE]);
    expect(run.view()).toMatchObject({ state: 'FAILED', error: expect.stringContaining(error) });
  });

  test.each([
    ['is not undone in format 2027', ruled, false],
    ['is undone in format 0', (entry: NewEntry) => entry, true],
  ])('that keeps crashing its workers %s', (_, rules, isUndone) => {
    const run = new RunEngines(mode, { failsWhenExhausted: true });
    const [job] = run.offered('work', { lostLeasesMax: 1, timeout: 500 });
    run.write(job as Attempt, [rules(UNDO), rules(undoable('book'))]);
    run.pass(1);
    run.move();
    expect(run.view()?.state).toBe(isUndone ? 'WAITING' : 'FAILED');
    if (!isUndone) run.toRun('RETRY');
    expect(run.attempt().seen.includes('millrace:undoing')).toBe(isUndone);
  });

  const failAndRetry = (entries: readonly NewEntry[], cause: string): readonly [RunEngines, string | undefined] => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    run.write(job, entries, { failedSteps: named(cause) });
    run.end(job, 'FAIL');
    run.move();
    return [run, run.toRun('RETRY')?.rejectionReason];
  };

  test('reopens a failure with all its tries, although a sibling has ended later', () => {
    const tries = [failed('credit', { value: RETRIED }), sleep('credit', 0), failed('credit', { occurrence: 2 }), step('sibling')];
    const [run] = failAndRetry([ruled(step('debit'), 0), ...tries.map((entry) => ruled(entry, 1))], 'other');
    expect(run.attempt()).toMatchObject({ seen: ['debit', 'sibling'], journal: { edition: FORMAT } });
  });

  test('keeps an earlier sleep with the name of the failed step', () => {
    const [run] = failAndRetry([ruled(sleep('poll', 0), 0), ruled(step('next'), 1), ruled(failed('poll'), 2)], 'poll');
    expect(run.attempt().seen).toEqual(['poll', 'next']);
  });

  test('gives the functions of a race one message at a time, so the loser takes none', () => {
    const run = new RunEngines(mode);
    for (const [n, messageName] of ['a', 'b'].entries()) run.send(n, { messageName });
    const job = run.attempt();
    const waits = ['a', 'b'].map((name) => racing(receive(name, -1, [name]), ['race'], false));
    expect(run.write(job, waits)).toEqual(['a 0']);
    expect(run.write(job, [racing(step('end')), ruled(receive('later', -1, ['b']))])).toEqual(['end', 'b Lost', 'later 1']);
  });

  test('gives a race its second message when the handler goes on after the first', () => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), ...['a', 'b'].map((name) => racing(receive(name, -1, [name]), ['race'], false)));
    for (const [n, messageName] of ['a', 'b'].entries()) run.send(n, { messageName });
    run.move();
    const job = run.attempt();
    expect(job.seen).toEqual(['a 0']);
    expect(run.write(job, [racing(step('work'), ['race'], false)])).toEqual(['work', 'b 1']);
  });

  test('reopens the losers of a failure', () => {
    const [run] = failAndRetry([ruled(step('top')), racing(receive('stop')), racing(failed('work'))], 'work');
    expect(run.attempt().seen).toEqual(['top']);
  });

  test('asks for a step when the handler has acted on the failure', () => {
    const [run, refusal] = failAndRetry([ruled(step('debit'), 0), ruled(failed('credit'), 1), ruled(step('refund'), 2)], 'credit');
    expect(refusal).toContain('fromStep');
    run.toRun('RETRY', { fromStep: 'debit' });
    expect(run.attempt().seen).toEqual([]);
  });

  test('asks for a step when the handler has acted on the outcomes of a fan-out, and then thrown one', () => {
    const [, refusal] = failAndRetry([ruled(part(0, 1), 0), ruled(step('refund'), 1)], 'all');
    expect(refusal).toContain('fromStep');
  });

  test('reopens a clean-up that has failed, but not the failure that it follows', () => {
    const [run] = failAndRetry([ruled(failed('credit'), 0), ruled(failed('refund'), 1)], 'refund');
    expect(run.attempt().seen).toEqual(['credit Error']);
  });
});
