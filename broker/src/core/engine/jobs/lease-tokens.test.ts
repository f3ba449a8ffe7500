/** Lease tokens and changes of a job's priority. */
import { expect, test } from 'vitest';
import { between, file, serviceTask } from '../../model/testing/bpmn-xml.ts';
import { ControlledCluster } from '../testing/suspension.suite.ts';

function withJobs(count: number): ControlledCluster {
  const cluster = new ControlledCluster([file(between('work', serviceTask('work')))]);
  for (let left = count; left > 0; left--) cluster.create();
  return cluster;
}

test.each(['COMPLETE', 'FAIL', 'THROW_ERROR'] as const)('%s needs the token of the last activation', (intent) => {
  const cluster = withJobs(1);
  const [first] = cluster.activate('work', { withLease: true });
  cluster.pass(11);
  const [second] = cluster.activate('work', { withLease: true });
  const report = (leaseToken = '') => cluster.ask('JOB', intent, first?.key ?? -1, { leaseToken });
  expect(report(first?.leaseToken)).toMatchObject({
    rejectionType: 'INVALID_STATE',
    rejectionReason: expect.stringContaining('does not match'),
  });
  expect(report()?.rejectionReason).toContain('must be provided');
  expect(report(second?.leaseToken)?.recordType).toBe('EVENT');
});

test('where the token is optional, an outcome without one is accepted, and a stale one is not', () => {
  const cluster = withJobs(1);
  const [first] = cluster.activate('work', { withLease: true, isTokenOptional: true });
  cluster.pass(11);
  cluster.activate('work', { withLease: true, isTokenOptional: true });
  const complete = (leaseToken = '') => cluster.ask('JOB', 'COMPLETE', first?.key ?? -1, { leaseToken })?.recordType;
  expect([complete(first?.leaseToken), complete()]).toEqual(['COMMAND_REJECTION', 'EVENT']);
});

test('an update needs no token, but a stale one is refused', () => {
  const cluster = withJobs(2);
  const [one, other] = cluster.activate('work', { withLease: true });
  const extend = (leaseToken = '') => cluster.ask('JOB', 'UPDATE_TIMEOUT', one?.key ?? -1, { timeout: 1_000, leaseToken })?.recordType;
  expect([extend(), extend(one?.leaseToken), extend(other?.leaseToken)]).toEqual(['EVENT', 'EVENT', 'COMMAND_REJECTION']);
});

test('a worker without leases can take over a job, and the former worker stays fenced', () => {
  const cluster = withJobs(1);
  const [first] = cluster.activate('work', { withLease: true });
  cluster.pass(11);
  expect(cluster.activate('work')).toMatchObject([{ leaseToken: '' }]);
  expect(cluster.ask('JOB', 'COMPLETE', first?.key ?? -1, { leaseToken: first?.leaseToken ?? '' })?.rejectionType).toBe('INVALID_STATE');
  expect(cluster.ask('JOB', 'COMPLETE', first?.key ?? -1)?.intent).toBe('COMPLETED');
});

test('a new priority moves a waiting job forward or back', () => {
  const cluster = withJobs(3);
  const [a = -1, b = -1, c = -1] = cluster.records.flatMap(({ record }) => (record.valueType === 'JOB' ? [record.key] : []));
  cluster.ask('JOB', 'UPDATE', c, { priority: 5, changedAttributes: ['priority'] });
  cluster.ask('JOB', 'UPDATE', a, { priority: -5, changedAttributes: ['priority'] });
  expect(cluster.activate('work').map(({ key }) => key)).toEqual([c, b, a]);
});
