/** Tests what the leader of a partition does with commands whose first attempts have no answer. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { ReplicaGroup } from '../../partition/replica/testing/replica-group.ts';
import { CommandReceiver } from './command-receiver.ts';
import type { Submission } from './submit-codec.ts';

const resource = readFileSync(new URL('../../../../../test/models/pass-through.bpmn', import.meta.url));
const deploy: AnyCommand = {
  valueType: 'DEPLOYMENT',
  intent: 'CREATE',
  key: -1,
  value: valueTypes.DEPLOYMENT.codec.complete({ resources: [{ resourceName: 'pass-through.bpmn', resource }] }),
};
/** A request number of another member; see `SubmitOptions.requestId`. */
const REQUEST_ID = 2 ** 45;

test('a result that is awaited again while an earlier question is not committed is that of the instance', async () => {
  const group = new ReplicaGroup(3);
  for (const id of group.ids) await group.start(id);
  const partition = group.partition(await group.leader());
  await group.settled(partition.submit(deploy));
  const { scheduler } = group;
  const timers = { schedule: (delayMs: number, run: () => void) => scheduler.at(scheduler.elapsedMs() + delayMs, run) };
  const receiver = new CommandReceiver(partition, { leaderOf: () => '0', onChange: () => () => undefined }, timers);
  const value = valueTypes.PROCESS_INSTANCE_CREATION.codec.complete({ bpmnProcessId: 'pass-through' });
  const submission: Submission = {
    partitionId: 1,
    command: { valueType: 'PROCESS_INSTANCE_CREATION', intent: 'CREATE_WITH_AWAITING_RESULT', key: -1, value },
    requestId: REQUEST_ID,
    exempt: false,
    isCancellable: true,
    knownPosition: partition.status().committedPosition,
    isRepeated: true,
  };
  const first = new AbortController();
  group.cut(() => true);
  const cancelled = receiver.receive(submission, first);
  await scheduler.runFor(5);
  first.abort();
  expect(await group.settled(cancelled)).toMatchObject({ answer: { kind: 'unavailable' } });
  const awaited = receiver.receive(submission, new AbortController());
  await scheduler.runFor(5);
  group.cut(() => false);
  expect(await group.settled(awaited)).toMatchObject({ answer: { record: { valueType: 'PROCESS_INSTANCE_RESULT' } } });
});
