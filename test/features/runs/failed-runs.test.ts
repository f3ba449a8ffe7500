/** Tests how an engine keeps failed runs: in checked engines that also restart, page everything out, and move the run. */

import { describe, expect, test, vi } from 'vitest';
import type { Engine } from '../../../broker/src/core/engine/engine.ts';
import type { Step } from '../../../broker/src/core/engine/processing/step.ts';
import { ENVELOPE_MEMBER } from '../../../broker/src/core/feel/envelope.ts';
import type { Value } from '../../../broker/src/core/protocol/value-types.ts';
import { jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { runView } from '../../../broker/src/core/protocol/values/run.ts';
import { callJob, RunEngines, UNDO, undoable } from './run-engines.ts';

const FAILS = { failsWhenExhausted: true };
const WORK = { bpmnProcessId: 'job.work' };

function answerOf(engines: RunEngines, asked: Partial<Value<'FAILED_RUN'>>): Value<'FAILED_RUN'> {
  const answer = engines.give('FAILED_RUN', 'GET', -1, asked);
  if (answer?.valueType !== 'FAILED_RUN' || answer.recordType !== 'EVENT') throw new Error(answer?.rejectionReason);
  return answer.value;
}

const keptKeys = (engines: RunEngines): number[] => answerOf(engines, { cursor: 0 }).found.map((run) => run.processInstanceKey);
const keyWithId = (engines: RunEngines, businessId: string): number | undefined =>
  answerOf(engines, { ...WORK, view: runView.complete({ businessId }) }).found[0]?.processInstanceKey;
const nextKeyOf = (engines: RunEngines, processInstanceKey: number): bigint | undefined =>
  answerOf(engines, { processInstanceKey }).found[0]?.nextKey;

function failAll(engines: RunEngines, type = 'work'): void {
  for (const job of engines.offered(type)) engines.end(job, 'FAIL', { errorMessage: 'down' });
}

test.each(['plain', 'restarted', 'moved'] as const)('a failed run stays with all that a retry needs: %s', (mode) => {
  const engines = new RunEngines(mode, { ...FAILS, attempts: 3, priority: 2 });
  const job = engines.attempt();
  engines.write(job, [newEntry.complete({ name: 'pay', value: '{"n":1}', durationMs: 0 })]);
  engines.end(job, 'YIELD');
  engines.send(7);
  engines.move();
  failAll(engines);
  expect([engines.view(), engines.leftovers()]).toEqual([undefined, []]);
  expect(answerOf(engines, { processInstanceKey: engines.key, withJournal: true }).found).toMatchObject([
    {
      view: { type: 'work', state: 'FAILED', input: '{"first":1}', error: 'down' },
      options: { ...FAILS, attempts: 3, priority: 2 },
      entries: [
        { name: 'pay', value: '{"n":1}', order: 1 },
        { form: 'MESSAGE', value: '{"name":"a","data":{"n":7}}' },
      ],
    },
  ]);
});

describe.each(['plain', 'restarted'] as const)('%s', (mode) => {
  test('each run goes when its own keep ends, but not within 30 seconds', () => {
    const engines = new RunEngines(mode, { ...FAILS, keepFailedMs: 100_000 }, 'a');
    const [short, unset] = [engines.enqueue({ ...FAILS, keepFailedMs: 0 }, 'b'), engines.enqueue(FAILS, 'c')];
    failAll(engines);
    const after = (seconds: number): number[] => (engines.pass(seconds), keptKeys(engines));
    expect([after(28), after(4), after(70)]).toEqual([[engines.key, short, unset], [engines.key, unset], [unset]]);
  });

  test("a run's keep does not extend the broker's", () => {
    const engines = new RunEngines(mode, { ...FAILS, keepFailedMs: 60 * 86_400_000 }, 'a');
    failAll(engines);
    const afterDays = (days: number): number[] => (engines.pass(days * 86_400), keptKeys(engines));
    expect([afterDays(29), afterDays(2)]).toEqual([[engines.key], []]);
  });

  test('an id names a failed run only until a later run has it', () => {
    const engines = new RunEngines(mode, FAILS, 'a');
    failAll(engines);
    expect([keyWithId(engines, 'a'), keyWithId(engines, 'b')]).toEqual([engines.key, undefined]);
    const second = engines.enqueue(FAILS, 'a');
    expect(keyWithId(engines, 'a')).toBeUndefined();
    failAll(engines);
    expect(keyWithId(engines, 'a')).toBe(second);
    const [third] = [engines.enqueue(FAILS, 'a'), engines.enqueue({ ...FAILS, ifExists: 'AFTER' }, 'a')];
    failAll(engines);
    engines.end(engines.attempt(), 'COMPLETE');
    expect([keyWithId(engines, 'a'), keptKeys(engines)]).toEqual([undefined, [engines.key, second, third]]);
  });

  test('a later run outdates a failed one, unless it is canceled', () => {
    const engines = new RunEngines(mode, FAILS, 'a');
    const isOutdated = () => answerOf(engines, { processInstanceKey: engines.key }).found[0]?.isOutdated;
    failAll(engines);
    const canceled = engines.enqueue(FAILS, 'a');
    expect(isOutdated()).toBe(true);
    engines.give('RUN', 'CANCEL', canceled, { processInstanceKey: canceled });
    expect(isOutdated()).toBe(false);
    engines.enqueue(FAILS, 'a');
    engines.end(engines.attempt(), 'COMPLETE');
    expect(isOutdated()).toBe(true);
  });

  test('past the limit the oldest go, after a warning', () => {
    const engines = new RunEngines(mode, FAILS, 'a', { failedRunBytesMax: 5_000 });
    const keys = [engines.key, ...['b', 'c', 'd', 'e', 'f'].map((id) => engines.enqueue(FAILS, id))];
    const steps = vi.spyOn(engines.engines[0] as Engine, 'process');
    const warnings = engines.offered().map((job) => {
      steps.mockClear();
      engines.end(job, 'FAIL');
      const effects = steps.mock.results.flatMap(({ value }) => (value as Step).effects);
      return effects.flatMap((effect) => (effect.kind === 'failedRunsPileUp' ? [effect.bytes > effect.bytesMax] : []));
    });
    expect(warnings).toEqual([[], [], [], [false], [true], [true]]);
    expect(keptKeys(engines)).toEqual(keys.slice(2));
  });

  test('past the limit, runs of format 2027 stay, and the type that fills it is refused until some go', () => {
    const kept = { ...FAILS, edition: 2027 };
    const engines = new RunEngines(mode, FAILS, 'a', { failedRunBytesMax: 12_000 });
    const ofOtherType = () =>
      engines.give('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, { bpmnProcessId: 'job.child', enqueued: jobOptions.complete(kept) });
    const keys = Array.from({ length: 11 }, (_, index) => engines.enqueue(kept, `id-${index}`));
    failAll(engines);
    expect(keptKeys(engines)).toEqual(keys);
    expect(engines.enqueue({ ...kept, delayMs: 60_000 }, 'below')).toBeGreaterThan(0);
    ofOtherType();
    failAll(engines, 'child');
    expect(keptKeys(engines)).toHaveLength(12);
    expect(engines.enqueue(kept, 'above')).toBe(-1);
    expect(ofOtherType()?.rejectionReason).toBe('');
    expect(engines.enqueue(FAILS, '')).toBe(-1);
    expect(engines.enqueue({ ...kept, retryOf: 1n }, '')).toBeGreaterThan(0);
    engines.give('RUN', 'DELETE', keys[0] ?? -1, WORK);
    expect(engines.enqueue(kept, 'above')).toBeGreaterThan(0);
  });

  test('a failed run takes each message once, but none while it is sealed or full', () => {
    const engines = new RunEngines(mode, FAILS, 'a');
    const send = (n: number, more = {}) => engines.send(n, { reachesFailed: true, ...more })?.rejectionReason;
    engines.send(1);
    failAll(engines);
    expect(engines.send(2)?.rejectionType).toBe('NOT_FOUND');
    expect([send(3, { requestId: 'r' }), send(3, { requestId: 'r' })]).toEqual(['', '']);
    expect(engines.toRun('SEAL')?.value).toMatchObject({ view: { unreadMessages: 2, input: '' } });
    engines.pass(600);
    expect(send(4)).toContain('is being retried');
    engines.pass(61);
    expect(send(5)).toBe('');
    const { entries = [] } = answerOf(engines, { processInstanceKey: engines.key, withJournal: true }).found[0] ?? {};
    expect(entries.map(({ value }) => JSON.parse(value).data.n)).toEqual([1, 3, 5]);
    const large = { variables: JSON.stringify({ text: 'x'.repeat(900_000) }) };
    expect([6, 7, 8, 9].map((n) => send(n, large))).toEqual(['', '', '', expect.stringContaining('it is full: retry or delete it')]);
  });

  test('a debounced run that has failed takes messages while an earlier run keeps its id', () => {
    const engines = new RunEngines(mode, { keepIdMs: 3_600_000 }, 'a');
    engines.end(engines.attempt(), 'COMPLETE');
    const key = engines.enqueue({ ...FAILS, debounceMs: 1, delayMs: 1 }, 'a');
    engines.pass(1);
    failAll(engines);
    const sent = engines.give('RUN', 'SEND', -1, { ...WORK, businessId: 'a', messageName: 'a', variables: '{}', reachesFailed: true });
    expect(sent).toMatchObject({ intent: 'SENT', key });
  });

  test('a retry takes back only its own seal', () => {
    const engines = new RunEngines(mode, FAILS, 'a');
    const isSealedAfter = (intent: 'SEAL' | 'UNSEAL', requestId: string): boolean => {
      engines.give('RUN', intent, engines.key, { requestId });
      return engines.send(1, { reachesFailed: true })?.rejectionReason !== '';
    };
    failAll(engines);
    expect(['a', 'b'].map((retry) => isSealedAfter('SEAL', retry))).toEqual([true, true]);
    expect(['b', 'b', 'c', 'a'].map((retry) => isSealedAfter('UNSEAL', retry))).toEqual([true, true, true, false]);
    isSealedAfter('SEAL', 'cut short');
    engines.pass(661);
    expect([isSealedAfter('SEAL', 'd'), isSealedAfter('UNSEAL', 'd')]).toEqual([true, false]);
    const many = Array.from({ length: 33 }, (_, index) => String(index));
    for (const retry of many) isSealedAfter('SEAL', retry);
    expect([...many, ''].every((retry) => isSealedAfter('UNSEAL', retry))).toBe(true);
  });

  test('a message that comes during the undo of a failure is kept for the retry', () => {
    const engines = new RunEngines(mode, FAILS, 'a');
    const job = engines.attempt();
    engines.write(job, [UNDO, undoable('pay')]);
    engines.end(job, 'FAIL');
    expect(engines.view()).toMatchObject({ isUndoing: true });
    expect([engines.send(1)?.rejectionType, engines.send(2, { reachesFailed: true })?.rejectionReason]).toEqual(['NOT_FOUND', '']);
    engines.end(engines.attempt(), 'FAIL');
    engines.toRun('CANCEL');
    const { entries = [] } = answerOf(engines, { processInstanceKey: engines.key, withJournal: true }).found[0] ?? {};
    expect(entries.filter(({ form }) => form === 'MESSAGE')).toMatchObject([{ value: '{"name":"a","data":{"n":2}}' }]);
  });

  test('the old key of any retried run leads to the new one for 30 days, however short its keep is', () => {
    const engines = new RunEngines(mode, { ...FAILS, keepFailedMs: 0 }, 'a');
    failAll(engines);
    const completed = engines.enqueue({ keepCompletedMs: 0 }, 'b');
    engines.end(engines.attempt(), 'COMPLETE');
    const keys = [engines.key, completed];
    for (const key of keys) engines.give('RUN', 'LINK', key, { ...WORK, otherKey: BigInt(key + 1_000) });
    const afterDays = (days: number) => (engines.pass(days * 86_400), keys.map((key) => nextKeyOf(engines, key)));
    expect([afterDays(29), afterDays(2)]).toEqual([keys.map((key) => BigInt(key + 1_000)), [undefined, undefined]]);
  });

  test('links displace only older links, and failed runs displace none', () => {
    const engines = new RunEngines(mode, FAILS, 'a', { failedRunBytesMax: 5_000, runLinksMax: 2 });
    const keys = [engines.key, ...['b', 'c', 'd'].map((id) => engines.enqueue(FAILS, id))];
    const [first = -1, second = -1, third = -1, fourth = -1] = keys;
    failAll(engines);
    for (const key of [fourth, second, third, third]) engines.give('RUN', 'LINK', key, { ...WORK, otherKey: 99n });
    expect(keys.map((key) => nextKeyOf(engines, key))).toEqual([-1n, 99n, 99n, undefined]);
    const later = ['e', 'f', 'g', 'h'].map((id) => engines.enqueue(FAILS, id));
    failAll(engines);
    expect([keptKeys(engines), [first, second, third].map((key) => nextKeyOf(engines, key))]).toEqual([later, [undefined, 99n, 99n]]);
  });

  test('a retry and a deletion leave no data, and end its references to objects', () => {
    const engines = new RunEngines(mode, FAILS, 'a');
    const variables = JSON.stringify({ file: { [ENVELOPE_MEMBER]: { object: 'ab'.repeat(16), digest: 'cd'.repeat(32) } } });
    for (const businessId of ['b', 'c']) {
      const key = engines.enqueue(FAILS, businessId);
      engines.give('VARIABLE_DOCUMENT', 'UPDATE', -1, { scopeKey: key, variables });
    }
    expect(engines.toRun('DELETE', WORK)?.rejectionType).toBe('INVALID_STATE');
    failAll(engines);
    const [, retried = -1, erased = -1] = keptKeys(engines);
    const releases = engines.count('OBJECT_REFERENCE', 'RELEASED');
    engines.toRun('DELETE', WORK);
    engines.give('RUN', 'LINK', retried, { ...WORK, otherKey: 99n });
    engines.give('HISTORY_DELETION', 'DELETE', -1, { processInstanceKey: erased });
    const left = [engines.key, retried, erased].flatMap((processInstanceKey) => answerOf(engines, { processInstanceKey }).found);
    expect(left).toMatchObject([{ nextKey: 99n, view: runView.initial }]);
    expect(engines.count('OBJECT_REFERENCE', 'RELEASED') - releases).toBe(2);
    expect(engines.engines[0]?.state.failedRuns.totals).toMatchObject({ count: 0 });
  });
});

test('a child is not kept, because only its caller can be retried', () => {
  const engines = new RunEngines('plain', FAILS, 'a');
  engines.park(engines.attempt(), callJob());
  failAll(engines, 'child');
  failAll(engines);
  expect(keptKeys(engines)).toEqual([engines.key]);
});

test('pages list each run once', () => {
  const engines = new RunEngines('plain', FAILS, 'a');
  const keys = [engines.key, ...Array.from({ length: 520 }, (_, index) => engines.enqueue(FAILS, `id-${index}`))];
  failAll(engines);
  const first = answerOf(engines, { cursor: 0 });
  const second = answerOf(engines, { cursor: first.cursor });
  expect([first.found.length, second.cursor]).toEqual([500, -1]);
  expect([...first.found, ...second.found].map((run) => run.processInstanceKey)).toEqual(keys);
  const latest = answerOf(engines, { cursor: 0, isBackward: true });
  const rest = answerOf(engines, { cursor: latest.cursor, isBackward: true });
  expect([...latest.found, ...rest.found].map((run) => run.processInstanceKey).reverse()).toEqual(keys);
});
