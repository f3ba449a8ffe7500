/** When a clock that is ahead of another gets a warning. */
import { expect, test } from 'vitest';
import { ClockLead } from './clock-lead.ts';

const warning = (seconds: string) => expect.stringContaining(`is ${seconds} s ahead of that of broker 2,`);

test.each([
  ['equal clocks with the worst readings', [500, -500, 500], []],
  ['a clock that is behind', [-3_000], []],
  ['a clock that stays ahead', [1_500, 1_600, 1_400], [warning('1.5')]],
  ['a lead near the limit', [1_100, 900, 1_100], [warning('1.1')]],
  ['a clock that is corrected and drifts again', [2_000, 0, 1_200], [warning('2.0'), warning('1.2')]],
])('%s', (_, leadsMs, expected) => {
  const warnings: string[] = [];
  const lead = new ClockLead({ info: () => undefined, warn: (_, text) => warnings.push(text), error: () => undefined });
  for (const leadMs of leadsMs) lead.note(new Map([[1, 0]]).set(2, leadMs));
  expect(warnings).toEqual(expected);
});
