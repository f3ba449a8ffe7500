/** A job keeps its id through moves, and no model can set it. */
import { expect, test } from 'vitest';
import { between, extended, file, tag } from '../../../model/testing/bpmn-xml.ts';
import { JOB_ID_HEADER } from '../../../protocol/values/job.ts';
import { MovingFleet } from '../../testing/moving-fleet.suite.ts';

const headers = tag('zeebe:taskHeaders', {}, ...['own', JOB_ID_HEADER].map((key) => tag('zeebe:header', { key, value: '7' })));
const MODEL = file(
  between('work', tag('bpmn:serviceTask', { id: 'work' }, extended(tag('zeebe:taskDefinition', { type: 'work' }), headers))),
);

test('the id is the first key, after a retry and moves between clusters and partitions', () => {
  const fleet = new MovingFleet([2, 1], [MODEL]);
  fleet.create('process');
  const [first = -1n] = fleet.keysIn('jobs');
  const headersAfterFailure = () => {
    const failed = fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOB', 'FAIL', { retries: 2 });
    return failed?.valueType === 'JOB' ? failed.value.customHeaders : undefined;
  };
  expect(headersAfterFailure()).toEqual({ own: '7' });
  for (const target of [{ clusterId: 1 }, { clusterId: 0, partitionId: 2 }, { clusterId: 0, partitionId: 1 }]) {
    expect(fleet.move(fleet.roots()[0] ?? -1n, target)).toMatchObject({ obstacle: 'NONE' });
    expect(fleet.keysIn('jobs')).not.toContain(first);
    expect(headersAfterFailure()).toEqual({ own: '7', [JOB_ID_HEADER]: String(first) });
  }
});
