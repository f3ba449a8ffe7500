/** Which spans are understood, and which are refused. */
import { describe, expect, it } from 'vitest';
import { parseDuration } from './duration.ts';

describe('parseDuration', () => {
  it.each([
    [1_500, 1_500],
    ['500ms', 500],
    ['10s', 10_000],
    ['1.5s', 1_500],
    ['5m', 300_000],
    ['3h', 10_800_000],
    ['2d', 172_800_000],
    ['1h30m', 5_400_000],
    [-1, -1],
    ['-1ms', -1],
  ] as const)('reads %s as %d ms', (duration, spanMs) => {
    expect(parseDuration(duration)).toBe(spanMs);
  });

  it('asks for a unit in a text, and offers no bare number', () => {
    expect(() => parseDuration('2')).toThrow("Expected a duration with a unit, such as '500ms', ");
  });

  it.each(['1 month', 'P1M', '30m1h'])('says why the units of %s are refused', (text) => {
    expect(() => parseDuration(text)).toThrow('largest unit first, and days instead of months or years');
  });

  it.each(['10 mins', '30 sec', '2 Hours'])('says how the unit of %s is spelled', (text) => {
    expect(() => parseDuration(text)).toThrow(/'10 minutes', in lower case$/);
  });

  it.each(['', '10', '10 sec', 's', '30m1h', Number.NaN, Number.POSITIVE_INFINITY, undefined, null])('refuses %s', (duration) => {
    expect(() => parseDuration(duration as never)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
  });
});
