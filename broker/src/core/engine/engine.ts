/** The engine of one partition. See the README beside this file. */

import { type FeatureLevels, LEVELS, levelRejection, rangeText } from '../protocol/levels.ts';
import { type AnyCommand, type AnyRecord, type Rejection, rejection } from '../protocol/record.ts';
import { testConditions } from './bpmn/lifecycle/conditions.ts';
import { gate } from './bpmn/suspension/gate.ts';
import { processorOf } from './commands/index.ts';
import { answerStays } from './commands/journal-stay.ts';
import { raiseOldPartition } from './commands/raise-old-data.ts';
import { refuseUnsealing, screenedVariables } from './commands/sealed-variables.ts';
import { postponeMoves } from './fleet/move/follow-ups.ts';
import { callerObstacle } from './fleet/move/obstacles.ts';
import { markedIfMoved } from './fleet/move/old-keys.ts';
import { announcePermits } from './jobs/limits/job-selection.ts';
import { instanceOf, instanceToBan } from './processing/banned.ts';
import { dueCommands, nextDueAtMs } from './processing/due.ts';
import { Models } from './processing/models.ts';
import { releaseObjects } from './processing/object-references.ts';
import { type EngineConfig, OversizedRecord, Processing, RecordAboveLevel } from './processing/processing.ts';
import { Callers, type EngineAnswer, type Step } from './processing/step.ts';
import { refuseForeignTenant } from './processing/target-tenant.ts';
import { instanceEnd } from './runs/instance-end.ts';
import { notifyFollowers } from './runs/output/followers.ts';
import { DueSchedules } from './runs/schedules/placement.ts';
import { noteRunEvents } from './runs/schedules/run-events.ts';
import { skipFailedTime } from './runs/schedules/schedule-draft.ts';
import { noticeOutcomes } from './runs/watches.ts';
import { applyEvent } from './state/appliers/index.ts';
import { missingDueRows, missingRowsOf } from './state/paging.ts';
import type { MissingRows } from './state/residency.ts';
import { State } from './state/state.ts';

/**
 * The engine of one partition: it turns commands into events and keeps the state that follows from
 * them.
 *
 * - It is synchronous and deterministic. Time and random numbers come with each command, so the
 *   same log always gives the same state.
 * - {@link process} is for the leader, {@link replay} for followers and restarts. Both change the
 *   state through the same appliers.
 * - The caller stores a command in the log before it calls {@link process}, and appends the records
 *   of the {@link Step} afterwards, before the next restart can need them.
 * - A command is processed completely or not at all.
 * - Rows of instances that wait may be in the store only. A step that needs them changes nothing and names
 *   them. When they are loaded, the same record is processed again, with the same result.
 * - One step is bounded: what does not fit comes back as further commands.
 */
export class Engine {
  readonly state: State;
  readonly config: EngineConfig;
  readonly #levels: FeatureLevels;
  readonly #models: Models;
  readonly #modelBytesMax: () => number;
  readonly #schedules: DueSchedules;
  #callers: Callers;

  /** `modelBytesMax`: the memory for cached executable models. Those that do not fit are built again when needed. Default: no limit. */
  constructor(config: EngineConfig, modelBytesMax = (): number => Number.POSITIVE_INFINITY) {
    this.#modelBytesMax = modelBytesMax;
    this.config = config;
    this.#levels = config.levels ?? LEVELS;
    this.state = new State(config.partition === config.deploymentPartition);
    this.#models = new Models(this.state);
    this.#schedules = new DueSchedules(this);
    this.#callers = new Callers(this.state.undoLog);
  }

  /**
   * Processes one committed command. It never throws: if the engine itself fails, the step is undone, the command is rejected and its
   * process instance is banned. `isInherited`: a former leader has committed it, and may have answered it.
   *
   * A banned instance processes no further commands, and can only be canceled.
   */
  process(command: AnyRecord, isInherited = false): Step {
    this.#models.trim(this.#modelBytesMax);
    const p = this.#processingOf(command);
    this.state.undoLog.begin();
    try {
      const followUps = this.#run(p, isInherited);
      if (followUps.length > 0 && this.state.moves.isAnyWaiting) postponeMoves(p, followUps);
      this.state.residency.check();
      announcePermits(p);
      noticeOutcomes(p);
      notifyFollowers(p);
      answerStays(p);
      releaseObjects(p);
      this.state.partition.commitKeys();
      this.state.undoLog.commit();
      p.recentResults.note(p);
      return { records: p.records, followUps, answers: p.answers, effects: p.effects, missing: undefined };
    } catch (fault) {
      this.#undo();
      const missing = this.state.residency.takeMissing();
      return missing === undefined
        ? this.#fail(command, fault, isInherited)
        : { records: [], followUps: [], answers: [], effects: [], missing };
    }
  }

