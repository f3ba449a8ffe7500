/** A broker counts for a partition only while it has the data and votes. */
import { expect, test } from 'vitest';
import { EMPTY_CONFIGURATION } from '../../../core/raft/configuration.ts';
import type { PartitionStatus } from '../../partition/replica/partition.ts';
import type { Progress } from './follower-progress.ts';
import type { GroupReport, ReportingReplica } from './group-reports.ts';
import { LOST_REPLICA, ReplicaReadiness } from './replica-readiness.ts';

const NODE = 1;

function replicaAt(lastPosition: number, role: PartitionStatus['role'] = 'follower', pin?: PartitionStatus['pin']): ReportingReplica {
  return {
    replicaId: 2,
    partition: { status: () => ({ id: 1, role, term: 1, committedPosition: lastPosition, lastPosition, ...(pin && { pin }) }) },
    members: () => ({ index: 0, configuration: EMPTY_CONFIGURATION }),
    others: () => [],
  };
}

function led(committedPosition: number, storedPosition: number, state: Progress['state'] = 'following'): GroupReport {
  const member = { replicaId: 2, nodeId: NODE, isLearner: false, progress: { state, storedPosition, behindRecords: 0 } };
  return { partitionId: 1, leader: 0, term: 1, index: 0, committedPosition, members: [member] };
}

function watching(): (replica: ReportingReplica | undefined, group: GroupReport | undefined, isLeaderless?: boolean) => string | undefined {
  const readiness = new ReplicaReadiness(NODE);
  return (replica, group, isLeaderless = false) => readiness.problem({ replica, group, isLeaderless, isCutOff: false });
}

test('a broker with an empty disk is not ready until it has the data and votes', () => {
  const problem = watching();
  expect(problem(undefined, undefined)).toContain('does not reach the leader');
  expect(problem(undefined, led(500, 500))).toBe(LOST_REPLICA);
  expect(problem(replicaAt(0, 'learner'), led(500, 0))).toContain('no vote');
  expect(problem(replicaAt(0, 'learner'), undefined, true)).toContain('no vote');
  expect(problem(replicaAt(500), led(500, 500))).toBeUndefined();
});

test('a follower that returns is ready when it has what was committed then, also under load and during an election', () => {
  const problem = watching();
  expect(problem(replicaAt(100), undefined)).toContain('does not reach the leader');
  expect(problem(replicaAt(100), led(500, 100))).toContain('400 records to go');
  expect(problem(replicaAt(520), led(900, 520))).toBeUndefined();
  expect(problem(replicaAt(520), undefined)).toBeUndefined();
});

test('a follower that stands still is not ready until it has caught up again', () => {
  const problem = watching();
  expect(problem(replicaAt(500), led(500, 500))).toBeUndefined();
  expect(problem(replicaAt(500), led(800, 500, 'stalled'))).toContain('does not follow');
  expect(problem(replicaAt(600), led(800, 600))).toContain('200 records to go');
  expect(problem(replicaAt(800), led(800, 800))).toBeUndefined();
});

test('a disk that was set back is not ready, whatever the leader remembers of it', () => {
  expect(watching()(replicaAt(260), led(500, 500))).toContain('240 records to go');
});

test('a partition of other brokers, or one without any leader, does not keep a broker from being ready', () => {
  expect(watching()(undefined, { ...led(500, 500), members: [] })).toBeUndefined();
  expect(watching()(undefined, undefined, true)).toBeUndefined();
  expect(watching()(replicaAt(100), undefined, true)).toBeUndefined();
});

test('a broker stays ready when the only broker of another partition fails', () => {
  const problem = watching();
  expect(problem(undefined, { ...led(500, 500), members: [] })).toBeUndefined();
  expect(problem(undefined, undefined)).toBeUndefined();
});

test('a broker with a new build is ready when it has applied that the partition is open', () => {
  const problem = watching();
  const pinned = (holder: 'other' | 'none', position: number) => replicaAt(500, 'follower', { holder, position, isMixed: true });
  // What it has stored may be older than the pin.
  expect(problem(pinned('none', 100), undefined, true)).toContain('does not reach the leader');
  expect(problem(pinned('none', 100), led(500, 500))).toContain('400 records to go');
  expect(problem(pinned('other', 500), led(500, 500))).toContain('has opened the partition');
  expect(problem(pinned('other', 500), undefined, true)).toContain('has opened the partition');
  expect(problem(pinned('none', 502), led(502, 502))).toBeUndefined();
});
