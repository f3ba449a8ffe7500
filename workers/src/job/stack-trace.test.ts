/** What a failure sends as its stack trace. */
import { expect, test } from 'vitest';
import { stackTraceOf } from './stack-trace.ts';

test('it has the frames of the error and of its cause, also behind a long message', () => {
  const trace = stackTraceOf(new Error('x'.repeat(50_000), { cause: new TypeError('inner') }));
  expect(trace).toMatch(/^Error: x+\.\.\.\n {4}at .*stack-trace\.test\.ts.*\nCaused by: TypeError: inner\n {4}at /s);
});

test('a circle of causes ends, and what is no error has no trace', () => {
  const error = new Error('round');
  error.cause = error;
  expect(stackTraceOf(error)).toBe(error.stack);
  expect([undefined, 'text', { name: 'Error', message: 'no stack' }].map((thrown) => stackTraceOf(thrown))).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
