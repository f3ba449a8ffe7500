/** The phases of jobs, from the engine to the answers of the history. */
import { expect, test } from 'vitest';
import { sleep } from '../../../core/engine/testing/journal.suite.ts';
import { wireKey } from '../../../core/protocol/key.ts';
import { jobsByPhase } from '../../../summaries/job-counts.ts';
import { JOB_PHASES_MAX } from './job-phase-collection.ts';
import { journalHistory } from './journal-history.suite.ts';

const started = journalHistory();
const at = (seconds: number): string => new Date(seconds * 1_000).toISOString();
const phase = (name: string, from: number, to: number, more = {}) => ({ phase: name, startTime: at(from), endTime: at(to), ...more });

test('a job that succeeds at once has no phases, and says when it ran, also after a renewal', async () => {
  const { cluster, found } = await started();
  cluster.pass(2);
  const { key } = cluster.attempt();
  cluster.pass(1);
  cluster.ask('JOB', 'UPDATE_TIMEOUT', key, { timeout: 60_000 });
  cluster.ask('JOB', 'UPDATE_RETRIES', key, { retries: 9 });
  expect(await found('jobs')).toMatchObject([{ phase: 'RUNNING', phaseStartTime: at(3), lastUpdateTime: at(4) }]);
  cluster.pass(1);
  cluster.ask('JOB', 'COMPLETE', key);
  expect(await found('jobs')).toMatchObject([{ phase: null, phaseStartTime: at(3), lastUpdateTime: at(5), endTime: at(5) }]);
  expect(await found('jobPhases')).toEqual([]);
});

test.each([true, false])('each phase is noted with its times (written in between: %s)', async (isSplit) => {
  const { cluster, found } = await started();
  const pass = async (seconds: number): Promise<void> => {
    if (isSplit) await found('jobs');
    cluster.pass(seconds);
    if (isSplit) await found('jobs');
  };
  const { key } = cluster.attempt();
  await pass(1);
  cluster.ask('JOB', 'FAIL', key, { retries: 2, errorMessage: 'busy', retryBackoff: 2_000 });
  await pass(2);
  await pass(1);
  cluster.park(sleep('nap', 3_000));
  await pass(3);
  cluster.attempt();
  await pass(10);
  cluster.ask('JOB', 'FAIL', key, { retries: 1, errorMessage: 'late', retryBackoff: 60_000 });
  await pass(1);
  cluster.ask('JOB', 'CANCEL', key);
  expect(await found('jobPhases')).toMatchObject([
    phase('RUNNING', 1, 2, { attempt: 1, outcome: 'FAILED', errorMessage: 'busy', retryTime: at(4) }),
    phase('BACKING_OFF', 2, 4, { outcome: null }),
    phase('RUNNING', 5, 5, { attempt: 2, outcome: 'PARKED', errorMessage: null }),
    phase('SLEEPING', 5, 8),
    phase('RUNNING', 8, 18, { attempt: 2, outcome: 'TIMED_OUT' }),
    phase('RUNNING', 18, 18, { attempt: 2, outcome: 'FAILED', errorMessage: 'late' }),
    phase('BACKING_OFF', 18, 19),
  ]);
  expect(await found('jobs')).toMatchObject([{ phase: null, phaseStartTime: null }]);
  expect(await found('jobPhases', [{ processIds: ['other'] }])).toEqual([]);
});

test.each([true, false])('a result that a suspended instance keeps ends the phase (written in between: %s)', async (isSplit) => {
  const { cluster, found } = await started();
  const { key, processInstanceKey, worker } = cluster.attempt();
  if (isSplit) await found('jobs');
  cluster.suspend(processInstanceKey);
  cluster.pass(1);
  cluster.ask('JOB', 'COMPLETE', key);
  cluster.pass(1);
  cluster.resume(processInstanceKey);
  expect(await found('jobs')).toMatchObject([{ state: 'COMPLETED' }]);
  expect(await found('jobPhases')).toMatchObject([phase('RUNNING', 1, 2, { attempt: 1, outcome: null, worker })]);
});

