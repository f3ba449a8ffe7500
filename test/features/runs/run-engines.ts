/** Three checked engines with one run, and the calls of its worker and its client. */

import { JournalState } from '@millrace/proto/v1/journal';
import { expect, onTestFinished } from 'vitest';
import type { EngineConfig } from '../../../broker/src/core/engine/processing/processing.ts';
import type { Job } from '../../../broker/src/core/engine/testing/journal.suite.ts';
import { ControlledCluster } from '../../../broker/src/core/engine/testing/suspension.suite.ts';
import { jobResource } from '../../../broker/src/core/protocol/job-definition.ts';
import { LEVELS } from '../../../broker/src/core/protocol/levels.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Intent, Value, ValueTypeName } from '../../../broker/src/core/protocol/value-types.ts';
import { FORMAT, type JobOptions, jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { fanOutPlan, type NewEntry, newEntry } from '../../../broker/src/core/protocol/values/journal.ts';
import { createCheckedEngine } from '../../scenarios/driver/checked-engine.ts';

export const UNDO = newEntry.complete({ name: 'undo', form: 'UNDO', durationMs: 0 });
export const UNDONE = newEntry.complete({ name: 'undone', form: 'UNDONE' });
export const undoable = (name: string): NewEntry => newEntry.complete({ name, form: 'UNDOABLE', durationMs: 0 });
export const restart = (value = '{}'): NewEntry => newEntry.complete({ kind: 'WAIT', name: 'restart', form: 'RESTART', value });
export const receive = (name: string, durationMs = -1, messageNames = ['a']): NewEntry =>
  newEntry.complete({ kind: 'WAIT', name, form: 'RECEIVE', messageNames, durationMs });
export const callJob = (more: Partial<NewEntry> = {}): NewEntry =>
  newEntry.complete({
    kind: 'CALL',
    name: 'call',
    target: 'job.child',
    jobType: 'child',
    value: '{}',
    jobOptions: jobOptions.complete({ failsWhenExhausted: true }),
    ...more,
  });

/** A part of a fan-out, whose inputs have their index as `n`. */
export function part(total: number, concurrency: number, offset = 0, length = total - offset): NewEntry {
  const inputs = Array.from({ length }, (_, index) => `{"n":\n${offset + index}}`);
  return callJob({ name: 'all', form: 'FAN_OUT', value: '', fanOut: fanOutPlan.complete({ total, concurrency }), offset, inputs });
}

/** Of a value, it has only the member `n`. */
function textOf(name: string, value: string, failureType = ''): string {
  return [name, /"n":\s*(\d+)/.exec(value)?.[1], failureType].filter(Boolean).join(' ');
}

export function textsOf(answer: AnyRecord | undefined): string[] {
  if (answer === undefined) return ['held'];
  if (answer.valueType !== 'JOURNAL' || answer.recordType !== 'EVENT') return [answer.rejectionReason];
  return [
    ...answer.value.settled.map(({ name, value, failureType, isFailed }) => textOf(name, value, isFailed ? failureType : '')),
    ...(answer.value.isParked ? ['parked'] : []),
  ];
}

export interface Attempt extends Job {
  readonly journal: JournalState;
  /** The entries that the worker knows. */
  readonly seen: string[];
}

/** `restarted`: after each step, all is paged out, and an engine goes on that has only replayed. `moved`: see {@link RunEngines.move}. */
export type Mode = 'plain' | 'restarted' | 'moved';

export class RunEngines extends ControlledCluster {
  #key: number;
  #partitionId = 1;
  readonly #mode: Mode;

  constructor(mode: Mode, options: Partial<JobOptions> = {}, businessId = '', limits: Partial<EngineConfig> = {}) {
    super([], businessId === '' ? 3 : 1);
    this.#mode = mode;
    for (const [index, { config }] of this.engines.entries()) {
      const { engine, faults } = createCheckedEngine(
        { ...config, followUpsMax: 5, ...limits },
        { restarts: mode === 'restarted', pagedOut: mode !== 'plain' },
      );
      onTestFinished(() => expect(faults).toEqual([]));
      this.engines[index] = engine;
      this.ask('PARTITION', 'CONFIGURE', -1, { level: LEVELS.max }, index + 1);
    }
    this.ask('DEPLOYMENT', 'CREATE', -1, { resources: ['work', 'child'].map(jobResource) });
    this.#key = this.enqueue(options, businessId);
  }

  enqueue(options: Partial<JobOptions>, businessId: string): number {
    const enqueued = jobOptions.complete({ idScope: businessId && 'job.work', ...options });
    const answer = this.give('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, {
      bpmnProcessId: 'job.work',
      variables: '{"first":1}',
      businessId,
      enqueued,
    });
    return answer?.valueType === 'PROCESS_INSTANCE_CREATION' ? answer.value.processInstanceKey : -1;
  }

  get key(): number {
    return this.#key;
  }

  /** To the partition of the run. */
  give<T extends ValueTypeName>(valueType: T, intent: Intent<T>, key: number, value: Partial<Value<T>> = {}): AnyRecord | undefined {
    return this.ask(valueType, intent, key, value, this.#partitionId);
  }

  /** Takes a second. In the mode `moved`, the run goes to the next partition. */
  move(): void {
    if (this.#mode !== 'moved') return this.pass(1);
    const [partitionId, from] = [(this.#partitionId % 3) + 1, this.records.length];
    this.give('INSTANCE_MOVE', 'MOVE', this.#key, { clusterId: 0, partitionId });
    this.pass(1);
    const arrived = this.records.slice(from).find(({ record }) => record.intent === 'ARRIVED')?.record;
    if (arrived?.valueType !== 'INSTANCE_MOVE') throw new Error('Expected the run to move, but it has not');
    [this.#partitionId, this.#key] = [partitionId, arrived.value.rows.elements[0]?.key ?? -1];
  }

  offered(type = 'work', worker: Partial<Value<'JOB_BATCH'>> = {}): Attempt[] {
    const batch = { lostLeasesMax: 5, timeout: 3_600_000, maxJobsToActivate: 1_000, journalEdition: FORMAT, ...worker };
    return this.activate(type, batch, this.#partitionId).map((job) => {
      const journal = JournalState.decode(Buffer.from(job.customHeaders['millrace:journal'] ?? '', 'base64'));
      return { ...job, journal, seen: journal.settled.map(({ name, value, failure }) => textOf(name, value, failure?.type)) };
    });
  }

  attempt(type = 'work'): Attempt {
    const jobs = this.offered(type);
    expect(jobs).toHaveLength(1);
    return jobs[0] as Attempt;
  }

  write({ key, leaseToken, seen }: Attempt, entries: readonly NewEntry[], more: Partial<Value<'JOURNAL'>> = {}): string[] {
    const answer = this.give('JOURNAL', 'WRITE', key, { leaseToken, entries, known: seen.length, ...more });
    if (answer?.recordType === 'EVENT') seen.push(...textsOf(answer).filter((text) => text !== 'parked'));
    return textsOf(answer);
  }

  /** Asks again after an answer with entries. */
  park(job: Attempt, ...entries: readonly NewEntry[]): string[] {
    const answer = this.write(job, entries, { park: true });
    return answer.includes('parked') ? answer : [...answer, ...this.write(job, [], { park: true })];
  }

  end({ key, leaseToken }: Attempt, intent: 'COMPLETE' | 'FAIL' | 'THROW_ERROR' | 'YIELD', value: Partial<Value<'JOB'>> = {}): void {
    expect(this.give('JOB', intent, key, { leaseToken, retries: 0, ...value })?.rejectionReason).toBe('');
  }

  send(n: number, more: Partial<Value<'RUN'>> = {}): AnyRecord | undefined {
    return this.toRun('SEND', { messageName: 'a', variables: `{"n":${n}}`, ...more });
  }

  toRun(intent: Intent<'RUN'>, value: Partial<Value<'RUN'>> = {}): AnyRecord | undefined {
    return this.give('RUN', intent, this.#key, { processInstanceKey: this.#key, ...value });
  }

  /** Undefined when the run has ended. */
  view(): Value<'RUN'>['view'] | undefined {
    const answer = this.toRun('GET');
    return answer?.valueType === 'RUN' && answer.recordType === 'EVENT' ? answer.value.view : undefined;
  }

  leftovers(): string[] {
    const tables = this.engines.flatMap(({ state }) => [
      state.journals.entries,
      state.journals.calls,
      state.timers.table,
      state.elements.table,
      state.sizes.called,
    ]);
    return tables.filter(({ size }) => size > 0).map(({ name }) => name);
  }
}
