/** Clients and workers for a process of one task, one for each protocol. */
import { readFileSync } from 'node:fs';
import { CreateProcessInstanceRequest, DeployResourceRequest, StreamActivatedJobsRequest } from '@millrace/proto/gateway';
import { CreateProcessInstancesRequest, CreateProcessInstancesResponse } from '@millrace/proto/v1/commands';
import { type DeepPartial, WorkRequest, WorkResponse } from '@millrace/proto/v1/job_stream';
import type { BareConnection } from './bare-grpc.ts';
import type { ClosedLoop } from './closed-loop.ts';
import { createClient, worker } from './sdk.ts';
import { slotOf, slotPayload, withSlot } from './slot-payload.ts';

const LEASE_MS = 60_000;
/** Jobs that our worker has at the same time. */
const SDK_JOBS_MAX = 256;

/**
 * What drives the broker: starts an instance for a slot, tells when its job and its end have come.
 */
export type Driver = (
  connections: readonly BareConnection[],
  loop: ClosedLoop,
  gateway: string,
) => { start(slot: number): void; close?(): Promise<unknown> };

export const gatewayPath = (method: string): string => `/gateway_protocol.Gateway/${method}`;
const createTemplate = Buffer.from(
  CreateProcessInstanceRequest.encode(
    CreateProcessInstanceRequest.fromPartial({ bpmnProcessId: 'service-task', version: -1, variables: slotPayload() }),
  ).finish(),
);

/** Zeebe's protocol: a push stream, and one call for each command. */
const zeebe: Driver = ([commands, work], loop) => {
  const variables = Buffer.concat([Buffer.from([0x12, 0xcc, 0x03]), Buffer.from(slotPayload())]);
  const request = StreamActivatedJobsRequest.fromPartial({ type: 'work', worker: 'bench', timeout: BigInt(LEASE_MS) });
  const stream = work?.stream(gatewayPath('StreamActivatedJobs'), (message) => {
    const slot = slotOf(message);
    loop.job(slot);
    // The key is the first field of both messages: its bytes are taken as they are.
    let end = 1;
    while ((message[end++] ?? 0) >= 0x80);
    const complete = Buffer.concat([message.subarray(0, end), variables]);
    work.unary(gatewayPath('CompleteJob'), complete, (code) => loop.ended(slot, code === 0));
  });
  stream?.send(StreamActivatedJobsRequest.encode(request).finish());
  stream?.end();
  return {
    start: (slot) =>
      commands?.unary(gatewayPath('CreateProcessInstance'), withSlot(createTemplate, slot), (code) => loop.created(slot, code === 0)),
  };
};

/**
 * Ours: creates of one turn of the event loop go in one call, jobs and outcomes in batches over one
 * stream.
 */
const millrace: Driver = ([commands, work], loop) => {
  const slots: number[] = [];
  const batches = new Map<bigint, number[]>();
  let lastBatch = 0n;
  const stream = work?.stream('/millrace.v1.JobStream/Work', (message) => {
    const { jobs, results } = WorkResponse.decode(message);
    if (results !== undefined) {
      const done = batches.get(results.batch) ?? [];
      batches.delete(results.batch);
      for (const [index, slot] of done.entries()) loop.ended(slot, results.results[index]?.code === 0);
    }
    if (jobs === undefined) return;
    const taken = jobs.jobs.map((job) => Number((JSON.parse(job.variables) as { slot: string }).slot));
    for (const slot of taken) loop.job(slot);
    batches.set(++lastBatch, taken);
    const outcomes = jobs.jobs.map((job) => ({ jobKey: job.key, complete: { variables: slotPayload() } }));
    send({ outcomes: { batch: lastBatch, outcomes } });
    send({ deliveryAck: { subscription: 1, sequence: jobs.sequence } });
    send({ credit: { subscription: 1, count: taken.length } });
  });
  const send = (frame: DeepPartial<WorkRequest>): void => stream?.send(WorkRequest.encode(WorkRequest.fromPartial(frame)).finish());
  send({ subscribe: { subscription: 1, type: 'work', worker: 'bench', leaseMs: BigInt(LEASE_MS), credits: 256 } });
  const flush = (): void => {
    const taken = slots.splice(0);
    const items = taken.map((slot) => ({ instance: CreateProcessInstanceRequest.decode(withSlot(createTemplate, slot)) }));
    const request = CreateProcessInstancesRequest.encode(CreateProcessInstancesRequest.fromPartial({ items })).finish();
    commands?.unary('/millrace.v1.Commands/CreateProcessInstances', request, (code, answer) => {
      const results = code === 0 ? CreateProcessInstancesResponse.decode(answer).results : [];
      for (const [index, slot] of taken.entries()) loop.created(slot, results[index]?.code === 0);
    });
  };
  return {
    start(slot) {
      if (slots.push(slot) === 1) setImmediate(flush);
    },
  };
};

/** Our client and worker, whose processor time is that of the driver. An instance counts as completed when its handler returns. */
const sdk: Driver = (_, loop, address) => {
  const client = createClient({ address, env: {} });
  const running = worker({ address, source: 'job-stream', max: SDK_JOBS_MAX })
    .task('work', ({ variables }) => {
      const slot = Number(variables['slot']);
      loop.job(slot);
      loop.ended(slot, true);
      return variables;
    })
    .run();
  const create = async (slot: number): Promise<void> => {
    await client.createInstance({ processId: 'service-task', variables: JSON.parse(slotPayload(slot)) as Record<string, string> });
    loop.created(slot, true);
  };
  return {
    start: (slot) => void create(slot),
    async close() {
      await running.drain();
      await client.close();
    },
  };
};

export const drivers: Readonly<Record<string, Driver>> = { zeebe, millrace, sdk };

/** Deploys a file of `test/models`. */
export async function deploy(connection: BareConnection, name = 'service-task.bpmn'): Promise<void> {
  const content = readFileSync(new URL(`../../models/${name}`, import.meta.url));
  const request = DeployResourceRequest.fromPartial({ resources: [{ name, content }] });
  const code = await new Promise((resolve) =>
    connection.unary(gatewayPath('DeployResource'), DeployResourceRequest.encode(request).finish(), resolve),
  );
  if (code !== 0) throw new Error(`Expected to deploy, but the gateway answered ${String(code)}`);
}
