/** Tests the output of a run in the engine: while all is paged out and replayed, and while the run moves. */
import { describe, expect, test } from 'vitest';
import { OUTPUT_BYTES_MAX } from '../../../broker/src/core/engine/state/outputs.ts';
import { newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { type OutputPage, outputItem } from '../../../broker/src/core/protocol/values/run-output.ts';
import { type Attempt, callJob, RunEngines } from './run-engines.ts';

function emit(run: RunEngines, { key, leaseToken }: Attempt, offset: number, names: readonly string[], data = '{}'): string | undefined {
  const items = names.map((name) => outputItem.complete({ name, data }));
  return run.give('RUN_OUTPUT', 'EMIT', key, { leaseToken, offset, items })?.rejectionType;
}

function read(run: RunEngines, after = 0, key = run.key): OutputPage | undefined {
  const answer = run.give('RUN_OUTPUT', 'READ', key, { after });
  return answer?.valueType === 'RUN_OUTPUT' && answer.recordType === 'EVENT' ? answer.value.page : undefined;
}

const told = (page: OutputPage | undefined) =>
  page?.items.map(({ name, execution, part }) => (name === '' ? `-${part}` : `${name}${execution}`)).join(' ');
const rowCount = ({ engines }: RunEngines) =>
  engines.reduce((sum, { state: { outputs } }) => sum + outputs.heads.table.size + outputs.chunks.table.size, 0);

describe.each(['plain', 'restarted', 'moved'] as const)('%s', (mode) => {
  test('a repeated call adds nothing, a later lease has a higher execution, and an earlier one is refused', () => {
    const run = new RunEngines(mode);
    const first = run.attempt();
    emit(run, first, 0, ['a', 'b']);
    emit(run, first, 0, ['a', 'b']);
    emit(run, first, 1, ['b', 'c']);
    run.end(first, 'YIELD');
    run.move();
    const second = run.attempt();
    expect(emit(run, { ...second, leaseToken: first.leaseToken }, 3, ['d'])).toBe('NOT_FOUND');
    emit(run, second, 0, ['a']);
    run.end(second, 'COMPLETE');
    expect([told(read(run)), told(read(run, 2)), told(read(run, -1))]).toEqual(['a1 b1 c1 -1 a2', 'c1 -1 a2', 'b1 c1 a2']);
    expect(read(run, 5)).toMatchObject({ items: [], last: 5, state: 'COMPLETED', hasEnded: true });
  });

  test('a job that wakes or has a checkpoint goes on, and a failure discards only what is emitted again', () => {
    const run = new RunEngines(mode);
    const first = run.attempt();
    emit(run, first, 0, ['a']);
    run.park(first, newEntry.complete({ kind: 'SLEEP', name: 'nap', durationMs: 5_000 }));
    run.move();
    run.pass(10);
    const second = run.attempt();
    emit(run, second, 0, ['b']);
    run.give('JOB', 'SAVE_CHECKPOINT', second.key, { leaseToken: second.leaseToken, variables: '{"page":1}' });
    emit(run, second, 1, ['c']);
    run.end(second, 'FAIL', { retries: 3 });
    run.move();
    run.pass(10);
    emit(run, run.attempt(), 0, ['c']);
    expect([told(read(run)), read(run)?.items.map(({ part }) => part)]).toEqual(['a1 b1 c1 -3 c2', [1, 2, 3, 3, 4]]);
  });

  test('a sweep lists the instances with output, and drops only that of ended ones', () => {
    const run = new RunEngines(mode);
    const sweep = (keys: readonly number[], after: number) => run.give('RUN_OUTPUT', 'SWEEP', -1, { keys, after })?.value;
    const job = run.attempt();
    emit(run, job, 0, ['a']);
    expect([sweep([], 0), sweep([run.key], run.key), told(read(run))]).toMatchObject([{ keys: [run.key] }, { keys: [] }, 'a1']);
    run.end(job, 'COMPLETE');
    expect([sweep([run.key], run.key), rowCount(run)]).toMatchObject([{ keys: [] }, 0]);
  });

  test('past its limit a run loses its oldest output, but not the last of each name', () => {
    const run = new RunEngines(mode);
    const [job, data] = [run.attempt(), JSON.stringify({ text: 'x'.repeat(50_000) })];
    emit(run, job, 0, ['title']);
    for (let call = 0; call < 5; call++) emit(run, job, 1 + 10 * call, Array(10).fill('part'), data);
    run.end(job, 'YIELD');
    run.move();
    const kept = Math.floor(OUTPUT_BYTES_MAX / (data.length + 20));
    expect(read(run)).toMatchObject({ first: 52 - kept, last: 51, items: [{ name: 'part' }] });
    expect(told(read(run, -1))).toBe('title1 part1');
    expect(rowCount(run)).toBe(kept + 1);
  });

  test.each([
    ['COMPLETED', 60],
    ['FAILED', 120],
    ['CANCELED', 120],
  ] as const)('the output of a run that is %s goes with its keep', (state, seconds) => {
    const run = new RunEngines(mode, { keepCompletedMs: 60_000, keepFailedMs: 120_000, failsWhenExhausted: true });
    const job = run.attempt();
    emit(run, job, 0, ['a']);
    if (state === 'CANCELED') run.toRun('CANCEL');
    else run.end(job, state === 'FAILED' ? 'FAIL' : 'COMPLETE');
    run.pass(seconds - 1);
    expect(read(run)).toMatchObject({ state, last: 1 });
    run.pass(2);
    expect([read(run), rowCount(run)]).toEqual([undefined, 0]);
  });

  test('a deletion takes the output of the run and of its children', () => {
    const run = new RunEngines(mode);
    run.park(run.attempt(), callJob());
    run.move();
    for (const type of ['child', 'work']) {
      const job = run.attempt(type);
      emit(run, job, 0, [type]);
      run.end(job, 'COMPLETE');
    }
    expect(rowCount(run)).toBe(4);
    run.toRun('DELETE');
    expect(rowCount(run)).toBe(0);
  });

  test('progress is kept only while its run is open', () => {
    const run = new RunEngines(mode);
    const job = run.attempt();
    run.give('JOB_PROGRESS', 'REPORT', job.key, { leaseToken: job.leaseToken, hasProgress: true, done: 3 });
    run.end(job, 'YIELD');
    run.move();
    expect(read(run)).toMatchObject({ state: 'WAITING', progress: { done: 3 } });
    run.end(run.attempt(), 'COMPLETE');
    expect(rowCount(run)).toBe(0);
  });
});

test('a report that is sent again adds only the lines that are new, also after the lease was extended', () => {
  const run = new RunEngines('restarted');
  const report = ({ key, leaseToken }: Attempt, offset: number, droppedLines: number, ...messages: string[]) => {
    const lines = messages.map((message) => ({ level: 'INFO', message, ageMs: 0 }) as const);
    const answer = run.give('JOB_PROGRESS', 'REPORT', key, { leaseToken, offset, droppedLines, lines });
    return answer?.valueType === 'JOB_PROGRESS' ? [answer.value.droppedLines, ...answer.value.lines.map(({ message }) => message)] : [];
  };
  const job = run.attempt();
  expect(report(job, 0, 0, 'a', 'b')).toEqual([0, 'a', 'b']);
  run.give('JOB', 'UPDATE_TIMEOUT', job.key, { leaseToken: job.leaseToken, timeout: 60_000 });
  expect([report(job, 0, 1, 'b', 'c'), report(job, 0, 4, 'e'), report(job, 0, 4, 'e')]).toEqual([[0, 'c'], [1, 'e'], [0]]);
  run.end(job, 'YIELD');
  expect(report(run.attempt(), 0, 0, 'a')).toEqual([0, 'a']);
});

test('a checkpoint comes with the job, whatever its worker fetches', () => {
  const run = new RunEngines('plain');
  const job = run.attempt();
  run.give('JOB', 'SAVE_CHECKPOINT', job.key, { leaseToken: job.leaseToken, variables: '{"page":3}' });
  run.end(job, 'YIELD');
  expect(run.offered('work', { fetchVariables: ['other'] })).toMatchObject([{ variables: '{"page":3}' }]);
});

test('a run stays plain while it emits and is read', () => {
  const run = new RunEngines('plain', {}, '', { hasPlainRuns: true });
  emit(run, run.attempt(), 0, ['a']);
  expect(told(read(run))).toBe('a1');
  expect(run.engines[0]?.state.plainRuns.get(run.key)).toBeDefined();
});
