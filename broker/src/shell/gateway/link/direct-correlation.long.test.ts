/** A client without a proxy correlates a message at any of four real clusters, of which two are places of its key. */
import { fileURLToPath } from 'node:url';
import { createClient } from '@millrace/client';
import { expect, onTestFinished, test } from 'vitest';
import { Fleet } from '../../../../../test/cluster/fleet.ts';
import { inProcess } from '../../../../../test/cluster/in-process.ts';
import { clusterOfKey } from '../../../core/protocol/key.ts';
import { orderOf } from '../../../core/protocol/text-owner.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
const message = { name: 'paid', correlationKey: 'k' };

test('a cluster that is no place asks the owner, and the deputy while the owner is down', async () => {
  const [owner = 0, deputy = 0, asked = 0, waiting = 0] = [0, 1, 2, 3].sort(orderOf('k', []));
  const fleet = await Fleet.start(inProcess(), 4, { readModel: 'off' });
  const [proxy, direct] = [fleet.proxy, fleet.brokers[asked]].map((server) => createClient({ address: server?.gatewayAddress, env: {} }));
  onTestFinished(async () => {
    await Promise.all([proxy?.close(), direct?.close()]);
    await fleet.stop();
  });
  if (proxy === undefined || direct === undefined) throw new Error('Expected two clients');
  await proxy.deploy(fileURLToPath(new URL('../../../../../test/models/message-catch.bpmn', import.meta.url)));
  let count = 0;
  const correlated = async () => {
    const requestId = `@${waiting}:${count++}`;
    const created = await proxy.createInstance({ processId: 'message-catch', variables: { orderId: 'k' }, requestId });
    const { messageKey, processInstanceKey } = await direct.correlateMessage({ ...message, requestId });
    return { requestId, messageKey, by: clusterOfKey(BigInt(messageKey)), isRight: processInstanceKey === created.processInstanceKey };
  };
  await expect.poll(correlated, PATIENT).toMatchObject({ by: owner });
  const last = await correlated();
  expect(last).toMatchObject({ by: owner, isRight: true });
  expect(await direct.correlateMessage({ ...message, requestId: last.requestId })).toMatchObject({ messageKey: last.messageKey });
  await expect(direct.correlateMessage(message)).rejects.toThrow('none was found');
  await fleet.brokers[owner]?.stop();
  expect(await correlated()).toMatchObject({ by: deputy, isRight: true });
}, 120_000);
