/** The place of a job that workers give back, in each kind of queue, and with everything paged out and replayed. */
import { describe, expect, test } from 'vitest';
import type { Value } from '../../../broker/src/core/protocol/value-types.ts';
import type { JobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { type Mode, RunEngines } from './run-engines.ts';

type Job = ReturnType<RunEngines['activate']>[number];

/** The run `x`, which is given back, and the runs `a` and `b` behind it. */
class Queue extends RunEngines {
  lostLeasesMax = 5;
  giveBack = ({ key, leaseToken }: Job): unknown => this.give('JOB', 'YIELD', key, { leaseToken });

  constructor(mode: Mode, first: Partial<JobOptions> = {}, others = first) {
    super(mode, first, 'x');
    for (const id of 'ab') this.enqueue(others, id);
  }

  /** Asks for one job at a time. Returns their ids, and a dash where none came. */
  work(times: number): string {
    return Array.from({ length: times }, () => {
      const [job] = this.activate('work', { lostLeasesMax: this.lostLeasesMax, maxJobsToActivate: 1 });
      if (job?.run.id === 'x') this.giveBack(job);
      else if (job !== undefined) this.give('JOB', 'COMPLETE', job.key, { leaseToken: job.leaseToken });
      return job?.run.id ?? '-';
    }).join('');
  }

  failWith(value: (job: Job) => Partial<Value<'JOB'>>): void {
    this.giveBack = (job) => this.give('JOB', 'FAIL', job.key, { leaseToken: job.leaseToken, ...value(job) });
  }
}

describe.each<Mode>(['plain', 'restarted'])('%s', (mode) => {
  test.each([
    ['no queue', '', ''],
    ['one queue', 'q', 'q'],
    ['a queue of its own', 'q', ''],
    ['a queue for the others', '', 'q'],
  ])('a job keeps its place twice, and then waits behind those that are there: %s', (_, own, others) => {
    const queue = new Queue(mode, { queue: own }, { queue: others });
    expect(queue.work(3)).toBe('xxx');
    queue.enqueue({ queue: others }, 'c');
    expect(queue.work(5)).toBe('abxcx');
  });

  test('it leaves the only slot of a limit to the others', () => {
    const queue = new Queue(mode);
    expect(queue.give('JOB_LIMIT', 'SET', -1, { type: 'work', concurrency: 1 })?.recordType).toBe('EVENT');
    expect(queue.work(12).replaceAll('-', '')).toMatch(/^xxxabx/);
  });

  test('it pauses for lower priorities, for two seconds at most', () => {
    const queue = new Queue(mode, { priority: 1 }, {});
    expect(queue.work(11)).toBe('xxxxxxxxab-');
    for (let round = 0; round < 7; round++) {
      queue.pass(2);
      expect(queue.work(2)).toBe('x-');
    }
  });
});

test.each([5, -1])('a failure that gives the job back counts too, with a limit of %i lost leases', (lostLeasesMax) => {
  const queue = new Queue('plain');
  queue.lostLeasesMax = lostLeasesMax;
  queue.failWith(({ retries }) => ({ retries, errorMessage: 'given back by the worker' }));
  expect(queue.work(11)).toBe('xxxabxxxxx-');
});

test('a job that a gateway returns keeps its place', () => {
  const queue = new Queue('plain');
  queue.giveBack = ({ key, deadline }) => queue.give('JOB', 'YIELD', key, { deadline });
  expect(queue.work(10)).toBe('x'.repeat(10));
});

test('the count begins anew with the next attempt', () => {
  const queue = new Queue('plain');
  const { giveBack } = queue;
  queue.work(2);
  queue.failWith(({ retries }) => ({ retries: retries - 1 }));
  queue.work(1);
  queue.pass(5);
  queue.giveBack = giveBack;
  expect(queue.work(4)).toBe('xxxa');
});