test.each([true, false])('a job is counted in its phase, and keeps the state of Camunda (written in between: %s)', async (isSplit) => {
  const { cluster, found, counts, skipToSnapshot } = await started();
  const expectJob = async (state: string, now: string, counted: object, since?: number): Promise<void> => {
    const [group] = await counts();
    expect(await found('jobs')).toMatchObject([{ state, phase: now }]);
    expect(group && jobsByPhase(group)).toEqual({
      waiting: 0,
      running: 0,
      sleeping: 0,
      backingOff: 0,
      suspended: 0,
      stopped: 0,
      ...counted,
    });
    expect(group?.oldestCreationTime).toBe(since === undefined ? null : at(since));
  };
  await expectJob('CREATED', 'WAITING', { waiting: 1 }, 1);
  const { key } = cluster.attempt();
  await expectJob('CREATED', 'RUNNING', { running: 1 });
  cluster.ask('JOB', 'FAIL', key, { retries: 2, retryBackoff: 5_000 });
  if (isSplit) await expectJob('FAILED', 'BACKING_OFF', { backingOff: 1 });
  cluster.ask('JOB', 'UPDATE_RETRIES', key, { retries: 9 });
  await expectJob('RETRIES_UPDATED', 'BACKING_OFF', { backingOff: 1 });
  cluster.pass(5);
  await expectJob('CREATED', 'WAITING', { waiting: 1 }, 6);
  for (let lost = 0; lost < 2; lost++) {
    cluster.attempt();
    cluster.pass(10);
  }
  if (isSplit) await expectJob('TIMED_OUT', 'WAITING', { waiting: 1 }, 26);
  expect(cluster.offered()).toEqual([]);
  await expectJob('TIMED_OUT', 'BACKING_OFF', { backingOff: 1 });
  cluster.pass(10);
  cluster.ask('JOB', 'FAIL', cluster.attempt().key, { retries: 1 });
  cluster.attempt();
  await expectJob('FAILED', 'RUNNING', { running: 1 });
  cluster.ask('JOB', 'FAIL', key, { retries: 0 });
  await expectJob('FAILED', 'STOPPED', { stopped: 1 });
  cluster.ask('JOB', 'UPDATE_RETRIES', key, { retries: 2 });
  await expectJob('RETRIES_UPDATED', 'STOPPED', { stopped: 1 });
  cluster.pass(100);
  cluster.ask('INCIDENT', 'RESOLVE', cluster.state.incidents.ofJob(key) ?? -1);
  await expectJob('RETRIES_UPDATED', 'WAITING', { waiting: 1 }, 136);
  cluster.ask('JOB', 'FAIL', cluster.attempt().key, { retries: 1, retryBackoff: 5_000 });
  await skipToSnapshot();
  await expectJob('FAILED', 'BACKING_OFF', { backingOff: 1 });
});

test.each([0, 1, 2, 3])('phases have the keys of their order in the log, if a transaction ends after step %d', async (cut) => {
  const { cluster, found } = await started();
  cluster.create();
  const keys: number[] = [];
  const activate = () => keys.push(cluster.attempt().key);
  const fail = (errorMessage: string) => cluster.ask('JOB', 'FAIL', keys.pop() ?? -1, { retries: 2, errorMessage });
  for (const [index, step] of [activate, activate, () => fail('first'), () => fail('second')].entries()) {
    step();
    if (index === cut) await found('jobs');
  }
  expect(await found('jobPhases')).toMatchObject([
    { phaseKey: String(wireKey(1, 1)), errorMessage: 'first' },
    { phaseKey: String(wireKey(1, 2)), errorMessage: 'second' },
  ]);
});

test('a job keeps its first lease and its latest phases', async () => {
  const { cluster, ask } = await started();
  const { key } = cluster.attempt();
  for (let failure = 0; failure < JOB_PHASES_MAX + 2; failure++)
    cluster.ask('JOB', 'FAIL', key, { retries: 3, errorMessage: `${failure}` });
  const page = await ask({ kind: 'search', collection: 'jobPhases', search: { page: { limit: 2 } } });
  expect(page).toMatchObject({ count: JOB_PHASES_MAX, items: [{ item: { errorMessage: '0' } }, { item: { errorMessage: '3' } }] });
});
