/** Runs the Ruby example on freshly generated stubs. Its worker is killed between two steps, and each step must run once. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startInProcessBroker } from '@millrace/broker/in-process';
import { createClient } from '@millrace/client';
import { CommandsService } from '@millrace/proto/v1/commands';
import { grpcCalls } from './wire-calls.ts';

const PROTOC = 'grpc_tools_ruby_protoc';
const TYPE = 'charge-card';

if (spawnSync(PROTOC, ['--version']).status !== 0) {
  console.error(
    `Expected ${PROTOC} on the PATH: install the gems grpc and grpc-tools, or Debian's ruby-grpc, ruby-grpc-tools and libprotobuf-dev`,
  );
  process.exit(1);
}

const stubs = mkdtempSync(join(tmpdir(), 'millrace-ruby-'));
const broker = await startInProcessBroker({ history: true });
const client = createClient({ address: broker.address, env: {}, deadline: '1m' });
let worker: ChildProcess | undefined;
let printed = '';

function startWorker(): ChildProcess {
  const env = { ...process.env, MILLRACE_ADDRESS: broker.address };
  const child = spawn('ruby', ['-I', stubs, 'examples/other-clients/worker.rb'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  child.stdout.setEncoding('utf8').on('data', (text: string) => (printed += text));
  return child;
}

try {
  const files = ['gateway/gateway.proto', ...readdirSync('proto/millrace/v1').map((name) => `millrace/v1/${name}`)];
  execFileSync(PROTOC, ['-I', 'proto', `--ruby_out=${stubs}`, `--grpc_out=${stubs}`, ...files], { stdio: 'inherit' });
  worker = startWorker();
  const { key } = await client.enqueue(TYPE, { total: 12, approver: 'ada' });
  const whenIdle = { timeoutMs: 60_000n, awaitedJobTypes: [TYPE] };
  await grpcCalls(broker.address)(CommandsService.advanceClock, { durationMs: 1_000n, whenIdle });
  worker.kill('SIGKILL');
  await once(worker, 'close');
  assert.match(printed, /^reserve \d+-\w+:reserve:1\n$/);

  worker = startWorker();
  await client.publishMessage({ name: 'approved', correlationKey: 'ada' });
  assert.deepEqual(await client.result(key, { timeout: '3m' }), { charged: 12 });
  await assert.rejects(client.result((await client.enqueue(TYPE, { total: 2_000 })).key), /CARD_REFUSED/);
  await assert.rejects(client.result((await client.enqueue(TYPE, {}, { attempts: 1 })).key), /key not found/);
  worker.kill('SIGTERM');
  assert.deepEqual(await once(worker, 'close', { signal: AbortSignal.timeout(60_000) }), [0, null]);
  assert.match(printed, /^reserve (\d+-\w+):reserve:1\ncapture \1:capture:1\n$/);
  console.log('The Ruby worker has run each step once, across a sleep, a wait and a kill.');
} finally {
  worker?.kill('SIGKILL');
  await client.close();
  await broker.stop();
  rmSync(stubs, { recursive: true });
}
