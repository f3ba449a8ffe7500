/** The other clusters name the schedules of one that is down or lost. */
import { expect, test } from 'vitest';
import { SCHEDULE_NAMES_MAX } from '../../core/engine/fleet/report.ts';
import { partitionOfMessage } from '../../core/protocol/partition-of-message.ts';
import { ownerOf } from '../../core/protocol/routing-key-owner.ts';
import { scheduleRoutingKey, scheduleSettings } from '../../core/protocol/values/schedule.ts';
import { LinkedClusters, model } from './linked-clusters.suite.ts';

test('the list names them while it is away, and the log when it is declared lost', async () => {
  const clusters = await LinkedClusters.founded('a', 'b');
  await clusters.deploy('a', model('service-task.bpmn'));
  const settings = scheduleSettings.complete({ processId: 'service-task', cron: '@yearly' });
  const all = Array.from({ length: 100 }, (_, index) => `c${index}`);
  const ids = all.filter((id) => ownerOf(clusters.list('a'), scheduleRoutingKey(id)) === 1).slice(0, SCHEDULE_NAMES_MAX + 2);
  for (const scheduleId of ids)
    await clusters.submit('b', partitionOfMessage(scheduleRoutingKey(scheduleId), 2), 'SCHEDULE', 'SET', { scheduleId, settings });
  const named = async () => {
    await clusters.scheduler.runFor(3_000);
    const { reports } = await clusters.ok(clusters.fleet('a').listClusters({ localOnly: true }, {}));
    return reports.flatMap(({ problems }) => problems).filter(({ reason }) => reason === 'SCHEDULES_ABSENT');
  };
  expect(await named()).toEqual([]);
  clusters.kill('b');
  const text = expect.stringMatching(new RegExp(`schedules of cluster 1 .*'${ids[0]}'.* and 2 more.*set them again`)) as string;
  expect(await named()).toMatchObject([{ clusterId: 1, text }]);
  await clusters.ok(clusters.fleet('a').declareClusterLost({ clusterId: 1 }, {}));
  await named();
  expect(clusters.warnings.filter((warning) => warning.includes('schedules of cluster'))).toEqual([text]);
  await clusters.ok(clusters.fleet('a').removeCluster({ clusterId: 1, confirmEmpty: false }, {}));
  expect(await named()).toEqual([]);
});
