/** Moves meet commands that are under way: follow-ups that wait in the log, and calls that find their instance frozen. */
import { CancelProcessInstanceRequest } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { between, extended, file, path, serviceTask, tag } from '../../broker/src/core/model/testing/bpmn-xml.ts';
import { wireKey } from '../../broker/src/core/protocol/key.ts';
import type { AnyCommand, AnyRecord } from '../../broker/src/core/protocol/record.ts';
import { type ValueTypeName, valueTypes } from '../../broker/src/core/protocol/value-types.ts';
import { ask } from '../conformance/runner/gateway.ts';
import { type LocalBroker, type LocalBrokerOptions, openLocalBroker } from './driver/local-broker.ts';
import { TWO_PARTITIONS } from './driver/moving-broker.ts';

async function submit(broker: LocalBroker, valueType: ValueTypeName, intent: string, key: number, draft: object): Promise<AnyRecord> {
  const value = valueTypes[valueType].codec.complete(draft);
  const answer = await broker.partitions[0]?.submit({ valueType, intent, key, value } as AnyCommand);
  if (answer?.kind !== 'record') throw new Error('Expected a record as the answer');
  return answer.record;
}

/** Creates an instance, and asks for its move at once. */
async function createAndMove(content: readonly string[], options: LocalBrokerOptions) {
  const broker = openLocalBroker({ ...TWO_PARTITIONS, ...options });
  void submit(broker, 'DEPLOYMENT', 'CREATE', -1, { resources: [{ resourceName: 'process.bpmn', resource: Buffer.from(file(content)) }] });
  await broker.wait(60_000);
  const key = (broker.engines[0]?.engine.state.partition.lastKey ?? 0) + 1;
  await submit(broker, 'PROCESS_INSTANCE_CREATION', 'CREATE', -1, { bpmnProcessId: 'process' });
  const moved = submit(broker, 'INSTANCE_MOVE', 'MOVE', key, { clusterId: 0 });
  const request = CancelProcessInstanceRequest.fromPartial({ processInstanceKey: wireKey(1, key) });
  return { broker, moved, cancel: () => broker.answered(ask((...rest) => broker.client.cancelProcessInstance(request, ...rest))) };
}

test('an instance leaves no follow-up command behind', async () => {
  const loop = tag(
    'bpmn:multiInstanceLoopCharacteristics',
    {},
    extended(tag('zeebe:loopCharacteristics', { inputCollection: '=[1,2,3]' })),
  );
  const content = [tag('bpmn:startEvent', { id: 'start' }), serviceTask('work', loop), path('start', 'work')];
  const { broker, moved } = await createAndMove(content, { followUpsMax: 0 });
  // A partition in memory looks at due dates only when it is idle. A real one would append this now.
  const state = broker.engines[0]?.engine.state;
  for (let turn = 0; turn < 10 && !state?.moves.isAnyWaiting; turn++) await Promise.resolve();
  expect([state?.moves.isAnyWaiting, state?.jobs.table.size]).toEqual([true, 0]);
  void submit(broker, 'INSTANCE_MOVE', 'CONTINUE', state?.moves.firstOpenTo(2) ?? -1, {});
  expect((await broker.answered(moved)).intent).toBe('MOVED');
  expect(broker.engines.map(({ engine }) => engine.state.jobs.table.size)).toEqual([0, 3]);
  expect(broker.faults()).toEqual([]);
});

test('a call waits in the gateway while its instance is frozen', async () => {
  const { broker, cancel } = await createAndMove(between('work', serviceTask('work')), { linkMs: 1_000 });
  await broker.settle();
  expect(broker.engines[0]?.engine.state.moves.frozenBytes).toBeGreaterThan(0);
  expect((await cancel()).status).toBe('OK');
  expect(await cancel()).toMatchObject({ status: 'NOT_FOUND', message: expect.stringMatching(/no such process was found$/) });
});

test('a call that outwaits a freeze can be repeated, also when the source has forgotten the move', async () => {
  const { broker, cancel } = await createAndMove(between('work', serviceTask('work')), { linkMs: 20_000 });
  await broker.settle();
  expect(await cancel()).toMatchObject({ status: 'UNAVAILABLE', message: expect.stringContaining('is moving') });
  await broker.wait(3_600_000);
  expect(broker.engines[0]?.engine.state.moves.departures.size).toBe(0);
  expect((await cancel()).status).toBe('OK');
});
