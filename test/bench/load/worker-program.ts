/** The program of a {@link WorkerThread}. */
import { workerData } from 'node:worker_threads';
import { type DeepPartial, WorkRequest, WorkResponse } from '@millrace/proto/v1/job_stream';
import { TransientMap } from '../../../broker/src/shell/platform/transient-map.ts';
import { connectBare } from './bare-grpc.ts';
import { atOf, nowMs } from './payload.ts';
import { COUNTER, sharedFigures, type WorkerTask } from './worker-thread.ts';

const LEASE_MS = 600_000;
const CREDITS = 512;

const { gateway, type, memory } = workerData as WorkerTask;
const { counters, toJob, toEnd } = sharedFigures(memory);
/** For each batch of outcomes without results, the times of its instances. */
const open = new TransientMap<bigint, readonly number[]>();
let newestMs = 0;
let batch = 0n;

const stream = connectBare(gateway).stream('/millrace.v1.JobStream/Work', (message) => {
  const { jobs, results } = WorkResponse.decode(message);
  if (results !== undefined) {
    const times = open.get(results.batch) ?? [];
    open.delete(results.batch);
    for (const [index, { code }] of results.results.entries()) {
      if (code !== 0) throw new Error(`Expected a completed job, but got the code ${code}`);
      toEnd.add(nowMs() - (times[index] ?? 0));
    }
    Atomics.add(counters, COUNTER.completed, results.results.length);
  }
  if (jobs === undefined) return;
  const times = jobs.jobs.map(({ variables }) => atOf(variables));
  for (const atMs of times) {
    toJob.add(nowMs() - atMs);
    newestMs = Math.max(newestMs, atMs);
    if (newestMs - atMs > Atomics.load(counters, COUNTER.inversionMs)) Atomics.store(counters, COUNTER.inversionMs, newestMs - atMs);
  }
  open.set(++batch, times);
  send({ outcomes: { batch, outcomes: jobs.jobs.map(({ key, variables }) => ({ jobKey: key, complete: { variables } })) } });
  send({ deliveryAck: { subscription: 1, sequence: jobs.sequence } });
  send({ credit: { subscription: 1, count: times.length } });
});
const send = (frame: DeepPartial<WorkRequest>): void => stream.send(WorkRequest.encode(WorkRequest.fromPartial(frame)).finish());
send({ subscribe: { subscription: 1, type, worker: 'bench', leaseMs: BigInt(LEASE_MS), credits: CREDITS } });
