/** A history for the tests of the sums over time. */

import { expect, onTestFinished } from 'vitest';
import { answered, directReadModel } from '../../../../../../test/features/history/direct-read-model.ts';
import { BatchWriter } from '../../../../core/protocol/batch-codec.ts';
import { positionCountOf } from '../../../../core/protocol/expand-record.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import type { ValueTypeName } from '../../../../core/protocol/value-types.ts';
import { HAS_RUN_STATES, HAS_TIME_SUMS, remembered } from '../meta.ts';
import type { QueryOptions, ReadModel } from '../queries.ts';
import { type Batch, ReadModelWriter } from '../read-model-writer.ts';
import { change, type Database, query } from '../statements.ts';
import { event, inOrder, testDatabase } from '../test-database.suite.ts';
import { completeOldHistory } from '../upgrade/old-history.ts';
import type { OverTime } from './over-time-types.ts';
import { TimeSums } from './time-sums.ts';

export type Interval = OverTime['item'];

export function eventAt(timestampMs: number, valueType: ValueTypeName, intent: string, key: number, draft: object = {}): AnyRecord {
  return { ...event(valueType, intent, key, draft), timestampMs };
}

export function during(fromMs: number, toMs: number, resolutionMs: number): OverTime['about'] {
  return { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString(), resolutionMs };
}

export function totalOf(intervals: readonly Interval[], name: keyof Interval): number {
  return intervals.reduce((sum, interval) => sum + Number(interval[name]), 0);
}

const FORGETTING = {
  [HAS_RUN_STATES]: ['UPDATE job SET run_state = NULL, failing = NULL, retry_due = NULL'],
  [HAS_TIME_SUMS]: ['DELETE FROM time_sum', 'DELETE FROM time_series'],
};

export class SummedHistory {
  readonly database: Database;
  readonly readModel: ReadModel;
  #writer: ReadModelWriter;
  #position = 0;

  static async open(kind = testDatabase()): Promise<SummedHistory> {
    const database = await kind.open();
    onTestFinished(() => database.close());
    return new SummedHistory(database, (await ReadModelWriter.open(database, 1)) as ReadModelWriter);
  }

  private constructor(database: Database, writer: ReadModelWriter) {
    this.database = database;
    this.readModel = directReadModel(new Map([[1, database]]));
    this.#writer = writer;
  }

  async write(records: readonly AnyRecord[], snapshot: Batch['snapshot'] = 'no'): Promise<void> {
    if (records.length === 0) return;
    const batch = this.#batchOf(records, snapshot);
    await this.#writer.write(batch);
    this.#position = batch.lastPosition;
  }

  /** Lets a transaction with these records fail at its end. */
  async fail(records: readonly AnyRecord[]): Promise<void> {
    const batch = this.#batchOf(records, 'no');
    const damaged = { ...batch, bytes: Uint8Array.of(1), start: 0 };
    await expect(this.#writer.write({ ...batch, packed: [...batch.packed, damaged] })).rejects.toThrow(RangeError);
  }

  /** Loses all that is in memory, as a kill does. */
  async restart(): Promise<void> {
    this.#writer = (await ReadModelWriter.open(this.database, 1)) as ReadModelWriter;
  }

  /** Goes on as after the upgrade of a history that lacked what this mark stands for. */
  async upgrade(lacking: keyof typeof FORGETTING, nowMs = Date.now()): Promise<void> {
    const { database } = this;
    const marks = new Map(await database.read(remembered()));
    marks.delete(lacking);
    await database.transaction(inOrder(...FORGETTING[lacking].map((text) => change(text))));
    await database.transaction(completeOldHistory(database.dialect, marks, new TimeSums(), nowMs));
    await this.restart();
  }

  /** Runs the retention to its end. By default, it keeps all instances. */
  async age(nowMs: number, keepMs = nowMs): Promise<void> {
    for (let hasMore = true; hasMore;) hasMore = await this.#writer.deleteOld({ keepMs, keepBytes: 2 ** 40 }, nowMs, 1);
  }

  async overTime(about: OverTime['about'], options?: QueryOptions): Promise<readonly Interval[]> {
    return answered(await this.readModel.statistics('overTime', about, options)).items;
  }

  async rowsOf(table: string): Promise<number> {
    return Number((await this.database.read(inOrder(query(`SELECT count(*) AS count FROM ${table}`))))[0]?.['count']);
  }

  #batchOf(records: readonly AnyRecord[], snapshot: Batch['snapshot']): Batch {
    const out = new BatchWriter();
    let lastPosition = this.#position;
    for (const record of records) {
      out.add({ ...record, position: lastPosition + 1 }, '');
      lastPosition += positionCountOf(record);
    }
    const range = { term: 1, firstPosition: this.#position + 1, lastPosition };
    return { ...range, snapshot, packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] };
  }
}
