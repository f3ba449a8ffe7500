/** What `millrace show` says of jobs that no worker has, and of a cluster that cannot tell their progress. */
import { type Client, type JobFailures, type JobState, MillraceError, type ProcessInstance } from '@millrace/client';
import { expect, test } from 'vitest';
import { collectOutput } from '../output.ts';
import { jobReportsOf, printJobReports } from './job-progress.ts';

test('the attempts of jobs are shown although a member cannot answer for their progress', async () => {
  const search = () => ({ pages: () => ({ next: () => Promise.reject(new MillraceError('UNAVAILABLE', 'unknown collection')) }) });
  const client = { with: () => ({ jobProgress: { search } }) } as unknown as Client;
  const reports = await jobReportsOf(client, { processInstanceKey: '1' } as ProcessInstance, false);
  const states = ['CREATED', 'FAILED', 'COMPLETED'];
  const jobs = states.map((state, index) => ({ jobKey: String(index), type: 'work', state, deadline: null }) as JobState);
  const failures = jobs.map(({ jobKey }, index) => ({ jobKey, attempt: index + 1 }) as JobFailures);
  const lines: string[] = [];
  await collectOutput(lines, async () => printJobReports(jobs, failures, reports));
  expect(lines).toEqual([
    'Job work 1: after 1 attempt',
    'Job work 2: attempt 3',
    expect.stringMatching(/^The progress and the logs of its jobs cannot be read: .*unknown collection/),
    '',
  ]);
});
