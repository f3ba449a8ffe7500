/** What workers get from a foreign cluster whose calls overtake each other, on simulated time. */
import { ActivatedJob, type ActivateJobsRequest } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { wireKey } from '../../../../core/protocol/key.ts';
import type { Channel, StreamListener } from '../../fleet/channel.ts';
import { openJobFleet } from '../jobs/job-fleet.suite.ts';
import { ForeignGateway } from './foreign-gateway.ts';
import { ForeignLeases } from './foreign-leases.ts';
import { ForeignPolls } from './foreign-polls.ts';

/** A write takes this long. An empty answer writes nothing, and comes at once. */
const WRITE_MS = 20;

function openForeignFleet(giveBackMs = WRITE_MS) {
  const fleet = openJobFleet(1);
  const waiting: bigint[] = [];
  const polls = new Map<StreamListener<unknown>, ActivateJobsRequest>();
  const seen = { added: 0, givenBack: 0, longPolls: 0 };
  const serve = () => {
    for (const [listener, { maxJobsToActivate, requestTimeout }] of polls) {
      const jobs = waiting.splice(0, maxJobsToActivate).map((key) => ({ ...ActivatedJob.decode(Buffer.alloc(0)), key, type: 'work' }));
      if (jobs.length === 0 && requestTimeout > 0) continue;
      polls.delete(listener);
      fleet.timers.schedule(jobs.length > 0 ? WRITE_MS : 1, () => {
        listener.message({ jobs });
        listener.ended(undefined);
      });
    }
  };
  const add = (key = wireKey(1, ++seen.added)) => {
    waiting.push(key);
    serve();
    return key;
  };
  const channel = {
    async call({ path }: { path: string }, { jobKey }: { jobKey: bigint }) {
      if (!path.endsWith('FailJob')) return {};
      seen.givenBack++;
      await fleet.pause(giveBackMs);
      add(jobKey);
      return {};
    },
    stream(_method: unknown, given: StreamListener<unknown>) {
      const listener = { ...given };
      return {
        write(request: ActivateJobsRequest) {
          if (request.requestTimeout > 0) seen.longPolls++;
          polls.set(listener, request);
        },
        end: serve,
        cancel: () => polls.delete(Object.assign(listener, { message: () => undefined, ended: () => undefined })),
      };
    },
  };
  const gateway = new ForeignGateway(0, channel as unknown as Channel);
  const leases = new ForeignLeases(gateway, fleet.clock);
  const cluster = fleet.cluster(0);
  Object.assign(cluster, { foreignJobs: new ForeignPolls({ cluster, gateway, leases, timers: fleet.timers }) });
  fleet.changed();
  const keysOf = async (poll: ReturnType<typeof fleet.poll>) => (await fleet.settle(poll)).jobs.map(({ key }) => key);
  return { ...fleet, add, seen, keysOf };
}

test.each(['w', 'another'])('a poll without a wait leaves nothing open that hides a job from the next poll of %s', async (worker) => {
  for (let pauseMs = 0; pauseMs <= 120; pauseMs += 5) {
    const { add, poll, keysOf, run, seen } = openForeignFleet();
    const first = add();
    expect(await keysOf(poll(10))).toEqual([first]);
    await run(5);
    const second = add();
    await run(pauseMs);
    expect(await keysOf(poll(10, { worker })), `after ${pauseMs} ms`).toEqual([second]);
    expect(seen).toMatchObject({ givenBack: 0, longPolls: 0 });
  }
});

test('a poll without a wait finds a job that is being given back', async () => {
  const { add, poll, keysOf, run, seen } = openForeignFleet();
  expect(await keysOf(poll(10, { waitMs: 200 }))).toEqual([]);
  const key = add();
  await run(WRITE_MS + 5);
  expect(await keysOf(poll(10, { worker: 'another' }))).toEqual([key]);
  expect(seen.givenBack).toBe(1);
});

test('a job that cannot be given back does not hold up the others', async () => {
  const { add, poll, keysOf, run, seen } = openForeignFleet(10_000);
  expect(await keysOf(poll(1, { waitMs: 200 }))).toEqual([]);
  add();
  await run(200);
  expect(seen.givenBack).toBe(1);
  const key = add();
  expect(await keysOf(poll(10))).toEqual([key]);
});

test('a waiting poll gets a new job after, and beside, polls without a wait', async () => {
  const { add, poll, keysOf, run } = openForeignFleet();
  for (const isBeside of [false, true, false]) {
    expect(await keysOf(poll(10))).toEqual([]);
    const open = poll(1, { waitMs: 500 });
    if (isBeside) expect(await keysOf(poll(10))).toEqual([]);
    await run(100);
    const key = add();
    expect(await keysOf(open)).toEqual([key]);
  }
});

test('the successive polls of an idle worker share one long poll', async () => {
  const { poll, keysOf, run, seen } = openForeignFleet();
  for (let round = 0; round < 5; round++) {
    expect(await keysOf(poll(10, { waitMs: 500 }))).toEqual([]);
    await run(100);
  }
  expect(seen.longPolls).toBe(1);
});
