/** The engine's rules for mailboxes, restarts, undos, fan-outs and staying. */
import { describe, expect, test } from 'vitest';
import { randomNumbersOf } from '../../../broker/src/core/engine/processing/random-numbers.ts';
import { sleep, step } from '../../../broker/src/core/engine/testing/journal.suite.ts';
import { jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { type Attempt, callJob, part, RunEngines, receive, restart, textsOf, UNDO, UNDONE, undoable } from './run-engines.ts';

const NAP = sleep('nap', 1e9);
const FAILS = { failsWhenExhausted: true, attempts: 2 };
const MODES = ['restarted', 'moved'] as const;

interface Message {
  readonly name: string;
  readonly n: number;
}

/** A handler that races receives against sleeps, and what it should see by a model of two lists. */
class MailboxModel {
  readonly #run: RunEngines;
  #job: Attempt;
  #unread: Message[] = [];
  #taken: Message[] = [];

  constructor(run: RunEngines) {
    this.#run = run;
    this.#job = this.#begin();
  }

  send(n: number, name: string): void {
    for (const _repeat of [1, 2]) this.#run.send(n, { messageName: name, requestId: `r${n}` });
    this.#unread.push({ name, n });
  }

  race(n: number, names: string[]): void {
    const message = this.#unread.find(({ name }) => names.includes(name));
    if (message === undefined) {
      expect(this.#run.park(this.#job, receive(`r${n}`, -1, names), sleep(`s${n}`, 1_500)).at(-1)).toBe('parked');
      for (const _second of [1, 2]) this.#run.move();
      this.#job = this.#run.attempt();
      return;
    }
    expect(this.#run.write(this.#job, [receive(`r${n}`, 0, names)], { park: true })[0]).toBe(`r${n} ${message.n}`);
    this.#unread = this.#unread.filter((one) => one !== message);
    this.#taken.push(message);
  }

  /** A retry puts the messages back, and a restart does not. */
  again(isRetry: boolean): void {
    if (isRetry) this.#run.end(this.#job, 'FAIL');
    else this.#run.write(this.#job, [restart()]);
    this.#run.move();
    if (isRetry) this.#run.toRun('RETRY', { fromStep: 'top' });
    this.#unread = [...this.#unread, ...(isRetry ? this.#taken : [])].sort((one, other) => one.n - other.n);
    this.#taken = [];
    this.#job = this.#begin();
    expect([this.#job.seen, this.#run.view()?.unreadMessages]).toEqual([['top'], this.#unread.length]);
  }

  #begin(): Attempt {
    const job = this.#run.attempt();
    this.#run.write(job, [step('top')]);
    return job;
  }
}

describe.each(MODES)('the mailbox of a run that is %s', (mode) => {
  test('gives each message once and in order', () => {
    const seed = MODES.indexOf(mode) + 1;
    const [run, random] = [new RunEngines(mode), randomNumbersOf(seed, Uint8Array.of(seed))];
    const model = new MailboxModel(run);
    for (let n = 1; n <= 60; n++) {
      const [choice, name] = [random(), random() < 0.5 ? 'a' : 'b'];
      if (choice < 0.35) model.send(n, name);
      else if (choice < 0.85) model.race(n, choice < 0.5 ? ['a', 'b'] : [name]);
      else model.again(choice < 0.92);
    }
    run.send(0, { messageName: 'never' });
    run.toRun('CANCEL');
    expect(run.leftovers()).toEqual([]);
  });

  test('keeps a message for an overtaken receive beyond its time-out, until the handler is seen to wait', () => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), receive('mail', 2_000), sleep('short', 500));
    run.move();
    run.send(1);
    run.move();
    run.move();
    const job = run.attempt();
    expect([[...job.seen], run.write(job, [], { park: true }), run.write(job, [receive('poll', 0)])]).toEqual([
      ['short'],
      ['mail 1'],
      ['poll'],
    ]);
  });
});

test('a receive loses to no mark, no repeated try, and no step that was running already', () => {
  const run = new RunEngines('plain');
  const job = run.attempt();
  run.write(job, [receive('mail'), step('holder', '', { occurrence: 1_000_000 }), UNDO]);
  run.write(job, [step('try', '{"retried":true}', { isFailed: true }), sleep('try', 0)]);
  expect([step('one'), step('beside', '', { durationMs: 100 }), step('next')].map((entry) => run.write(job, [entry]))).toEqual([
    ['one'],
    ['beside'],
    ['next', 'mail Lost'],
  ]);
  run.end(job, 'FAIL');
  run.toRun('RETRY');
  expect(run.attempt().seen.at(-1)).toBe('mail Lost');
});

test('a full mailbox refuses, and a message that does not fit the journal stays', () => {
  const run = new RunEngines('plain');
  const send = (length: number) => run.send(0, { variables: `{"a":"${'x'.repeat(length)}"}` })?.rejectionType;
  expect([1e6, 1e6, 1e6, 11e5, 1e6, 1e6].map(send).slice(3)).toEqual(['INVALID_ARGUMENT', 'NULL_VAL', 'INVALID_STATE']);
  const job = run.attempt();
  expect([...['x', 'y', 'z'].flatMap((name) => run.write(job, [receive(name)])), run.view()?.unreadMessages]).toEqual([
    'x',
    'y',
    'z JournalFull',
    2,
  ]);
});

test('a message that may enqueue goes to a successor of a run that completes beside it, until one takes none', () => {
  const run = new RunEngines('restarted', {}, 'ada');
  const orEnqueue = { input: '{"second":1}', tags: [], options: jobOptions.complete({ idScope: 'job.work' }) };
  const byId = { bpmnProcessId: 'job.work', businessId: 'ada', messageName: 'a', orEnqueue };
  const send = (n: number) => run.give('RUN', 'SEND', -1, { ...byId, variables: `{"n":${n}}`, requestId: `r${n}` });
  const first = run.attempt();
  expect([send(1), send(2)]).toMatchObject(Array(2).fill({ key: run.key, value: { isEnqueued: false } }));
  run.end(first, 'COMPLETE', { variables: '{"total":7}' });
  expect([run.view(), run.values('millrace:result')]).toEqual([undefined, ['{"total":7}']]);
  const second = run.attempt();
  expect([second.variables, run.write(second, [receive('mail')])]).toEqual(['{"second":1}', ['mail 1']]);
  run.write(second, [restart()]);
  run.end(run.attempt(), 'COMPLETE');
  run.end(run.attempt(), 'COMPLETE');
  expect([run.offered(), send(3), send(3)]).toMatchObject([[], ...Array(2).fill({ value: { isEnqueued: true } })]);
  run.end(run.attempt(), 'COMPLETE');
  expect([run.offered(), run.leftovers()]).toEqual([[], []]);
});

describe.each(MODES)('a run that is %s', (mode) => {
  test('restarts without its attempts, checkpoints, job id, children and undos', () => {
    const run = new RunEngines(mode, FAILS);
    run.end(run.attempt(), 'FAIL', { retries: 1, variables: '{"page":3}' });
    run.move();
    run.move();
    const old = run.attempt();
    expect(run.write(old, [UNDO, undoable('hold'), callJob(), NAP, restart('{"month":2}')])).toEqual(['parked']);
    const job = run.attempt();
    expect([job.variables, job.retries, Object.keys(job.customHeaders), job.key === old.key]).toEqual([
      '{"month":2}',
      2,
      ['millrace:backoff'],
      false,
    ]);
    run.toRun('CANCEL');
    expect([run.view(), run.offered('child'), run.leftovers()]).toEqual([undefined, [], []]);
  });

  test('is undone before it fails, but not for negative retries, and a failing undo is an incident', () => {
    const run = new RunEngines(mode, FAILS);
    const job = run.attempt();
    run.write(job, [UNDO, undoable('hold'), NAP]);
    run.end(job, 'FAIL', { retries: -1 });
    expect(run.view()).toMatchObject({ state: 'FAILED', isUndoing: false });
    run.toRun('RETRY');
    run.end(run.attempt(), 'FAIL', { errorMessage: 'declined' });
    run.move();
    const undo = run.attempt();
    expect(undo).toMatchObject({ retries: 2, journal: { undoing: true, settled: [{}, { hasUndo: true }, { name: 'millrace:undoing' }] } });
    run.end(undo, 'FAIL');
    expect([run.view()?.state, run.count('RUN', 'FAILED'), run.toRun('RETRY', { fromStep: 'hold' })?.rejectionType]).toEqual([
      'FAILED',
      0,
      'INVALID_STATE',
    ]);
    run.toRun('RETRY');
    expect(run.write(run.attempt(), [step('hold (undo)'), UNDONE])).toEqual(['parked']);
    expect([run.records.findLast(({ record }) => record.valueType === 'RUN')?.record, run.leftovers()]).toMatchObject([
      { intent: 'FAILED', value: { errorMessage: 'declined' } },
      [],
    ]);
  });

  test('wakes once for a fan-out, whose outcomes have the order of the inputs and outlast a retry', () => {
    const run = new RunEngines(mode);
    const first = run.attempt();
    run.write(first, [part(9, 3, 0, 4)]);
    run.end(first, 'YIELD');
    const job = run.attempt();
    for (const _repeat of [1, 2]) run.write(job, [part(7, 3, 0, 2)]);
    expect([job.journal.open, run.offered('child'), run.write(job, [part(7, 3, 5)])]).toEqual([
      undefined,
      [],
      [expect.stringContaining('from 2 on')],
    ]);
    run.park(job, part(7, 3, 2));
    for (const count of [3, 3, 1]) {
      run.move();
      const children = run.offered('child');
      expect([children.length, run.offered()]).toEqual([count, []]);
      for (const child of children.reverse())
        run.end(child, child.variables.includes('4') ? 'FAIL' : 'COMPLETE', { variables: child.variables });
    }
    const reporting = run.attempt();
    run.write(reporting, [], { failedSteps: [{ name: 'report', occurrence: 1 }] });
    run.end(reporting, 'FAIL');
    run.move();
    run.toRun('RETRY');
    const last = run.attempt();
    const read = (leaseToken: string) =>
      textsOf(run.give('JOURNAL', 'READ', last.key, { leaseToken, known: 1, fanOutNumber: last.journal.settled[0]?.fanOut?.number ?? 0 }));
    expect([read(last.leaseToken), read(job.leaseToken)]).toEqual([
      ['1', '2', '3', 'Failed', '5', '6'],
      [expect.stringContaining('another attempt')],
    ]);
    run.end(last, 'COMPLETE');
    expect(run.leftovers()).toEqual([]);
  });

  test('keeps the inputs and outcomes of a fan-out that is too large for a page', () => {
    const run = new RunEngines(mode);
    const inputs = [0, 1, 2, 3].map((n) => JSON.stringify({ n, text: 'x'.repeat(300_000) }));
    run.park(run.attempt(), { ...part(4, 1), inputs });
    for (const input of inputs) {
      run.move();
      const child = run.attempt('child');
      expect(child.variables === input).toBe(true);
      run.end(child, 'COMPLETE', { variables: input });
    }
    const last = run.attempt();
    expect(textsOf(run.give('JOURNAL', 'READ', last.key, { known: 1, fanOutNumber: 1 }))).toEqual(['1', '2', '3']);
    run.end(last, 'COMPLETE');
    expect(run.leftovers()).toEqual([]);
  });
});

test('the end of a fan-out starts no more children, and undoes those that run', () => {
  const run = new RunEngines('restarted');
  const job = run.attempt();
  expect(run.write(job, [{ ...part(0, 1), name: 'none' }, part(250, 8), NAP])).toEqual(['none']);
  run.end(job, 'YIELD');
  expect(run.attempt().journal.open?.entries).toMatchObject([{ name: 'all', fanOut: { total: 250 } }]);
  run.park(run.offered('child')[7] as Attempt, UNDO, undoable('hold'), NAP);
  run.toRun('CANCEL');
  run.write(run.attempt('child'), [UNDONE]);
  expect([run.count('JOB', 'CREATED'), run.leftovers()]).toEqual([9, []]);
});

test.each(['COMPLETE', 'FAIL', 'THROW_ERROR', 'YIELD', 'park'] as const)(
  'a canceled run keeps its running step, and is undone after %s',
  (end) => {
    const run = new RunEngines('restarted');
    const job = run.attempt();
    run.write(job, [UNDO]);
    for (const _repeat of [1, 2]) run.toRun('CANCEL');
    expect([run.offered(), run.write(job, [undoable('hold'), callJob()]), run.send(1)?.rejectionType]).toEqual([
      [],
      ['millrace:undoing', 'hold'],
      'NOT_FOUND',
    ]);
    if (end === 'park') run.park(job, restart());
    else run.end(job, end);
    // This worker knows nothing of undoing.
    run.end(run.attempt(), 'COMPLETE');
    expect(run.view()).toMatchObject({ state: 'FAILED', isUndoing: true, error: expect.stringContaining('Upgrade the workers') });
    run.toRun('CANCEL');
    expect([run.view(), run.leftovers()]).toEqual([undefined, []]);
  },
);

test('a run ends at once without a step to undo, and by CancelProcessInstance', () => {
  const [empty, forced] = [new RunEngines('plain'), new RunEngines('plain')];
  empty.park(empty.attempt(), UNDO, NAP);
  empty.toRun('CANCEL');
  forced.park(forced.attempt(), UNDO, undoable('hold'), NAP);
  forced.give('PROCESS_INSTANCE', 'CANCEL', forced.key);
  expect([empty.leftovers(), forced.leftovers()]).toEqual([[], []]);
});

test.each(['REPLACE', 'KEEP', 'FAIL'] as const)('the next run of an id waits for the undo, with %s', (ifExists) => {
  const run = new RunEngines('restarted', {}, 'ada');
  run.park(run.attempt(), UNDO, undoable('hold'), NAP);
  if (ifExists !== 'REPLACE') run.toRun('CANCEL');
  const next = run.enqueue({ ifExists }, 'ada');
  run.write(run.attempt(), [UNDONE]);
  expect([run.attempt().processInstanceKey, run.enqueue({}, 'ada')]).toEqual([next, -1]);
});

test('a called run is undone after its time-out, and before its caller gets its error', () => {
  const run = new RunEngines('restarted');
  run.park(run.attempt(), callJob({ timeoutMs: 1_000, tags: ['late'] }));
  const late = run.attempt('child');
  run.park(late, UNDO, undoable('hold'), NAP);
  run.pass(1);
  run.write(run.attempt('child'), [UNDONE]);
  run.park(run.attempt(), callJob({ occurrence: 2, timeoutMs: 1e6 }));
  const child = run.attempt('child');
  run.write(child, [UNDO, undoable('hold')]);
  run.end(child, 'THROW_ERROR', { errorCode: 'NO', variables: '{"n":1}' });
  expect([late.tags, run.offered()]).toEqual([['late'], []]);
  run.write(run.attempt('child'), [UNDONE]);
  expect([run.attempt().seen, run.leftovers().includes('timers')]).toEqual([['call TimeoutError', 'call 1 BpmnError'], false]);
});

describe('a handler that may stay', () => {
  const STAYS = { park: true, stayMs: 2_000 };

  test.each<[string, (run: RunEngines) => unknown, string[]]>([
    ['a message', (run) => run.send(1), ['mail 1']],
    ['its time', (run) => run.pass(2), []],
    ['the end of its job', (run) => run.toRun('CANCEL'), []],
    ['a move', (run) => run.move(), []],
  ])('is answered after %s', (_cause, cause, expected) => {
    const run = new RunEngines('moved');
    expect(run.write(run.attempt(), [receive('mail')], STAYS)).toEqual(['held']);
    cause(run);
    expect(run.answers.filter(({ valueType }) => valueType === 'JOURNAL').map(textsOf)).toEqual([expected]);
  });

  test('is parked when its progress renews its attempts', () => {
    const run = new RunEngines('plain', FAILS);
    run.end(run.attempt(), 'FAIL', { retries: 1 });
    run.pass(2);
    expect(run.write(run.attempt(), [receive('mail')], STAYS)).toEqual(['parked']);
  });

  test('is parked for a long sleep, and under a suspension', () => {
    const [asleep, suspended] = [new RunEngines('plain'), new RunEngines('plain')];
    const job = suspended.attempt();
    suspended.suspend(suspended.key);
    expect([asleep.write(asleep.attempt(), [NAP], STAYS), suspended.write(job, [receive('mail')], STAYS)]).toEqual([
      ['parked'],
      ['parked'],
    ]);
  });
});
