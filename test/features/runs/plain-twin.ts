/** Compares an engine without plain runs, step by step, with a leader and a follower that have them. */
import { deepStrictEqual } from 'node:assert';
import { expect } from 'vitest';
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import type { Step } from '../../../broker/src/core/engine/processing/step.ts';
import { expandRow } from '../../../broker/src/core/engine/state/plain-runs.ts';
import { instanceRecords } from '../../../broker/src/core/engine/state/state-records.ts';
import { BatchReader, BatchWriter } from '../../../broker/src/core/protocol/batch-codec.ts';
import { expandRecord, positionCountOf } from '../../../broker/src/core/protocol/expand-record.ts';
import { type AnyRecord, variablesOf } from '../../../broker/src/core/protocol/record.ts';
import { digestOfRows } from '../../../broker/src/shell/partition/replica/state/state-digest.ts';
import type { Tamper } from '../../scenarios/driver/checked-engine.ts';
import { PagedEngine } from '../../scenarios/driver/paged-engine.ts';

/** What a run does beside its instance: it holds an id, gets a bucket, or waits. These stand before or behind a plain event. */
function isBeside({ valueType, intent }: AnyRecord): boolean {
  return ['MESSAGE', 'RUN_ID', 'JOB_LIMIT_KEY'].includes(valueType) || ['JOINED', 'DELAYED', 'PARKED'].includes(intent);
}

/** The encoded size of moved rows depends on whether they share their defaults, which a replay and paging change, too. */
function unsized<T extends object>(holder: T): T {
  const { value } = holder as { readonly value?: unknown };
  return typeof value === 'object' && value !== null && 'instanceKeys' in value ? { ...holder, value: { ...value, bytes: 0 } } : holder;
}

/** For an ordinary instance, the gateway takes them from the history. `whole-run.test.ts` compares both. */
function withoutReports(record: AnyRecord): object {
  return record.valueType === 'RUN' ? { ...record, value: { ...record.value, reports: undefined } } : record;
}

function comparable({ records, followUps, answers, effects: all }: Step): object {
  const effects = all
    .filter(({ kind }) => kind !== 'jobsAvailable')
    .map((one) => (one.kind === 'send' ? { ...one, command: unsized(one.command) } : one));
  const events = records.map((record) => ({ ...unsized(record), position: 0 }));
  return {
    events: events.filter((event) => !isBeside(event)),
    beside: events.filter(isBeside),
    followUps,
    answers: answers.map((one) => ({ ...one, record: withoutReports(unsized(one.record)) })),
    effects,
  };
}

function contentOf({ state }: Engine): object {
  const rows = [...state.tables].flatMap(([table, all]) => Array.from(all.entries(), ([key, row]) => ({ table, key, row: unsized(row) })));
  return {
    rows: Object.fromEntries(rows.flatMap(expandRow).map(({ table, key, row }) => [`${table} ${key}`, row])),
    digest: digestOfRows(rows),
    snapshot: Object.fromEntries(
      Array.from(instanceRecords(state, { position: 1, timestampMs: 1 }), (one) => [`${one.valueType} ${one.key}`, one]),
    ),
    instances: Array.from(state.definitions.table.entries(), ([key]) => state.elements.instanceCount(key)),
  };
}

export class PlainTwin {
  /** The intents of the plain events so far. */
  readonly intents: string[] = [];
  readonly #oracle: Engine;
  #leader: PagedEngine;
  #follower: PagedEngine;

  /** `oracle` must be new. From now on its steps throw if they differ from those of the twin. */
  constructor(oracle: Engine, tamper: Tamper = (record) => record) {
    const config = { ...oracle.config, hasPlainRuns: true };
    this.#oracle = oracle;
    this.#leader = new PagedEngine(new Engine(config));
    this.#follower = new PagedEngine(new Engine(config));
    const process = oracle.process.bind(oracle);
    oracle.process = (command) => {
      const [expected, step] = [process(command), this.#leader.process(command)];
      const batch = new BatchWriter();
      for (const record of step.records) batch.add(tamper(record) ?? record, variablesOf(command));
      const logged = new BatchReader(batch.take()).rest();
      for (const record of logged) {
        this.#follower.replay(record);
        deepStrictEqual(positionCountOf(record), expandRecord(record).length);
        if (record.valueType === 'PLAIN_RUN') this.intents.push(record.intent);
      }
      const records = logged.flatMap((record, at) => (record.valueType === 'PLAIN_RUN' ? expandRecord(record) : (step.records[at] ?? [])));
      deepStrictEqual(comparable({ ...step, records }), comparable(expected));
      // A new leader, and a step that was undone for a missing row, may announce jobs once too often.
      expect(step.effects).toEqual(expect.arrayContaining(expected.effects.filter(({ kind }) => kind === 'jobsAvailable')));
      return expected;
    };
  }

  changeLeader(): void {
    for (const engine of [this.#oracle, this.#leader.engine]) engine.forgetCallers();
    [this.#leader, this.#follower] = [this.#follower, this.#leader];
  }

  pageOut(): void {
    this.#leader.pageOut();
    this.#follower.pageOut();
  }

  /** Only while nothing was paged out. */
  compareStates(): void {
    const expected = contentOf(this.#oracle);
    for (const { engine } of [this.#leader, this.#follower]) expect(contentOf(engine)).toEqual(expected);
  }
}
