/** Commands with large variables on their way to another member: they are answered or refused, never lost. */
import { expect, test } from 'vitest';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Answer } from '../../partition/replica/partition.ts';
import { completeJob, createInstance, SimCluster } from '../testing/sim-cluster.suite.ts';

const MIB = 1024 * 1024;
const variables = JSON.stringify({ text: 'x'.repeat(MIB) });

function large(command: AnyCommand): AnyCommand {
  return { ...command, value: { ...command.value, variables } } as AnyCommand;
}

test('more commands than may wait for their leader are refused, and those that end work still go there', async () => {
  const cluster = new SimCluster(1);
  for (const member of ['0', '1', '2']) await cluster.start(member);
  const { partition } = await cluster.start('gateway', false);
  cluster.lead('0');
  await cluster.scheduler.runFor(100);
  const answers: Answer[] = [];
  const submit = (command: AnyCommand, exempt = false): void => {
    void partition.submit(command, { exempt }).then((answer) => answers.push(answer));
  };
  // The first command tells the gateway the position of the leader.
  submit(createInstance(0));
  await cluster.scheduler.runFor(100);
  for (let label = 1; label <= 24; label++) submit(large(createInstance(label)));
  submit(large(completeJob(999)), true);
  await cluster.scheduler.runFor(10_000);
  const refused = { kind: 'exhausted', reason: 'too many bytes wait for member 0; retry later' };
  expect(answers.filter(({ kind }) => kind !== 'record')).toEqual(Array(7).fill(refused));
  expect(answers).toHaveLength(26);
});
