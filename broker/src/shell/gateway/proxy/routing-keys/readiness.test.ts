/** What a proxy concludes from the reports of its clusters, under virtual time. */
import { expect, test } from 'vitest';
import { ScriptedFleet } from '../scripted-fleet.suite.ts';
import { lacksBriefly } from './readiness.ts';

test('a lack of subscriptions is as old as the first of the reports that name it without a break', async () => {
  const fleet = new ScriptedFleet([{}, {}]);
  const isBriefAfter = async (uninformedClusters: number[], ms: number): Promise<boolean> => {
    fleet.cluster(0).uninformedClusters = uninformedClusters;
    await fleet.scheduler.runFor(ms);
    return lacksBriefly(fleet.context.clusters, 1);
  };
  expect(await isBriefAfter([], 3_000)).toBe(false);
  expect(await isBriefAfter([1], 1_200)).toBe(true);
  expect(await isBriefAfter([1], 2_000)).toBe(false);
  expect(await isBriefAfter([], 1_200)).toBe(false);
  expect(await isBriefAfter([1], 1_200)).toBe(true);
});
