/** Which firings of the timer start event a former site may have taken with it. */
import { expect, test } from 'vitest';
import { ListLog } from './list-log.ts';
import { TICKS } from './models.ts';

/** Cluster 0 gets a copy every ten seconds, each with so many firings left. */
function logWith(...lefts: readonly number[]): ListLog {
  const log = new ListLog();
  for (const [index, repetitions] of lefts.entries()) {
    const timers = repetitions === 0 ? [] : [{ targetElementId: 'tick0', dueDate: 0, repetitions }];
    log.noteCopy(1, index * 10_000, [{ processDefinitionKey: 1, timers }]);
  }
  return log;
}

const missingIn = (log: ListLog): number[][] => log.missingFirings(0).map(({ number, span }) => [number, span.untilMs]);

test('each firing belongs to the first copy that tells of it', () => {
  expect(missingIn(logWith(TICKS, TICKS - 3, 0))).toEqual([
    [1, 10_000],
    [2, 10_000],
    [3, 10_000],
    [4, 20_000],
    [5, 20_000],
  ]);
});

test('neither the copy of a deployment nor a firing that a log has excuses a loss', () => {
  const log = logWith(TICKS, TICKS - 1);
  log.noteFiring(TICKS);
  expect(missingIn(log)).toEqual([]);
});
