/** One step of the engine: the object through which processors read the state and write records. */

import { EVALUATION_STEPS_MAX } from '../../feel/limits.ts';
import { Budget } from '../../feel/run.ts';
import type { CommandIntent, EventIntent } from '../../protocol/command-intents.ts';
import { partitionOfKey } from '../../protocol/key.ts';
import { type FeatureLevels, LEVELS, levelProblem } from '../../protocol/levels.ts';
import type { AnyCommand, AnyRecord, CommandCaller, RecordOf, Rejection } from '../../protocol/record.ts';
import { type Value, type ValueTypeName, valueTypes } from '../../protocol/value-types.ts';
import { applyEvent } from '../state/appliers/index.ts';
import type { CompletedRun } from '../state/recent-results.ts';
import type { RoutingRow } from '../state/routing.ts';
import type { State } from '../state/state.ts';
import type { Models } from './models.ts';
import { randomNumbersOf } from './random-numbers.ts';
import type { Awaited, AwaitedDistribution, AwaitedResult, Callers, Effect, EngineAnswer, Stay, Watches } from './step.ts';

/** The place of the engine in its cluster, and its limits. */
export interface EngineConfig {
  /** See {@link Processing.redacted}. Default: errors stay as they are. */
  readonly redact?: (text: string) => string;
  /** Id of the partition as operators see it, from 1. */
  readonly partitionId: number;
  /** Number of the partition in keys. Unlike the id, it includes the cluster's id (see `partitionNumber`). */
  readonly partition: number;
  /**
   * Number of partitions that the cluster began with; see {@link Processing.partitionCount} and
   * {@link Processing.routing}.
   */
  readonly firstPartitionCount: number;
  /** Number of the deployment partition (id 1) in keys. */
  readonly deploymentPartition: number;
  /** Follow-up commands of one step at most. The rest is returned as commands for the log. */
  readonly followUpsMax: number;
  /** Largest message in bytes. A job that does not fit gets an incident. */
  readonly messageBytesMax: number;
  /** Deepest chain of calls between processes. A deeper call is an incident. */
  readonly callDepthMax: number;
  /** Whether enqueued jobs are stored compactly, as one row, where possible. Brokers set it; tests compare with an engine without it. */
  readonly hasPlainRuns?: boolean;
  /** The longest time that a failed run stays, ms. Default: 30 days. */
  readonly failedRunKeepMs?: number | undefined;
  /** Size limit for the failed runs that the state keeps, in bytes. Default: 256 MiB. */
  readonly failedRunBytesMax?: number;
  /** How many old keys of retried runs still lead to their retries. Default: 100,000. */
  readonly runLinksMax?: number;
  /** The feature levels of the build. Default: those of this one. */
  readonly levels?: FeatureLevels | undefined;
}

/**
 * The calls that the BPMN lifecycle makes when a process instance ends. `runs/` implements them and stands above `bpmn/`, so the
 * lifecycle cannot import them. `key` is that of the process instance, whose rows still exist.
 */
export interface InstanceEndHooks {
  /** Just before ELEMENT_COMPLETED. */
  completed(p: Processing, key: number): void;
  /** Before the termination begins. Returns true if the instance must go on for now; it is then terminated later. */
  defersTermination(p: Processing, key: number): boolean;
  /** After ELEMENT_TERMINATING. `freesId`: the id of its run does not stay reserved. */
  terminating(p: Processing, key: number, freesId: boolean): void;
  /** Just before ELEMENT_TERMINATED. */
  terminated(p: Processing, key: number): void;
}

/**
 * Bytes of events after which a step processes no further follow-ups. So a step stays small beside
 * a segment of the log. The last command may exceed this by the size of a message.
 */
export const STEP_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Evaluation steps of FEEL expressions after which an engine step processes no further follow-ups. The last command may take {@link
 * EVALUATION_STEPS_MAX} more. So a step ends before other brokers miss the heartbeats of a leader. Otherwise each new leader would begin
 * the same step and lose its role before the end.
 */
const EVALUATION_STEPS_IN_STEP_MAX = EVALUATION_STEPS_MAX / 4;

/**
 * Longest text of a record, in UTF-16 units. Even at three bytes each it fits into a segment of the
 * log. Commands check their input earlier; this limit is the last protection.
 */
export const RECORD_LENGTH_MAX = 16 * 1024 * 1024;

