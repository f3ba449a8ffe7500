/** Tests what the judge of simulated runs concludes from answers. */
import { expect, it } from 'vitest';
import { Promises, type SeenJob } from './promises.ts';

const job: SeenJob = { key: '7', instanceKey: '5', label: 1 };

function withJob(): Promises {
  const promises = new Promises();
  promises.creating(1, 1);
  promises.created(1, 'acknowledged', job.instanceKey);
  return promises;
}

it('a job may be complete if one of two attempts has no answer', () => {
  const promises = withJob();
  promises.completing(job);
  promises.completed(job, 'unknown');
  promises.completing(job);
  promises.completed(job, 'refused');
  expect([promises.violations([]), promises.violations([job])]).toEqual([[], []]);
});

it('a job is open if all attempts were refused', () => {
  const promises = withJob();
  promises.completing(job);
  promises.completing(job);
  promises.completed(job, 'refused');
  promises.completed(job, 'refused');
  expect([promises.violations([]).length, promises.violations([job])]).toEqual([1, []]);
});

it('a completed job is not open any more', () => {
  const promises = withJob();
  promises.completing(job);
  promises.completed(job, 'acknowledged');
  expect([promises.violations([]), promises.violations([job]).length > 0]).toEqual([[], true]);
});
