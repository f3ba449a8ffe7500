/** What a proxy asks of a foreign cluster for its workers, on simulated time. */
import { ActivatedJob, type ActivateJobsRequest } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { wireKey } from '../../../../core/protocol/key.ts';
import { status } from '../../../../core/protocol/status.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimClock } from '../../../platform/simulated/sim-clock.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Channel, StreamListener } from '../../fleet/channel.ts';
import { Caller } from '../../service/authorization/caller.ts';
import type { RelayedJob } from '../jobs/cluster-jobs.ts';
import { ForeignGateway } from './foreign-gateway.ts';
import { KeyShift } from './foreign-keys.ts';
import { ForeignLeases } from './foreign-leases.ts';
import { FOREIGN_POLL_MS, ForeignPolls } from './foreign-polls.ts';

const LEASE_MS = 600_000;
const jobKey = wireKey(1, 9);

/** Opens an offer with one credit at a gateway of this version. The test sends the jobs. */
async function openOffer(gatewayVersion: string, caller?: Caller) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const timers = createSimTimers(scheduler);
  const seen = { polls: [] as ActivateJobsRequest[], calls: [] as object[], jobs: [] as RelayedJob[], refusals: [] as unknown[] };
  let waiting: StreamListener<unknown> | undefined;
  const channel = {
    call: async ({ path }: { path: string }, request: object) => {
      if (path.endsWith('Topology')) return { clusterId: '7', partitionsCount: 1, brokers: [], gatewayVersion };
      seen.calls.push({ method: path.split('/').at(-1), ...request });
      return {};
    },
    stream: (_method: unknown, listener: StreamListener<unknown>) => ({
      write(request: ActivateJobsRequest) {
        seen.polls.push(request);
        waiting = listener;
        timers.schedule(Number(request.requestTimeout), () => listener.ended(undefined));
      },
      end: () => undefined,
    }),
  };
  const gateway = new ForeignGateway(2, channel as unknown as Channel);
  await gateway.probe();
  const leases = new ForeignLeases(gateway, createSimClock(scheduler));
  const selection = { type: 'work', worker: 'w', timeoutMs: LEASE_MS, fetchVariables: [], tenantIds: [], caller };
  new ForeignPolls({ cluster: { health: 'up' }, gateway, leases, timers })
    .open(selection, {
      jobs: (jobs) => seen.jobs.push(...jobs),
      answered: () => undefined,
      ended: (refusal) => seen.refusals.push(refusal),
    })
    .grant(1, 1);
  await scheduler.runFor(1);
  const send = (...keys: bigint[]): void =>
    waiting?.message({ jobs: keys.map((key) => ({ ...ActivatedJob.decode(Buffer.alloc(0)), key, retries: 3 })) });
  return { ...seen, send, run: (ms: number) => scheduler.runFor(ms) };
}

test('an idle offer is one long poll at a time', async () => {
  const { polls, run } = await openOffer('8.6.0');
  await run(3 * FOREIGN_POLL_MS);
  expect(polls.map(({ requestTimeout }) => Number(requestTimeout))).toEqual([-1, FOREIGN_POLL_MS, FOREIGN_POLL_MS, FOREIGN_POLL_MS]);
});

test('a job has its whole lease before a worker gets it, so it outlasts a crash of the proxy', async () => {
  const { polls, calls, jobs, send, run } = await openOffer('8.6.0');
  send(jobKey);
  expect(polls[0]?.timeout).toBe(BigInt(LEASE_MS));
  expect(jobs.map(({ bytes }) => ActivatedJob.decode(bytes).key)).toEqual([wireKey(129, 9)]);
  jobs[0]?.confirm();
  jobs[0]?.giveBack();
  await run(1_000);
  expect(calls).toEqual([]);
});

test('a spare job is given back with its retries, but not one whose lease has ended', async () => {
  const { calls, jobs, send, run } = await openOffer('8.6.0');
  send(jobKey, jobKey + 1n);
  await run(LEASE_MS);
  expect(jobs.map(({ isLost }) => isLost)).toEqual([true]);
  jobs[0]?.giveBack();
  expect(calls).toMatchObject([{ method: 'FailJob', jobKey: jobKey + 1n, retries: 3 }]);
});

test('a caller who is limited to tenants gets no jobs, because they could not complete them', async () => {
  const { polls, refusals } = await openOffer('8.6.0', new Caller('ada', [], [{ who: ['ada'], may: ['work'], tenants: ['a'] }]));
  expect([polls, refusals]).toMatchObject([[], [{ code: status.PERMISSION_DENIED }]]);
});

test('keys are moved at any depth and in headers; times, variables and absent keys stay', () => {
  const of = (key: bigint) => ({
    instructions: [{ elementInstanceKey: key, ancestorElementInstanceKey: -1n }],
    customHeaders: `{"io.camunda.zeebe:userTaskKey":"${key}","mine":"${jobKey}"}`,
    deadline: jobKey,
    variables: `{"key":${jobKey}}`,
  });
  expect(new KeyShift(0, 2).of(of(jobKey))).toEqual(of(wireKey(129, 9)));
  expect([0, 2].map((from) => new KeyShift(from, 1).strangerIn(of(jobKey)))).toEqual([undefined, jobKey]);
});