/** Stops a step that would write a record too large for the log. The engine undoes the step. */
export class OversizedRecord extends Error {}

/** Stops a step that would write what the feature level does not allow. Its processor should have asked `state.partition.level`. */
export class RecordAboveLevel extends Error {}

/** Approximate size of a record without its long texts, in bytes. */
const RECORD_BYTES = 200;

/**
 * One step: a command of the log and everything that follows from it, within the limits. Processors
 * and the lifecycle get it as `p`.
 *
 * - {@link emit} applies an event at once. The next line of code sees the new state.
 * - {@link follow} queues a command. It runs in this step, after those that are already queued, or
 *   in a later step if the limit is reached.
 * - A processor checks everything before it emits. If the command of the log is rejected, its
 *   events are undone. A rejected follow-up is ignored, and its events stay.
 * - {@link nowMs} and {@link random} come from the log, so a repeated step gives the same events.
 */
export class Processing {
  /**
   * Never read; it only shapes V8's hidden class for records. If a field has only ever held numbers, and one was large, V8 boxes a copy of
   * the number for each record. Once the field has held another type, as here, the records of a step share their boxed numbers.
   */
  static readonly recordForm: Readonly<Record<Exclude<keyof AnyRecord, keyof CommandCaller | 'typedReason'>, null>> = {
    position: null,
    sourcePosition: null,
    key: null,
    timestampMs: null,
    recordType: null,
    valueType: null,
    intent: null,
    rejectionType: null,
    rejectionReason: null,
    operationReference: null,
    requestId: null,
    randomBytes: null,
    value: null,
  };
  readonly state: State;
  readonly models: Models;
  readonly config: EngineConfig;
  readonly levels: FeatureLevels;
  readonly instanceEnd: InstanceEndHooks;
  readonly records: AnyRecord[] = [];
  /** Estimated size of {@link records}: mostly the characters of their long texts. */
  emittedBytes = 0;
  /** Steps that the expressions of the current command may still take together. */
  readonly evaluationBudget = new Budget(EVALUATION_STEPS_MAX);
  /** Steps that the expressions of the commands before it have taken. */
  #evaluationSteps = 0;
  readonly queue: AnyCommand[] = [];
  readonly answers: EngineAnswer[] = [];
  /** The latest answer to a command, also if nobody waits for it, as after a change of the leader. */
  lastAnswer: unknown;
  readonly effects: Effect[] = [];
  /** The command of the log that started this step. */
  readonly command: AnyRecord;
  readonly awaited: Awaited<AwaitedResult>;
  readonly awaitedDistributions: Awaited<AwaitedDistribution>;
  readonly watches: Watches;
  readonly followers: Watches;
  readonly recentResults: Callers['recentResults'];
  /** What this step adds to the cache {@link recentResults}: the keys of jobs that were leased for the first time, and a completed run. */
  firstLeases: readonly number[] | undefined;
  completedRun: CompletedRun | undefined;
  readonly stays: Awaited<Stay>;
  #random: (() => number) | undefined;
  /** The request that waits for the current command's answer; 0 for a follow-up. */
  #requestId = 0;

  constructor(state: State, models: Models, config: EngineConfig, command: AnyRecord, callers: Callers, instanceEnd: InstanceEndHooks) {
    this.state = state;
    this.models = models;
    this.config = config;
    this.levels = config.levels ?? LEVELS;
    this.instanceEnd = instanceEnd;
    this.command = command;
    this.awaited = callers.results;
    this.awaitedDistributions = callers.distributions;
    this.watches = callers.watches;
    this.followers = callers.followers;
    this.recentResults = callers.recentResults;
    this.stays = callers.stays;
  }

  /** The next command begins. Its expressions have a budget of their own. */
  beginCommand({ requestId }: AnyRecord): void {
    this.#requestId = requestId;
    this.#evaluationSteps += EVALUATION_STEPS_MAX - this.evaluationBudget.stepsLeft;
    this.evaluationBudget.stepsLeft = EVALUATION_STEPS_MAX;
  }

  /**
   * Removes credentials from an error that people will read. Only the leader does so, and its events have the result. A journal
   * must get the original, because it goes back to a handler.
   */
  redacted(error: string): string {
    return this.config.redact?.(error) ?? error;
  }

