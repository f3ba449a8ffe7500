/** Tests what REST, Prometheus and a caller that does not accept failed runs are told of one. */
import { credentials } from '@grpc/grpc-js';
import { startInProcessBroker } from '@millrace/broker/in-process';
import { createClient } from '@millrace/client';
import { JobsClient } from '@millrace/proto/v1/jobs';
import { expect, onTestFinished, test } from 'vitest';
import { offered } from './calls.ts';

test('a run that has ended as failed is counted, and is reported as canceled to nobody', { timeout: 120_000 }, async () => {
  const broker = await startInProcessBroker();
  onTestFinished(() => broker.stop());
  const client = createClient({ address: broker.address, env: {}, deadline: '1m' });
  const older = new JobsClient(broker.address, credentials.createInsecure());
  onTestFinished(() => older.close());
  onTestFinished(() => client.close({ grace: 0 }));
  await client.runs.cancel(await client.enqueue('sync', {}, { onExhausted: 'fail' }));
  const { key } = await client.enqueue('sync', {}, { onExhausted: 'fail' });
  for (const job of await offered(client, 'sync')) await client.failJob({ jobKey: job.key, retries: 0, message: 'storage is down' });
  const refusal = await new Promise(
    (resolve) => void older.getResult({ processInstanceKey: BigInt(key), waitMs: 50_000n, acceptsFailed: false }, resolve),
  );
  expect(refusal).toMatchObject({ code: 9, details: expect.stringContaining('it has failed: storage is down') });
  const answer = await fetch(`http://${broker.restAddress}/millrace/v1/process-instances/${key}/result`);
  expect(await answer.json()).toMatchObject({ state: 'FAILED', failure: 'storage is down' });
  expect(await (await fetch(`http://${broker.managementAddress}/metrics`)).text()).toContain('millrace_runs_failed_total{type="sync"} 1\n');
});
