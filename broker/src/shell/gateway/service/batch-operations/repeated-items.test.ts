/** A command that is refused when it is repeated counts as done only if the history shows its effect. */
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { errorOfRepeat } from './repeated-items.ts';

function gatewayWith(item: object | undefined): GatewayContext {
  const partition = { number: 1, refreshStatus: () => Promise.resolve(), status: () => ({ processedPosition: 7 }) };
  const readModel = () => ({ get: () => Promise.resolve({ item }) });
  return { cluster: { clusterId: 0 }, router: { ofKey: () => partition }, readModel } as unknown as GatewayContext;
}

test.each([
  ['CANCEL_PROCESS_INSTANCE', { state: 'TERMINATED' }, /^$/],
  ['CANCEL_PROCESS_INSTANCE', { state: 'COMPLETED' }, /^not found$/],
  ['CANCEL_PROCESS_INSTANCE', { state: 'COMPLETED', isEndUnknown: true }, /may have been done/],
  ['MIGRATE_PROCESS_INSTANCE', { state: 'ACTIVE', processDefinitionKey: '2' }, /^$/],
  ['MIGRATE_PROCESS_INSTANCE', { state: 'ACTIVE', processDefinitionKey: '1' }, /^not found$/],
  ['MODIFY_PROCESS_INSTANCE', { state: 'COMPLETED' }, /may have been done/],
  ['RESOLVE_INCIDENT', undefined, /^$/],
] as const)('%s of %j has the error %s', async (type, item, error) => {
  const call = { gateway: gatewayWith(item), plan: { targetProcessDefinitionKey: '2' } };
  expect(await errorOfRepeat(type, 1n, { code: status.NOT_FOUND, problem: 'not found' }, call)).toMatch(error);
});

test('the history of this cluster does not judge an instance of another one', async () => {
  const call = { gateway: gatewayWith({ state: 'TERMINATED' }), plan: {} };
  const keyOfCluster1 = (65n << 51n) + 1n;
  const refusal = { code: status.NOT_FOUND, problem: 'not found' };
  expect(await errorOfRepeat('CANCEL_PROCESS_INSTANCE', keyOfCluster1, refusal, call)).toMatch(/may have been done/);
});
