/** What a cluster gets of a request that has come as bytes. */
import { CreateProcessInstanceRequest } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { partitionNumber, wireKey } from '../../../core/protocol/key.ts';
import { atEndOfRound } from '../../platform/event-loop.ts';
import type { Channel } from '../fleet/channel.ts';
import { definitionKeysOf } from '../fleet/definition-keys.ts';
import { createProcessInstance } from '../service/commands/create-process-instance.ts';
import { OwnBackend } from './own-backend.ts';

const ignore = (): void => undefined;
const definitionKeyIn = (clusterId: number): bigint => wireKey(partitionNumber(clusterId, 1), 7);

/** Sends a request to cluster 1 of a fleet whose clients see the definition keys of cluster 0. */
async function forward(fields: Partial<CreateProcessInstanceRequest>): Promise<{ requestBytes: Buffer; sent: Buffer | undefined }> {
  let sent: Buffer | undefined;
  const stream = (_method: unknown, listener: { message(response: object): void }) => ({
    waitingBytes: 0,
    write({ commands }: { commands: { request: Buffer }[] }) {
      sent ??= commands[0]?.request;
      queueMicrotask(() => listener.message({ answers: [] }));
    },
  });
  const backend = new OwnBackend(1, { stream } as unknown as Channel, definitionKeysOf(1, 0), { received: ignore, failed: ignore });
  backend.probe();
  await new Promise<void>(atEndOfRound);
  const request = CreateProcessInstanceRequest.fromPartial(fields);
  const requestBytes = Buffer.from(CreateProcessInstanceRequest.encode(request).finish());
  backend.forward(createProcessInstance, request, { requestBytes }, ignore);
  await new Promise<void>(atEndOfRound);
  return { requestBytes, sent };
}

test('a request without a definition key is not encoded again', async () => {
  const { requestBytes, sent } = await forward({ bpmnProcessId: 'order', version: -1 });
  expect(sent).toBe(requestBytes);
});

test('a request with a definition key gets that of the cluster', async () => {
  const { sent = Buffer.alloc(0) } = await forward({ processDefinitionKey: definitionKeyIn(0) });
  expect(CreateProcessInstanceRequest.decode(sent).processDefinitionKey).toBe(definitionKeyIn(1));
});
