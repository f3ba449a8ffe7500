/** The histogram of the waits of jobs, from a creation by a client to the text of `/metrics`. */
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { between, file, serviceTask } from '../core/model/testing/bpmn-xml.ts';
import { startInProcessBroker } from '../in-process.ts';

test('counts each job once over all partitions, leaves out its retry, and quotes the type', { timeout: 60_000 }, async () => {
  const broker = await startInProcessBroker({ partitions: 2 });
  onTestFinished(() => broker.stop());
  const client = createClient({ address: broker.address, env: {} });
  onTestFinished(() => client.close({ grace: 0 }));
  const type = 'say "a\\b"';
  const content = file(between('work', serviceTask('work'))).replace('type="work"', 'type="=kind"');
  await client.deploy({ name: 'p.bpmn', content });
  for (let count = 0; count < 2; count++) await client.createInstance({ processId: 'process', variables: { kind: type } });
  for (let deliveries = 0; deliveries < 3;)
    for await (const job of client.activateJobs({ type, lease: '10m', max: 1 }))
      if (++deliveries === 1) await client.failJob({ jobKey: job.key, retries: 2, message: 'try again' });
  const metrics = await (await fetch(`http://${broker.managementAddress}/metrics`)).text();
  const labels = String.raw`type="say \"a\\b\""`;
  expect(metrics).toContain(`millrace_job_wait_seconds_bucket{${labels},le="600"} 2\n`);
  expect(metrics).toContain(`millrace_job_wait_seconds_count{${labels}} 2\n`);
});