  /** Whether the step is small enough for a further command. */
  get hasRoom(): boolean {
    const steps = this.#evaluationSteps + EVALUATION_STEPS_MAX - this.evaluationBudget.stepsLeft;
    return this.emittedBytes < STEP_BYTES_MAX && steps < EVALUATION_STEPS_IN_STEP_MAX;
  }

  /** Number of partitions, with those that are being added or drained. */
  get partitionCount(): number {
    const removal = this.state.removal.open;
    if (removal?.isClosed === true) return removal.partitionCount;
    return this.state.partition.addition?.value.partitionCount ?? this.config.firstPartitionCount;
  }

  /** Which partition a correlation key or a request id belongs to. */
  get routing(): RoutingRow {
    const { firstPartitionCount } = this.config;
    return this.state.routing.row ?? { partitionCount: firstPartitionCount, previousCount: firstPartitionCount };
  }

  /** The time stamp of the command, in milliseconds since 1970. The engine has no other clock. */
  get nowMs(): number {
    return this.command.timestampMs;
  }

  /**
   * A random number from 0 up to but not including 1. When the step is repeated, the numbers are
   * the same.
   */
  random(): number {
    this.#random ??= randomNumbersOf(this.command.position, this.command.randomBytes);
    return this.#random();
  }

  /** Creates a key that was never used. The caller must write an event with it. */
  nextKey(): number {
    const key = this.state.partition.lastKey + 1;
    this.state.partition.useKey(key);
    return key;
  }

  /**
   * Writes an event and applies it to the state. Absent members of `value` get their initial
   * values.
   */
  emit<T extends ValueTypeName>(valueType: T, intent: EventIntent<T>, key: number, value: Partial<Value<T>>): RecordOf<T> {
    return this.emitWhole(valueType, intent, key, completed(valueType, value));
  }

  /** Does the same as {@link emit} for a value with all its members. The value is not copied. */
  emitWhole<T extends ValueTypeName>(valueType: T, intent: EventIntent<T>, key: number, value: Value<T>): RecordOf<T> {
    const record = this.composeWhole(valueType, intent, key, value);
    const length = checkLength(valueType, value);
    this.#checkLevel(record as unknown as AnyRecord);
    this.records.push(record as unknown as AnyRecord);
    this.emittedBytes += RECORD_BYTES + length;
    applyEvent(this.state, record as unknown as AnyRecord);
    return record;
  }

  /** Creates an event that is only an answer. It is neither written nor applied. */
  compose<T extends ValueTypeName>(valueType: T, intent: EventIntent<T>, key: number, value: Partial<Value<T>>): RecordOf<T> {
    return this.composeWhole(valueType, intent, key, completed(valueType, value));
  }

  /** Does the same as {@link compose} for a value with all its members. */
  composeWhole<T extends ValueTypeName>(valueType: T, intent: EventIntent<T>, key: number, value: Value<T>): RecordOf<T> {
    return {
      position: 0,
      sourcePosition: this.command.position,
      key,
      timestampMs: this.nowMs,
      recordType: 'EVENT',
      valueType,
      intent,
      rejectionType: 'NULL_VAL',
      rejectionReason: '',
      operationReference: this.command.operationReference,
      requestId: 0,
      randomBytes: undefined,
      value,
    } as unknown as RecordOf<T>;
  }

