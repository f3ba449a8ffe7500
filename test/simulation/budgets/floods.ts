/** For each command that stores users' bytes, a way to send more of them than a partition has room for. */
import { between, extended, file, message, path, serviceTask, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import type { CommandIntent } from '../../../broker/src/core/protocol/command-intents.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { ValueTypeName } from '../../../broker/src/core/protocol/value-types.ts';
import { fanOutPlan, type NewEntry, newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { outputItem } from '../../../broker/src/core/protocol/values/run-output.ts';
import { scheduleSettings } from '../../../broker/src/core/protocol/values/schedule.ts';
import type { SubmitOptions } from '../../../broker/src/shell/partition/replica/partition.ts';
import { commandOf, EXEMPT, enqueue, type Held } from './trial-partition.ts';

export type CommandName = { [T in ValueTypeName]: `${T} ${CommandIntent<T>}` }[ValueTypeName];

/** What one command of a flood is made of. */
interface Drop {
  readonly index: number;
  readonly text: string;
  /** The text under a name of its own. */
  readonly variables: string;
  /** One of the running jobs of the type `work`, each in turn. */
  readonly held: Held;
  /** The key of the user task or the ad-hoc sub-process beside that job. */
  readonly besideKey: number;
}

export interface Flood {
  readonly name: string;
  /** The process that has the jobs. Default: they are runs. */
  readonly model?: string;
  /** As the gateway gives them. */
  readonly options?: SubmitOptions;
  /** A command ends the attempt of its job, so each needs another. */
  readonly endsAttempt?: true;
  /** Each job gets an incident before the flood. */
  readonly needsIncident?: true;
  command(drop: Drop): AnyCommand;
  /** For what ends neither with the jobs nor with time. */
  remedy?(answer: AnyRecord, index: number, held: Held): AnyCommand;
}

const WORK = between('work', serviceTask('work'));
const beside = (id: string, element: string): string[] => [...WORK, element, path('start', id)];
const startedBy = (definition: string): string[] => [...WORK, tag('bpmn:startEvent', { id: 'other' }, definition), path('other', 'work')];
const TASK = file(WORK);
const USER_TASK = file(
  beside('beside', tag('bpmn:userTask', { id: 'beside' }, extended(tag('zeebe:userTask')))).concat(
    serviceTask('idle'),
    path('beside', 'idle'),
  ),
);
const AD_HOC = file(beside('beside', tag('bpmn:adHocSubProcess', { id: 'beside' }, serviceTask('idle'))));
const BY_MESSAGE = file(startedBy(tag('bpmn:messageEventDefinition', { messageRef: 'm' })), message('m', 'go'));
const BY_SIGNAL = file(startedBy(tag('bpmn:signalEventDefinition', { signalRef: 's' })), tag('bpmn:signal', { id: 's', name: 'go' }));
const BY_CONDITION = file(startedBy(tag('bpmn:conditionalEventDefinition', {}, tag('bpmn:condition', {}, '=true'))));

const ofJob = (intent: string, { key, leaseToken }: Held, members: object): AnyCommand =>
  commandOf('JOB', intent, { leaseToken, ...members }, key);
const write = ({ held: { key, leaseToken }, index }: Drop, entry: Partial<NewEntry>): AnyCommand =>
  commandOf('JOURNAL', 'WRITE', { leaseToken, entries: [newEntry.complete({ name: `entry ${index}`, durationMs: 0, ...entry })] }, key);
const IDLE = { kind: 'CALL', target: 'job.idle', jobType: 'idle' } as const;
const create = (intent: string, { variables }: Drop): AnyCommand =>
  commandOf('PROCESS_INSTANCE_CREATION', intent, { bpmnProcessId: 'process', variables });

export const FLOODS: readonly Flood[] = [
  { name: 'inputs', command: ({ variables }) => enqueue('idle', variables) },
  { name: 'what handlers enqueue', options: { allowance: 'handler' }, command: ({ variables }) => enqueue('idle', variables) },
  {
    name: 'retries of ended runs',
    options: { allowance: 'retry' },
    command: ({ variables }) => commandOf('PROCESS_INSTANCE_CREATION', 'ENQUEUE', { bpmnProcessId: 'job.idle', checkpoint: variables }),
  },
  {
    name: 'new inputs of retries',
    endsAttempt: true,
    needsIncident: true,
    command: ({ held: { job }, variables }) => commandOf('RUN', 'RETRY', { newInput: variables }, job.processInstanceKey),
  },
  { name: 'instances', model: TASK, command: (drop) => create('CREATE', drop) },
  {
    name: 'mail',
    command: ({
      held: {
        job: { processInstanceKey },
      },
      variables,
    }) => commandOf('RUN', 'SEND', { processInstanceKey, messageName: 'news', variables }, processInstanceKey),
  },
  { name: 'steps', options: EXEMPT, command: (drop) => write(drop, { value: drop.variables }) },
  { name: 'calls', options: EXEMPT, command: (drop) => write(drop, { ...IDLE, value: drop.variables }) },
  {
    name: 'fan-outs',
    options: EXEMPT,
    command: (drop) =>
      write(drop, { ...IDLE, form: 'FAN_OUT', fanOut: fanOutPlan.complete({ total: 2, concurrency: 1 }), inputs: ['{}', drop.variables] }),
  },
  { name: 'checkpoints', command: ({ held, variables }) => ofJob('SAVE_CHECKPOINT', held, { variables }) },
  {
    name: 'progress and logs',
    command: ({ held: { key, leaseToken }, text }) =>
      commandOf('JOB_PROGRESS', 'REPORT', { leaseToken, lines: [{ level: 'INFO', message: text, ageMs: 0 }] }, key),
  },
  {
    name: 'output',
    command: ({ held: { key, leaseToken }, index, variables }) =>
      commandOf('RUN_OUTPUT', 'EMIT', { leaseToken, offset: index, items: [outputItem.complete({ name: 'a', data: variables })] }, key),
    remedy: (_answer, _index, { job: { processInstanceKey, tenantId, bpmnProcessId } }) =>
      commandOf('RUN', 'DELETE', { tenantId, bpmnProcessId }, processInstanceKey),
  },
  {
    name: 'results',
    model: USER_TASK,
    options: EXEMPT,
    endsAttempt: true,
    command: ({ held, variables }) => ofJob('COMPLETE', held, { variables }),
  },
  { name: 'failures', options: EXEMPT, endsAttempt: true, command: ({ held, variables }) => ofJob('FAIL', held, { variables }) },
  {
    name: 'errors',
    options: EXEMPT,
    endsAttempt: true,
    command: ({ held, text }) => ofJob('THROW_ERROR', held, { errorCode: 'lost', errorMessage: text }),
  },
  {
    name: 'variables',
    model: TASK,
    command: ({ held: { job }, variables }) => commandOf('VARIABLE_DOCUMENT', 'UPDATE', { scopeKey: job.processInstanceKey, variables }),
  },
  {
    name: 'modifications',
    model: TASK,
    command: ({
      held: {
        job: { processInstanceKey },
      },
      variables,
    }) => {
      const activation = {
        elementId: 'work',
        ancestorScopeKey: -1,
        variableInstructions: [{ variables, elementId: '' }],
        ancestorScopeKeys: [],
      };
      return commandOf(
        'PROCESS_INSTANCE_MODIFICATION',
        'MODIFY',
        { processInstanceKey, activateInstructions: [activation] },
        processInstanceKey,
      );
    },
  },
  {
    name: 'ad-hoc elements',
    model: AD_HOC,
    command: ({ besideKey, variables }) =>
      commandOf(
        'AD_HOC_SUB_PROCESS_INSTRUCTION',
        'ACTIVATE',
        { adHocSubProcessInstanceKey: besideKey, activateElements: [{ elementId: 'idle', variables }] },
        besideKey,
      ),
  },
  {
    name: 'results of user tasks',
    model: USER_TASK,
    options: EXEMPT,
    endsAttempt: true,
    command: ({ besideKey, variables }) => commandOf('USER_TASK', 'COMPLETE', { variables }, besideKey),
  },
  ...['ASSIGN', 'CLAIM'].map((intent) => ({
    name: 'assignees',
    model: USER_TASK,
    endsAttempt: true as const,
    command: ({ besideKey, text }: Drop) => commandOf('USER_TASK', intent, { assignee: text }, besideKey),
  })),
  {
    name: 'candidates',
    model: USER_TASK,
    endsAttempt: true,
    command: ({ besideKey, text }) =>
      commandOf('USER_TASK', 'UPDATE', { candidateUsersList: [text], changedAttributes: ['candidateUsersList'] }, besideKey),
  },
  {
    name: 'buffered messages',
    command: ({ variables }) => commandOf('MESSAGE', 'PUBLISH', { name: 'late', timeToLive: 60_000, variables }),
  },
  {
    name: 'starts',
    model: BY_MESSAGE,
    command: ({ variables }) => commandOf('MESSAGE_CORRELATION', 'CORRELATE', { name: 'go', variables }),
  },
  { name: 'starts', model: BY_SIGNAL, command: ({ variables }) => commandOf('SIGNAL', 'BROADCAST', { signalName: 'go', variables }) },
  { name: 'starts', model: BY_CONDITION, command: ({ variables }) => commandOf('CONDITIONAL_EVALUATION', 'EVALUATE', { variables }) },
  {
    name: 'schedules',
    command: ({ index, variables }) =>
      commandOf('SCHEDULE', 'SET', {
        scheduleId: `s${index}`,
        settings: scheduleSettings.complete({ processId: 'job.idle', everyMs: 86_400_000, variables }),
      }),
    remedy: (_answer, index) => commandOf('SCHEDULE', 'REMOVE', { scheduleId: `s${index}` }),
  },
  {
    name: 'models',
    command: ({ text }) =>
      commandOf('DEPLOYMENT', 'CREATE', { resources: [{ resourceName: 'a.bpmn', resource: Buffer.from(`${TASK}<!--${text}-->`) }] }),
    remedy: (answer) =>
      commandOf('RESOURCE_DELETION', 'DELETE', {
        resourceKey: answer.valueType === 'DEPLOYMENT' ? (answer.value.processesMetadata[0]?.processDefinitionKey ?? -1) : -1,
      }),
  },
];

const OF_BROKERS = 'only brokers send it, for bytes that were admitted before';
const IGNORES_DATA = 'its processor stores none of the data in its record';

/** Why a command, or each command of a value type, needs no flood although its record has a field for users' bytes. */
export const WITHOUT_FLOOD: readonly (readonly [reason: string, names: readonly (CommandName | ValueTypeName)[]])[] = [
  [
    OF_BROKERS,
    ['COMMAND_DISTRIBUTION', 'FLEET_COPY', 'FLEET_DELIVERY', 'FORWARDED_COMMAND', 'HELD_COMMAND', 'INSTANCE_MOVE', 'JOURNAL_ENTRY'],
  ],
  [OF_BROKERS, ['MESSAGE_SUBSCRIPTION', 'MESSAGE_TRANSFER', 'PROCESS_MESSAGE_SUBSCRIPTION', 'DEPLOYMENT DISTRIBUTE', 'SCHEDULE MOVE']],
  [OF_BROKERS, ['AD_HOC_SUB_PROCESS_INSTRUCTION COMPLETE', 'USER_TASK CREATE', 'USER_TASK CANCEL']],
  [OF_BROKERS, ['USER_TASK COMPLETE_TASK_LISTENER', 'USER_TASK DENY_TASK_LISTENER']],
  [IGNORES_DATA, ['JOB TIME_OUT', 'JOB UPDATE_RETRIES', 'JOB CANCEL', 'JOB RECUR_AFTER_BACKOFF', 'JOB YIELD', 'JOB UPDATE_TIMEOUT']],
  [IGNORES_DATA, ['JOB UPDATE', 'JOB HAND_OVER', 'JOB_BATCH ACTIVATE', 'JOURNAL READ', 'JOURNAL END_STAY']],
  [IGNORES_DATA, ['MESSAGE EXPIRE', 'MESSAGE ACKNOWLEDGE', 'MESSAGE RETRY', 'SIGNAL ACKNOWLEDGE', 'SIGNAL RETRY']],
  [IGNORES_DATA, ['RUN GET', 'RUN CANCEL', 'RUN DELETE', 'RUN FREE', 'RUN LINK', 'RUN ADVANCE', 'RUN REFER', 'RUN GET_JOURNAL']],
  [IGNORES_DATA, ['FAILED_RUN', 'RUN SEAL', 'RUN UNSEAL', 'RUN SUPERSEDE']],
  [IGNORES_DATA, ['RUN_OUTPUT READ', 'RUN_OUTPUT FOLLOW', 'RUN_OUTPUT EXPIRE', 'RUN_OUTPUT SWEEP']],
  [IGNORES_DATA, ['SCHEDULE GET', 'SCHEDULE PAUSE', 'SCHEDULE RESUME', 'SCHEDULE RUN', 'SCHEDULE BACKFILL', 'SCHEDULE REMOVE']],
  [IGNORES_DATA, ['SCHEDULE TRIGGER', 'SCHEDULE_LIST LIST', 'DECISION_EVALUATION EVALUATE']],
  ['it is CREATE with a later answer', ['PROCESS_INSTANCE_CREATION CREATE_WITH_AWAITING_RESULT']],
];
