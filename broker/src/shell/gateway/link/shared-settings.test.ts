/** Which member of a fleet is avoided for its settings. */
import { expect, test } from 'vitest';
import type { Inspection } from '../service/context/cluster-link.ts';
import { memberSettingsProblem } from './shared-settings.ts';

test.each([
  ['the other one in a tie with the home', ['system', 'controlled'], ['', 'avoided']],
  ['none beside a home that reports none', [undefined, 'controlled'], ['', '']],
])('proxies avoid %s', (_name, clocks, expected) => {
  const members = clocks.map(
    (clock, clusterId) => ({ report: { clusterId }, settings: clock === undefined ? {} : { '--clock': clock } }) as Inspection,
  );
  const problems = members.map((own) => memberSettingsProblem(own, new Map(members.entries()), 0));
  expect(problems.map((problem) => (problem === undefined ? '' : problem.reason === undefined ? 'warned' : 'avoided'))).toEqual(expected);
});
