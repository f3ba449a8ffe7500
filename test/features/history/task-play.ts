/** A model with user tasks in nested calls, and random commands that correct, deny, date and migrate them. */
import { CompleteJobRequest, MigrateProcessInstanceRequest } from '@millrace/proto/gateway';
import { CompleteUserTaskRequest, UpdateUserTaskRequest } from '@millrace/proto/v1/commands';
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import { ask } from '../../conformance/runner/gateway.ts';
import { chance, pick, weighted } from '../../simulation/fuzz/choice.ts';
import { create, type DrawnCommand, type Play, randomCommand } from '../../simulation/fuzz/random-command.ts';
import { call, receiveTask, serviceTask, straight, subProcess, userTask } from './models.ts';

const DATES = ['', '2040-03-01T10:00:00Z', '2040-07-01T10:00:00.5-03:30', '2040-03-01T10:00:00+01:00[Europe/Paris]'];
const LISTENERS = ['creating', 'assigning', 'assigning', 'updating', 'updating', 'completing', 'completing', 'canceling']
  .map((event, index) => `<zeebe:taskListener eventType="${event}" type="listen${index}"/>`)
  .join('');
const TASK = `<zeebe:assignmentDefinition assignee="ann" candidateGroups="a,b"/><zeebe:taskListeners>${LISTENERS}</zeebe:taskListeners>
  <zeebe:taskSchedule dueDate="=now() + duration(&quot;P2D&quot;)" followUpDate="=date and time(&quot;2040-03-01T10:00:00@Europe/Berlin&quot;)"/>`;
const STEPS = ['review', 'work', 'wait', 'scope', 'call'];

/** Three processes that call each other, in two versions whose elements have different ids. */
export const taskModels: readonly string[] = ['1', '2'].flatMap((version) =>
  ['outer', 'middle', 'inner'].map((id, depth, ids) => {
    const called = ids[depth + 1];
    const inside = called === undefined ? userTask(`review${version}`, TASK) : call(`call${version}`, called);
    return straight(id, [subProcess(`scope${version}`, [inside]), serviceTask(`work${version}`), receiveTask(`wait${version}`)]);
  }),
);

export function taskCommand(play: Play): DrawnCommand {
  const draws = [
    [5, answerListener],
    [2, update],
    [1, migrate],
    [0.3, create],
    [5, randomCommand],
    [2, completeTask],
  ] as const;
  return weighted<(play: Play) => DrawnCommand>(play.random, draws)(play);
}

function changesOf({ random }: Play): object {
  const all = {
    dueDate: pick(random, DATES),
    followUpDate: pick(random, DATES),
    priority: random.integer(100),
    candidateGroups: { values: [pick(random, ['c', 'd'])] },
  };
  return Object.fromEntries(Object.entries(all).filter(() => chance(random, 0.5)));
}

function keyAmong({ random }: Play, keys: Iterable<number>): number {
  const all = [...keys];
  return all.length === 0 ? 1 : pick(random, all);
}

function answerListener(play: Play): DrawnCommand {
  const { random, broker, live } = play;
  const outcome = chance(random, 0.3)
    ? { denied: true }
    : { corrections: { ...changesOf(play), ...(chance(random, 0.3) && { assignee: 'bob' }) } };
  const request = CompleteJobRequest.fromPartial({ jobKey: keyAmong(play, live.jobs), result: { type: 'userTask', ...outcome } });
  return {
    text: `answer ${request.jobKey} ${JSON.stringify(outcome)}`,
    run: () => ask((...rest) => broker.client.completeJob(request, ...rest)),
  };
}

function update(play: Play): DrawnCommand {
  const request = UpdateUserTaskRequest.fromPartial({ userTaskKey: keyAmong(play, play.live.userTasks), changes: changesOf(play) });
  return { text: `update ${request.userTaskKey}`, run: () => ask((...rest) => play.broker.own.updateUserTask(request, ...rest)) };
}

function completeTask(play: Play): DrawnCommand {
  const request = CompleteUserTaskRequest.fromPartial({ userTaskKey: keyAmong(play, play.live.userTasks) });
  return { text: `complete ${request.userTaskKey}`, run: () => ask((...rest) => play.broker.own.completeUserTask(request, ...rest)) };
}

/** Moves an instance of any depth to the other version. */
function migrate(play: Play): DrawnCommand {
  const { broker, random, definitionKeys } = play;
  const rows = broker.engines.flatMap(({ engine }) => [...engine.state.elements.table.entries()]);
  const [key, { version, bpmnProcessId }] = pick(
    random,
    rows.filter(([, row]) => row.flowScopeKey < 0),
  );
  const other = 3 - version;
  const steps = STEPS.filter((step) => step !== (bpmnProcessId === 'inner' ? 'call' : 'review'));
  const request = MigrateProcessInstanceRequest.fromPartial({
    processInstanceKey: wireKey(1, key),
    migrationPlan: {
      targetProcessDefinitionKey: definitionKeys[(other - 1) * 3 + ['outer', 'middle', 'inner'].indexOf(bpmnProcessId)] ?? 0n,
      mappingInstructions: steps.map((step) => ({ sourceElementId: `${step}${version}`, targetElementId: `${step}${other}` })),
    },
  });
  return { text: `migrate ${key}`, run: () => ask((...rest) => broker.client.migrateProcessInstance(request, ...rest)) };
}
