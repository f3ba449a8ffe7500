/** A poll whose response is one text ends before that text is too large. */
import { expect, test } from 'vitest';
import { job } from '../../../../core/protocol/values/job.ts';
import type { ActivatedJob, JobDemand, JobSubscription } from '../../../partition/replica/partition.ts';
import { systemPlatform } from '../../../platform/platform.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { GatewayMetrics } from '../context/gateway-metrics.ts';
import { LocalWorkers } from '../context/local-workers.ts';
import { LongPoll } from './long-poll.ts';

/** Has any number of jobs, and delivers one after the other: each is as large as a message may be. */
function partitionOfLargeJobs() {
  const openJobDemand = ({ deliver }: JobSubscription): JobDemand => {
    let open = 0;
    let key = 0;
    const next = (): void => {
      if (open-- > 0) void Promise.resolve(deliver([{ key: ++key, value: job.codec.initial }], true)).then(() => setImmediate(next));
    };
    return {
      request(count) {
        open += count;
        setImmediate(next);
      },
      close: async () => void (open = 0),
      openCredits: 0,
      firstDelivery: () => new Promise((resolve) => setImmediate(() => resolve(true))),
    };
  };
  return { openDemand: openJobDemand, keyOf: ({ key }: ActivatedJob) => BigInt(key) };
}

test('a full response gets no more jobs', async () => {
  const jobSources = { all: [partitionOfLargeJobs()], onAdded: () => () => undefined };
  const workers = new LocalWorkers(systemPlatform.clock);
  const context = { ...systemPlatform, jobSources, workers, metrics: new GatewayMetrics(), shuttingDown: new AbortController().signal };
  const subscription = { type: 't', worker: '', timeoutMs: 1_000, fetchVariables: [], tenantIds: [] };
  const keys: number[] = [];
  await new Promise<void>((resolve) =>
    new LongPoll(
      { subscription, maxJobs: 1_000, requestTimeout: 0n },
      {
        waits: () => undefined,
        send: (_partition, jobs) => void keys.push(...(jobs as ActivatedJob[]).map(({ key }) => key)),
        isFull: () => keys.length >= 3,
        end: () => resolve(),
      },
      context as unknown as ServiceContext,
    ).start(),
  );
  expect(keys).toEqual([1, 2, 3]);
});
