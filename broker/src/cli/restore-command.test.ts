/** Tests the time of `millrace restore`, and its progress bar. `app/restore` has the tests of the restore itself. */
import { expect, test } from 'vitest';
import { timeOf } from './restore-command.ts';
import { ProgressBar } from './restore-progress.ts';

test.each([
  '2027-03-01T14:30:00Z',
  '2027-03-01 15:30+01:00',
  '2027-03-01T09:30:00.000-05:00',
  '2027-03-01 15:30:00.000307+01',
  '2027-03-01T20:00:00+0530',
])('%s is a time', (text) => {
  expect(timeOf(text)).toBe(Date.UTC(2027, 2, 1, 14, 30));
});

test.each([
  ['2027-03-01T14:30:00', 'has no time zone'],
  ['2027-02-30T14:30:00Z', 'is not a time'],
  ['2027-03-01T25:00:00Z', 'is not a time'],
  ['2027-03-01T14:30:00+010', 'is not a time'],
  ['2027-03-01', 'is not a time'],
  ['1', 'is not a time'],
  ['', 'is not a time'],
])('--to %j is refused', (text, reason) => {
  expect(() => timeOf(text)).toThrow(reason);
});

test('a file gets a line for each step, a terminal one line that is redrawn, and an interruption ends the work', () => {
  const outputOf = (isTTY: boolean): string => {
    let text = '';
    const interrupted = new AbortController();
    const bar = new ProgressBar({ isTTY, write: (part: string | Uint8Array) => Boolean((text += String(part))) }, interrupted.signal);
    bar.begin('base', 1);
    const advance = bar.begin('replay', 1);
    interrupted.abort(new Error('interrupted'));
    expect(() => advance(0.5)).toThrow('interrupted');
    bar.end(false);
    return text;
  };
  expect(outputOf(false)).toMatch(/^\[#+\] 100% partition 1: loading the base\n$/);
  expect(outputOf(true)).toMatch(/^[^\n]*\r\[-+\] +0% partition 1: replaying the log[^\n]*$/);
});