  /** Queues a command after those that already wait in this step. */
  follow<T extends ValueTypeName>(valueType: T, intent: CommandIntent<T>, key: number, value: Partial<Value<T>>): void {
    this.queue.push(this.#draft(valueType, intent, key, completed(valueType, value)));
  }

  /** Does the same as {@link follow} for a value with all its members. The value is not copied. */
  followWhole<T extends ValueTypeName>(valueType: T, intent: CommandIntent<T>, key: number, value: Value<T>): void {
    this.queue.push(this.#draft(valueType, intent, key, value));
  }

  /**
   * Sends a command to a partition, which may be this one. It arrives once or several times, or is
   * lost; the caller repeats it until it is acknowledged.
   */
  send<T extends ValueTypeName>(partitionId: number, valueType: T, intent: CommandIntent<T>, key: number, value: Partial<Value<T>>): void {
    if (partitionId === this.config.partitionId) this.follow(valueType, intent, key, value);
    else this.effects.push({ kind: 'send', partitionId, command: this.#draft(valueType, intent, key, completed(valueType, value)) });
  }

  /** Sends a command to this partition itself after a time. It may be lost, like one to another partition. */
  sendLater<T extends ValueTypeName>(delayMs: number, valueType: T, intent: CommandIntent<T>, value: Partial<Value<T>>): void {
    const command = this.#draft(valueType, intent, -1, completed(valueType, value));
    this.effects.push({ kind: 'send', partitionId: this.config.partitionId, command, delayMs });
  }

  /** Answers the client that sent the current command, if there is one. The client of the step may wait for another answer. */
  answer<T extends ValueTypeName>(record: RecordOf<T>): void {
    this.lastAnswer = record;
    this.answerTo(this.#requestId, record);
  }

  /** Answers an earlier request of this broker. */
  answerTo<T extends ValueTypeName>(requestId: number, record: RecordOf<T>): void {
    if (requestId > 0) this.answers.push({ requestId, record: record as unknown as AnyRecord });
  }

  /** Writes the rejection of the command of this step and answers its client. */
  reject(refusal: Rejection): void {
    const record = {
      ...this.command,
      position: 0,
      sourcePosition: this.command.position,
      recordType: 'COMMAND_REJECTION',
      rejectionType: refusal.type,
      rejectionReason: refusal.problem,
      ...(refusal.reason !== undefined && { typedReason: refusal.reason }),
      requestId: 0,
      randomBytes: undefined,
    } as AnyRecord;
    this.records.push(record);
    if (this.command.requestId > 0) this.answers.push({ requestId: this.command.requestId, record });
  }

  #draft<T extends ValueTypeName>(valueType: T, intent: CommandIntent<T>, key: number, value: Value<T>): AnyCommand {
    checkLength(valueType, value);
    const command = { valueType, intent, key, value, operationReference: this.command.operationReference } as AnyCommand;
    this.#checkLevel(command);
    return command;
  }

  #checkLevel(record: AnyCommand): void {
    const { level } = this.state.partition;
    if (level >= this.levels.max) return;
    const feature = this.levels.above(level, record);
    if (feature !== undefined) throw new RecordAboveLevel(levelProblem(feature, level));
  }
}

/** Returns the length of the members that can be long. */
function checkLength(valueType: ValueTypeName, value: object): number {
  const length = longTextsOf(valueType, value);
  if (length <= RECORD_LENGTH_MAX) return length;
  throw new OversizedRecord(`Expected a ${valueType} record of at most ${RECORD_LENGTH_MAX} characters, but it would have ${length}`);
}

/** The length of the members that can be long. All others are short identifiers. */
function longTextsOf(valueType: ValueTypeName, value: object): number {
  // Most records are of these types. To look for members of any type in them costs more than all other checks.
  if (valueType === 'PROCESS_INSTANCE') return (value as Value<'PROCESS_INSTANCE'>).loopOutput.length;
  if (valueType === 'VARIABLE') return (value as Value<'VARIABLE'>).value.length;
  if (valueType === 'JOB' || valueType === 'PROCESS_EVENT') return (value as Value<'JOB' | 'PROCESS_EVENT'>).variables.length;
  if (valueType === 'PLAIN_RUN') return (value as Value<'PLAIN_RUN'>).input.length + (value as Value<'PLAIN_RUN'>).job.variables.length;
  const { variables, value: text, resource } = value as Readonly<Record<string, unknown>>;
  return lengthOf(variables) + lengthOf(text) + lengthOf(resource);
}

function lengthOf(member: unknown): number {
  if (typeof member === 'string') return member.length;
  return member instanceof Uint8Array ? member.byteLength : 0;
}

/** Adds the initial values of absent members. */
function completed<T extends ValueTypeName>(valueType: T, value: Partial<Value<T>>): Value<T> {
  return (valueTypes[valueType].codec as unknown as { complete(draft: Partial<Value<T>>): Value<T> }).complete(value);
}

/**
 * Processes one command. It emits events and queues follow-ups through `p`, or returns why the
 * command is rejected.
 */
export type Processor<T extends ValueTypeName> = (p: Processing, command: RecordOf<T>) => Rejection | undefined;

/** The processors of one value type, one for each command. */
export type Processors<T extends ValueTypeName> = { readonly [I in CommandIntent<T>]: Processor<T> };

/** Id, from 1, of the partition that created a key. */
export function partitionIdOf(config: EngineConfig, key: bigint): number {
  return partitionOfKey(key) - (config.partition - config.partitionId);
}
