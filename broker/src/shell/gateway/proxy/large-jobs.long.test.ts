/** A job whose variables fit into no message, through a proxy with a real cluster. */
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Fleet } from '../../../../../test/features/cluster/fleet.ts';
import { inProcess } from '../../../../../test/features/cluster/in-process.ts';
import { between, file, serviceTask } from '../../../core/model/testing/bpmn-xml.ts';

const WAIT = { timeout: 30_000, interval: 20 };

test('the offer of a poll that has ended does not undo a repair', { timeout: 120_000 }, async () => {
  const fleet = await Fleet.start(inProcess(), 1);
  const client = createClient({ address: fleet.proxy.gatewayAddress, env: {} });
  onTestFinished(() => client.close().then(() => fleet.stop()));
  const post = async (route: string, body: object): Promise<{ readonly jobs: object[]; readonly items: { incidentKey: string }[] }> => {
    const response = await fetch(`http://${fleet.proxy.restAddress}/v2/${route}`, { method: 'POST', body: JSON.stringify(body) });
    expect(response.ok).toBe(true);
    return JSON.parse((await response.text()) || '{}');
  };
  const poll = async (more: object) =>
    (await post('jobs/activation', { type: 'work', timeout: 600_000, maxJobsToActivate: 1, ...more })).jobs;
  await client.deploy([{ name: 'process.bpmn', content: file(between('work', serviceTask('work'))) }]);
  for (const isBatch of [false, true]) {
    const { processInstanceKey } = await client.createInstance({ processId: 'process', variables: { small: 1 } });
    for (const name of ['a', 'b'])
      await client.setVariables({ elementInstanceKey: processInstanceKey, variables: { [name]: 'x'.repeat(2_200_000) } });
    const incidents = async () => (await post('incidents/search', { filter: { processInstanceKey } })).items;
    const { incidentKey } = await vi.waitFor(async () => {
      expect(await poll({ requestTimeout: -1 })).toEqual([]);
      return (await incidents())[0] ?? expect.fail('no incident');
    }, WAIT);
    // An offer that has brought nothing stays for a second.
    await poll({ requestTimeout: -1 });
    await post(isBatch ? `process-instances/${processInstanceKey}/incident-resolution` : `incidents/${incidentKey}/resolution`, {});
    await expect.poll(incidents, WAIT).toMatchObject([{ state: 'RESOLVED' }]);
    expect(await poll({ fetchVariable: ['small'], requestTimeout: 10_000 })).toMatchObject([{ variables: { small: 1 } }]);
  }
});
