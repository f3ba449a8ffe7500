/** The process that stands in for the user's has what the flags ask for. */
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startInProcessBroker } from '../../in-process.ts';
import { documentOf, JOB_TYPE, lastTaskOf, messagesOf, modelOf, PROCESS_ID, workloadOf } from './workload.ts';

test('variables have about the size that is asked for', () => {
  for (const bytes of [0, 70, 500, 4_000]) expect(Math.abs(JSON.stringify(documentOf('input', bytes)).length - bytes)).toBeLessThan(40);
});

test('an instance passes as many elements of each kind as were asked for, and ends', { timeout: 60_000 }, async () => {
  const broker = await startInProcessBroker();
  onTestFinished(() => broker.stop());
  const client = createClient({ address: broker.address, env: {} });
  onTestFinished(() => client.close({ grace: 0 }));
  const workload = workloadOf({ tasks: 1.5, calls: 3, messages: 2, elements: 4 });
  await client.deploy({ name: 'model.bpmn', content: modelOf(workload) });
  await client.createInstance({ processId: PROCESS_ID, variables: { id: 7 } });
  for (let last = ''; last !== lastTaskOf(workload);)
    for await (const job of client.activateJobs({ type: JOB_TYPE, lease: '1m', max: 1 })) {
      last = job.elementId;
      await client.completeJob({ jobKey: job.key });
    }
  for (const name of messagesOf(workload)) await client.publishMessage({ name, correlationKey: '7', timeToLive: '1m' });
  const completed: Record<string, number> = {};
  const check = async (): Promise<void> => {
    for (const { json } of await broker.read()) {
      const { intent, value } = JSON.parse(json) as { intent: string; value: { bpmnElementType: string } };
      if (intent === 'ELEMENT_COMPLETED') completed[value.bpmnElementType] = (completed[value.bpmnElementType] ?? 0) + 1;
    }
    expect(completed).toMatchObject({ SERVICE_TASK: 2, CALL_ACTIVITY: 3, INTERMEDIATE_CATCH_EVENT: 2, SCRIPT_TASK: 4, PROCESS: 4 });
  };
  await vi.waitFor(check, { timeout: 30_000 });
});