  /**
   * Processes a command that changes no state and is in no log. Undefined: it needs rows from the store or is rejected, so nothing
   * has happened, and it must go through the log.
   */
  processUnwritten(command: AnyRecord): readonly EngineAnswer[] | undefined {
    if (this.state.partition.level < this.#levels.min) return undefined;
    const p = this.#processingOf(command);
    this.state.undoLog.begin();
    try {
      if (this.#processOne(p, command) === undefined) {
        this.state.undoLog.commit();
        return p.answers;
      }
    } catch {
      // `process` meets the same fault, and handles it.
      this.state.residency.takeMissing();
    }
    this.#undo();
    return undefined;
  }

  /** Answers a read-only command (see `isRead`). The state stays as it is, also in its stored form, and the step has no records. */
  read(command: AnyRecord): Step {
    return this.#dryRun(command, (p) => this.#run(p, false));
  }

  /**
   * Rejects a command that must stay out of the log, because it would replace an encrypted variable in plain text. Others get no answer.
   */
  screen(command: AnyRecord): Step {
    return this.#dryRun(command, (p) => {
      const refusal = refuseForeignTenant(this.state, command) === undefined ? refuseUnsealing(p, screenedVariables(command)) : undefined;
      if (refusal !== undefined) p.reject(refusal);
    });
  }

  #dryRun(command: AnyRecord, act: (p: Processing) => unknown): Step {
    this.#models.trim(this.#modelBytesMax);
    const p = this.#processingOf(command);
    this.state.undoLog.begin();
    try {
      act(p);
      this.state.residency.check();
    } catch (fault) {
      const missing = this.state.residency.takeMissing();
      p.answers.length = 0;
      if (missing !== undefined) return { records: [], followUps: [], answers: [], effects: [], missing };
      p.reject(unexpected(command, fault instanceof Error ? fault.message : String(fault)));
    } finally {
      this.#undo();
    }
    return { records: [], followUps: [], answers: p.answers, effects: [], missing: undefined };
  }

  /**
   * Returns the rejection of a command that the feature level does not allow. Such a command must not be appended,
   * because a replica with an older build could not read it. `comingLevel`: that of a PARTITION CONFIGURE which will be
   * in the log before the command.
   */
  refusalOf(command: AnyCommand, comingLevel = 0): AnyRecord | undefined {
    return levelRejection(this.#levels, Math.max(this.#levels.min, this.state.partition.level, comingLevel), command);
  }

  /**
   * The feature level (which records may be written) for the next PARTITION CONFIGURE. An unused partition of a new cluster begins at
   * `firstLevel`. A partition that was added later is told its level. One that was restored to before its first record has keys but no
   * level, and takes `clusterLevel`, because below that it would drop the commands of other partitions. Old data gets at least the lowest
   * level of this build.
   */
  levelToConfigure(firstLevel: number, clusterLevel = 0): number {
    const { partition, distributions } = this.state;
    const level = Math.max(partition.level, this.#levels.min);
    if (partition.configuration.level > 0 || this.config.partitionId > this.config.firstPartitionCount) return level;
    return Math.max(level, partition.isUsed || distributions.lastReceived > 0 ? clusterLevel : firstLevel);
  }

  /** Forgets all callers that wait for an answer. Must be called when another broker takes the lead, because they then ask that one. */
  forgetCallers(): void {
    this.#callers = new Callers(this.state.undoLog);
  }

  /**
   * Applies an event of the log, on followers and after a restart. If it needs rows that are only in the store, it changes nothing and
   * returns them; load them, and apply the event again.
   */
  replay(record: AnyRecord): MissingRows | undefined {
    if (record.recordType !== 'EVENT') return undefined;
    if (record.valueType === 'PARTITION' && record.value.level > this.#levels.max)
      throw new Error(
        `Expected a feature level that this broker supports (${rangeText(this.#levels)}), but the log has ${record.value.level}: upgrade this broker`,
      );
    this.state.undoLog.begin();
    try {
      applyEvent(this.state, record);
      this.state.partition.commitKeys();
      this.state.undoLog.commit();
      return undefined;
    } catch (fault) {
      this.#undo();
      const missing = this.state.residency.takeMissing();
      if (missing === undefined) throw fault;
      return missing;
    }
  }

  /**
   * Returns what these records are known to need, so that it is loaded with one read. A step may need
   * more.
   */
  missingFor(records: readonly AnyRecord[]): MissingRows | undefined {
    return missingRowsOf(this.state, records);
  }

  /**
   * The commands that are due at `nowMs`, at most `max` of each kind. They are returned again until
   * they are processed.
   *
   * Requests to other partitions are repeated after 10 seconds, and then less and less often. Those that
   * were sent before `lostBeforeMs` are due now. Default: none is. With `isHeld`, nothing but these requests is due.
   * With `holdsStarts`, schedules and timer start events wait.
   */
  due(nowMs: number, max: number, lostBeforeMs = -1, isHeld = false, holdsStarts = false): AnyCommand[] {
    const ofSchedules = isHeld ? [] : this.#schedules.commands(nowMs, max, holdsStarts);
    return [...dueCommands(this.state, nowMs, max, lostBeforeMs, isHeld, holdsStarts), ...ofSchedules].map((command) => {
      if (command.valueType !== 'INSTANCE_MOVE') return command;
      const caller = this.#callers.results.get(command.value.processInstanceKey);
      return { ...command, value: { ...command.value, ...callerObstacle(caller, nowMs) } };
    });
  }

  /** Returns what must be loaded before {@link due} can name it, at most `max` rows of each kind. */
  missingAt(nowMs: number, max: number): MissingRows | undefined {
    return this.state.timeline.isPaused ? undefined : missingDueRows(this.state, nowMs, max);
  }

  /** The time of the next due command; undefined if there is none. Milliseconds since 1970. */
  nextDueAtMs(isHeld = false): number | undefined {
    const [first, ofSchedules] = [nextDueAtMs(this.state, isHeld), isHeld ? undefined : this.#schedules.next()];
    return ofSchedules === undefined ? first : Math.min(first ?? ofSchedules, ofSchedules);
  }

  #processingOf(command: AnyRecord): Processing {
    return new Processing(this.state, this.#models, this.config, command, this.#callers, instanceEnd);
  }

  /** Returns the commands that did not fit into the step. */
  #run(p: Processing, isInherited: boolean): readonly AnyCommand[] {
    raiseOldPartition(p, isInherited);
    const refusal = refuseForeignTenant(this.state, p.command) ?? refuseUnsealing(p) ?? this.#processOne(p, p.command);
    if (refusal !== undefined) {
      // A rejected command changes nothing, so the events before the rejection are undone.
      this.#undo();
      p.records.length = 0;
      p.answers.length = 0;
      p.effects.length = 0;
      this.state.undoLog.begin();
      raiseOldPartition(p, isInherited);
      p.reject(markedIfMoved(this.state, p.command, refusal));
      return [];
    }
    let budget = this.config.followUpsMax;
    let next = 0;
    while (next < p.queue.length && budget-- > 0 && p.hasRoom) {
      // Rejections of follow-up commands are not recorded. Their element has ended, and its own
      // events say so.
      this.#processOne(p, followUpRecord(p, p.queue[next++] as AnyCommand));
    }
    return p.queue.slice(next);
  }

  #processOne(p: Processing, command: AnyRecord): Rejection | undefined {
    p.beginCommand(command);
    const instance = instanceOf(this.state, command);
    if (instance >= 0 && this.state.partition.isBanned(instance)) {
      return rejection(
        'INVALID_STATE',
        `Expected to process a command of process instance ${instance}, but it is banned because of an earlier error of the engine`,
      );
    }
    const verdict = this.state.suspensions.isUsed ? gate(p, command) : undefined;
    if (verdict !== undefined) return verdict === 'deferred' ? undefined : verdict;
    const from = p.records.length;
    const refusal = processorOf(command.valueType, command.intent)(p, command);
    if (refusal === undefined) testConditions(p, from);
    noteRunEvents(p, from);
    return refusal;
  }

  #undo(): void {
    this.state.undoLog.rollback();
    this.state.partition.rollbackKeys();
  }

  #fail(command: AnyRecord, fault: unknown, isInherited: boolean): Step {
    const p = this.#processingOf(command);
    const message = fault instanceof Error ? fault.message : String(fault);
    const instance = instanceToBan(this.state, command);
    raiseOldPartition(p, isInherited);
    p.emit('ERROR', 'CREATED', p.nextKey(), {
      exceptionMessage: message,
      stacktrace: fault instanceof Error ? (fault.stack ?? '') : '',
      errorEventPosition: command.position,
      processInstanceKey: instance,
    });
    if (command.valueType === 'SCHEDULE' && command.intent === 'TRIGGER') skipFailedTime(p, command.key, message);
    this.state.partition.commitKeys();
    if (fault instanceof OversizedRecord) p.reject(rejection('EXCEEDED_BATCH_RECORD_SIZE', message));
    else p.reject(fault instanceof RecordAboveLevel ? rejection('INVALID_STATE', message) : unexpected(command, message));
    return {
      records: p.records,
      followUps: [],
      answers: p.answers,
      effects: [{ kind: 'failed', processInstanceKey: instance, reason: message }],
      missing: undefined,
    };
  }
}

function unexpected({ intent }: AnyRecord, message: string): Rejection {
  return rejection(
    'PROCESSING_ERROR',
    `Expected to process command '${intent}' without errors, but an unexpected error occurred: ${message}`,
  );
}

function followUpRecord(p: Processing, command: AnyCommand): AnyRecord {
  // Each member is written out, in the order of all records: spreading costs ten times as much.
  return {
    position: p.command.position,
    sourcePosition: p.command.position,
    key: command.key,
    timestampMs: p.nowMs,
    recordType: 'COMMAND',
    valueType: command.valueType,
    intent: command.intent,
    rejectionType: 'NULL_VAL',
    rejectionReason: '',
    operationReference: p.command.operationReference,
    requestId: 0,
    randomBytes: undefined,
    value: command.value,
  } as AnyRecord;
}
