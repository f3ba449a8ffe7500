/** The stored texts of the history must stay as they are. */
import { expect, test } from 'vitest';
import { packRunOptions, unpackRunOptions } from './packed-run-options.ts';
import { type RunOptions, runOptions } from './values/job-options.ts';

const BACKOFF = { backoffFromMs: 2, backoffToMs: 3 };

test.each<[string, Partial<RunOptions>]>([
  ['[1,2,3,true,4,5,6]', { attempts: 1, failsWhenExhausted: true, keepIdMs: 4, keepCompletedMs: 5, keepFailedMs: 6 }],
  ['[20,2,3,false,86400000,-1,-1,"",2027]', { edition: 2027 }],
  ['[20,2,3,false,86400000,-1,-1,"",2027,7]', { edition: 2027, unsetOptions: 7 }],
  ['[20,2,3,false,86400000,-1,-1,"",0,0,8]', { firstEnqueuedAt: 8 }],
])('%s is written and read', (text, options) => {
  expect(packRunOptions(runOptions.complete(options), BACKOFF)).toBe(text);
  expect(unpackRunOptions(text)).toMatchObject({ ...options, ...BACKOFF, idInSequence: '' });
});

test('only a run in a sequence stores its id', () => {
  const idOf = (isInSequence: boolean): string =>
    unpackRunOptions(packRunOptions(runOptions.complete({ id: 'a', isInSequence }), BACKOFF)).idInSequence;
  expect([idOf(true), idOf(false)]).toEqual(['a', '']);
});
