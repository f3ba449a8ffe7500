/**
 * Sorts commands into the classes that a broker refuses one after the other when memory or disk space runs short: first new work
 * (`start`), then additions to accepted work (`add`), and never the end of work (`finish`).
 *
 * `progress` is a fourth class. It covers the durable steps of handlers. The output that handlers emit, and messages, can outlast their
 * jobs. If steps had the same limit as those, one job type with much output could stop all others for good. The test "output that fills the
 * disk" in test/simulation/budgets/floods.test.ts shows that.
 */
import { nameOfSchedule } from '../../../../core/engine/state/schedules.ts';
import type { State } from '../../../../core/engine/state/state.ts';
import { isWatch } from '../../../../core/protocol/command-intents.ts';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { ValueTypeName } from '../../../../core/protocol/value-types.ts';
import type { SubmitOptions } from '../partition.ts';

const UNLIMITED = Number.POSITIVE_INFINITY;

/**
 * `memory`: the share of the memory budget up to which a class is accepted. The budget is half of the spare heap, so shares below 2 fit.
 * `disk`: the share of the disk's reserves that the class may use up. Half always stays free, to save the state and to restart.
 */
export const CLASS_LIMITS = {
  /** New work, such as a job, an instance, or a message that nobody waits for. */
  start: { memory: 1, disk: 0 },
  /** More data or more jobs for accepted work, such as a message to a run, output, or a job that a handler enqueues. */
  add: { memory: 1.5, disk: 1 / 4 },
  /** What moves accepted work towards its end, such as a step, a checkpoint, or a message that an instance waits for. */
  progress: { memory: 1.75, disk: 3 / 8 },
  /** What ends, removes or releases work. The disk limit binds only job outcomes with a payload: see {@link diskShareOf}. */
  finish: { memory: UNLIMITED, disk: 1 / 2 },
} as const;

export type AdmissionClass = keyof typeof CLASS_LIMITS;

/** A command with more bytes of data has a payload. A smaller one takes about as much space as the job that it concerns. */
const SMALL_BYTES_MAX = 1024;

/** The classes of the value types that are not new work. */
const CLASSES: Readonly<Partial<Record<ValueTypeName, AdmissionClass>>> = {
  BATCH_OPERATION: 'finish',
  FAILED_RUN: 'finish',
  HISTORY_DELETION: 'finish',
  INCIDENT: 'finish',
  INSTANCE_SUSPENSION: 'finish',
  JOB: 'finish',
  JOB_LIMIT_USE: 'finish',
  RESOURCE_DELETION: 'finish',
  RUN: 'finish',
  SCHEDULE_LIST: 'finish',
  SUSPENSION: 'finish',
  INSTANCE_WATCH: 'add',
  PROCESS_INSTANCE_MIGRATION: 'add',
  PROCESS_INSTANCE_MODIFICATION: 'add',
  USER_TASK: 'add',
  VARIABLE_DOCUMENT: 'add',
};

/** Returns the class of a command that is not a read. */
export function admissionClassOf(command: AnyCommand, state: State, { exempt = false, allowance }: SubmitOptions): AdmissionClass {
  // A call starts a child job. If each job of a backlog passed a large input on, the backlog would double on the disk.
  if (command.valueType === 'JOURNAL' && command.value.entries.length > 0)
    return command.value.entries.some(({ kind }) => kind === 'CALL') && hasPayload(command) ? 'add' : 'progress';
  if (allowance !== undefined && !exempt) return 'add';
  const found = exempt ? 'finish' : classOfKind(command, state);
  // A payload needs a memory limit. Only a job's outcome is spared that, because its instance can be paged out afterwards.
  const isJobOutcome = exempt && command.valueType === 'JOB';
  return found === 'finish' && !isJobOutcome && hasPayload(command) ? 'progress' : found;
}

/**
 * Returns the share of the disk's reserves that a command may use up. Commands that end work, or only watch an instance, need no limit
 * unless they have a payload.
 */
export function diskShareOf(command: AnyCommand, admissionClass: AdmissionClass): number {
  return (admissionClass === 'finish' || isWatch(command)) && !hasPayload(command) ? UNLIMITED : CLASS_LIMITS[admissionClass].disk;
}

/** Whether the command is a message that nobody waits for, and that would stay in the buffer. */
export function wouldBeBuffered({ valueType, value }: AnyCommand, state: State): boolean {
  return valueType === 'MESSAGE' && (value.timeToLive > 0 || value.openAt >= 0) && !state.messageSubscriptions.mayAwait(value);
}

/** Returns the length of all strings and byte arrays in a value, at any depth, so that no new field of a record can be forgotten. */
export function dataBytes(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  let bytes = 0;
  for (const member of Object.values(value)) bytes += dataBytes(member);
  return bytes;
}

function hasPayload({ value }: AnyCommand): boolean {
  return dataBytes(value) > SMALL_BYTES_MAX;
}

function classOfKind(command: AnyCommand, state: State): AdmissionClass {
  if (command.valueType === 'MESSAGE' || command.valueType === 'MESSAGE_CORRELATION')
    return state.messageSubscriptions.mayAwait(command.value) ? 'progress' : 'start';
  if (command.valueType === 'SIGNAL') return state.signalSubscriptions.isAwaited(command.value) ? 'progress' : 'start';
  if (command.valueType === 'RUN' && command.intent === 'SEND') return command.value.orEnqueue.input === '' ? 'add' : 'start';
  if (command.valueType === 'JOB' && command.intent === 'SAVE_CHECKPOINT') return 'progress';
  if (command.valueType === 'RUN_OUTPUT') return command.intent === 'SWEEP' ? 'finish' : 'add';
  if (command.valueType !== 'SCHEDULE') return CLASSES[command.valueType] ?? 'start';
  // Services set their schedules whenever they start, and they must be able to start in order to work a backlog off.
  const isReplaced = command.intent === 'SET' && state.schedules.keyOf(nameOfSchedule(command.value)) !== undefined;
  return isReplaced || command.intent === 'GET' ? 'finish' : 'start';
}
