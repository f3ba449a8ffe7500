/** Which member of a fleet is avoided for its settings, also during an upgrade. */
import { expect, test } from 'vitest';
import type { Inspection } from '../service/cluster-link.ts';
import { memberSettingsProblem } from './shared-settings.ts';

test.each([
  ['the other one in a tie with the home', 3, ['system', 'controlled'], ['', 'avoided']],
  ['none below level 3', 2, ['system', 'controlled'], ['', 'warned']],
  ['none beside a home of an earlier release', 3, [undefined, 'controlled'], ['', '']],
])('proxies avoid %s', (_name, level, clocks, expected) => {
  const members = clocks.map(
    (clock, clusterId) => ({ report: { clusterId, level }, settings: clock === undefined ? {} : { '--clock': clock } }) as Inspection,
  );
  const problems = members.map((own) => memberSettingsProblem(own, new Map(members.entries()), 0));
  expect(problems.map((problem) => (problem === undefined ? '' : problem.reason === undefined ? 'warned' : 'avoided'))).toEqual(expected);
});
