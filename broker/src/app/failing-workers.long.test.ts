/** Workers that freeze or die, at a real broker and behind a proxy. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type Client, createClient } from '@millrace/client';
import { GatewayService } from '@millrace/proto/gateway';
import { afterAll, beforeAll, describe, type TestContext, test, vi } from 'vitest';
import { Fleet } from '../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../test/features/cluster/in-process.ts';
import { between, definitions, serviceTask, tag } from '../core/model/testing/bpmn-xml.ts';
import { firstOf, ProtocolWorker, WAIT } from './attempts.suite.ts';
import type { Broker } from './broker.ts';

const timeout = 120_000;
const WAYS = ['a broker', 'a proxy'] as const;
let fleet: Fleet<Broker>;
let client: Client;
let lastType = 0;

beforeAll(async () => {
  fleet = await Fleet.start(inProcess(), 1);
  client = createClient({ address: addressOf('a broker'), env: {} });
}, timeout);

afterAll(async () => {
  await client?.close();
  await fleet?.stop();
}, timeout);

function addressOf(way: (typeof WAYS)[number]): string {
  return (way === 'a proxy' ? fleet.proxy : fleet.brokers[0])?.gatewayAddress ?? '';
}

/** Deploys a process of one task. Returns its id, which is also the job type. */
async function deployTask(): Promise<string> {
  const id = `work-${++lastType}`;
  const task = serviceTask('task').replace('type="task"', `type="${id}"`);
  await client.deploy({
    name: `${id}.bpmn`,
    content: definitions(tag('bpmn:process', { id, isExecutable: 'true' }, ...between('task', task))),
  });
  return id;
}

/** A worker whose bytes are held back while it is frozen. The test still sees what it is sent. */
async function freezable(
  address: string,
  { onTestFinished }: TestContext,
): Promise<{ worker: ProtocolWorker; freeze(): void; thaw(): void }> {
  const pairs: (readonly [Socket, Socket])[] = [];
  const relay = createServer((near) => {
    const far = connect(Number(address.split(':')[1]), '127.0.0.1');
    pairs.push([near.on('error', () => undefined), far.on('error', () => undefined)]);
    near.pipe(far).pipe(near);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const worker = new ProtocolWorker(`127.0.0.1:${(relay.address() as AddressInfo).port}`);
  onTestFinished(() => {
    worker.close();
    for (const socket of pairs.flat()) socket.destroy();
    relay.close();
  });
  return {
    worker,
    freeze: () => pairs.forEach(([near, far]) => void near.unpipe(far)),
    thaw: () => pairs.forEach(([near, far]) => void near.pipe(far)),
  };
}

/** Its handler takes 300 ms, or ends the process at once. Like the SDKs, it acknowledges a batch a moment after the handlers have begun. */
const DYING_WORKER = `
import { credentials } from '@grpc/grpc-js';
import { JobStreamClient, WorkRequest } from '@millrace/proto/v1/job_stream';
const [address, type, diesAfterMs] = process.argv.slice(1);
const stream = new JobStreamClient(address, credentials.createInsecure()).work();
const send = (message) => stream.write(WorkRequest.fromPartial(message));
send({ subscribe: { subscription: 1, type, worker: 'w' + process.pid, leaseMs: 2000n, credits: 100, attempts: { lostLeasesMax: 2 } } });
stream.on('data', ({ jobs: batch }) => {
  if (batch === undefined) return;
  setTimeout(() => send({ deliveryAck: { subscription: 1, sequence: batch.sequence } }), 10);
  for (const { key: jobKey, jobLeaseToken: leaseToken, variables } of batch.jobs) {
    if (!JSON.parse(variables).isPoison) setTimeout(() => send({ outcomes: { outcomes: [{ jobKey, leaseToken, complete: {} }] } }), 300);
    else if (diesAfterMs === '0') process.exit(1);
    else setTimeout(() => process.exit(1), Number(diesAfterMs));
  }
});`;

/** Runs the worker, and starts it again whenever it has died. */
function supervise(args: readonly string[], { onTestFinished }: TestContext): void {
  let child: ChildProcess;
  const start = (): void => {
    child = spawn(process.execPath, ['--input-type=module', '-e', DYING_WORKER, ...args], { cwd: import.meta.dirname, stdio: 'ignore' }).on(
      'exit',
      start,
    );
  };
  start();
  onTestFinished(() => void child.off('exit', start).kill());
}

describe.concurrent.each(WAYS)('at %s', (way) => {
  test.for(['job stream', 'push'])(
    "a frozen worker's %s takes the only slot once, and gets jobs again when it wakes",
    { timeout },
    async (source, context) => {
      const type = await deployTask();
      await client.setJobLimit({ type, concurrency: 1 });
      const { worker, freeze, thaw } = await freezable(addressOf(way), context);
      const stream = source === 'push' ? undefined : worker.jobStream({ type, leaseMs: 3_000n, credits: 32 });
      const frozen = stream ?? worker.push({ type, timeout: 3_000n }, '0');
      // The list also has the workers of the other tests, whose types are spelled almost the same.
      const subscriptions = async () => (await client.listWorkers({ type })).workers.flatMap((one) => one.subscriptions);
      await vi.waitUntil(async () => (await subscriptions()).some((one) => one.type === type), WAIT);
      freeze();
      for (let left = 4; left > 0; left--) await client.createInstance({ processId: type });
      await firstOf(frozen);
      const healthy = new ProtocolWorker(addressOf(way));
      context.onTestFinished(() => healthy.close());
      for (let left = 4; left > 0; left--)
        await healthy.call(GatewayService.completeJob, { jobKey: (await healthy.take('poll', type, 0)).key, variables: '' });
      context.expect(frozen.jobs).toHaveLength(1);
      thaw();
      stream?.send({ deliveryAck: { subscription: 1, sequence: 1n } });
      await client.createInstance({ processId: type });
      await vi.waitUntil(() => frozen.jobs.length > 1, WAIT);
    },
  );

  test.for([0, 100])(
    'a job that kills its worker after %i ms gets an incident, and its neighbours do not',
    { timeout },
    async (diesAfterMs, context) => {
      const type = await deployTask();
      const keys: string[] = [];
      for (const isPoison of [false, true, false])
        keys.push((await client.createInstance({ processId: type, variables: { isPoison } })).processInstanceKey);
      supervise([addressOf(way), type, String(diesAfterMs)], context);
      const active = async (): Promise<readonly object[]> => {
        const found = [];
        for await (const one of client.instances.search({ filter: { processDefinitionId: type, state: 'ACTIVE' } })) found.push(one);
        return found;
      };
      await context.expect
        .poll(active, { timeout: timeout / 2, interval: 200 })
        .toMatchObject([{ processInstanceKey: keys[1], hasIncident: true }]);
    },
  );
});
