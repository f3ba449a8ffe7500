/**
 * An engine that is checked after each step: its events go through the codec into a second engine,
 * and both must have the same state.
 */
import { isDeepStrictEqual } from 'node:util';
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import type { EngineConfig } from '../../../broker/src/core/engine/processing/processing.ts';
import type { Step } from '../../../broker/src/core/engine/processing/step.ts';
import type { State } from '../../../broker/src/core/engine/state/state.ts';
import type { TableName } from '../../../broker/src/core/engine/state/tables.ts';
import { completeRow } from '../../../broker/src/core/engine/upgrade/stored-rows.ts';
import { BatchReader, BatchWriter } from '../../../broker/src/core/protocol/batch-codec.ts';
import { type AnyRecord, variablesOf } from '../../../broker/src/core/protocol/record.ts';
import { digestOfRow } from '../../../broker/src/shell/partition/replica/state/row-digest.ts';
import { PagedEngine } from './paged-engine.ts';

/** Largest number of records of one step, for every model. */
export const STEP_RECORDS_MAX = 20_000;
/** Number of errors that are kept. */
const FAULTS_MAX = 20;

/** Changes what a step gives before it is checked: to plant bugs that the checks must find. */
export type Tamper = (record: AnyRecord) => AnyRecord | undefined;

/** An engine and what was found wrong with it so far. */
export interface CheckedEngine {
  readonly engine: Engine;
  /** The errors that were found. Empty if there are none. */
  readonly faults: readonly string[];
  /** Steps processed. */
  readonly steps: () => number;
}

/** Settings of a checked engine. */
export interface CheckedEngineOptions {
  /** Puts a bug into the engine. */
  readonly tamper?: Tamper | undefined;
  /**
   * Whether the engine that only replayed events continues after each step, as after a restart.
   * Default: false.
   */
  readonly restarts?: boolean | undefined;
  /** Whether both engines page out all process instances after each step. Default: false. */
  readonly pagedOut?: boolean | undefined;
}

/**
 * Creates an engine that checks each step: it throws nothing, stays within its limits, and gives
 * the same state after encoding and replay.
 */
export function createCheckedEngine(config: EngineConfig, options: CheckedEngineOptions = {}): CheckedEngine {
  const { tamper = (record: AnyRecord): AnyRecord => record, restarts = false, pagedOut = false } = options;
  const engine = new Engine(config);
  const replica = new Engine(config);
  const faults: string[] = [];
  const touched = [...watch(engine.state), ...watch(replica.state)];
  const report = (fault: string): void => {
    if (faults.length < FAULTS_MAX) faults.push(fault);
  };
  let steps = 0;
  let [active, passive] = [new PagedEngine(engine), new PagedEngine(replica)];
  engine.process = (command) => {
    const step = active.process(command);
    steps += 1;
    const what = `${command.valueType} ${command.intent} ${command.key} at position ${command.position}`;
    checkStep(step, what, report);
    for (const read of throughCodec(step.records, command, report)) {
      const event = tamper(read);
      if (event !== undefined) passive.replay(event);
    }
    compareStates(active, passive, touched, what, report);
    if (pagedOut) for (const one of [active, passive]) one.pageOut();
    if (restarts) [active, passive] = [passive, active];
    return step;
  };
  return { engine, faults, steps: () => steps };
}

function checkStep(step: Step, what: string, report: (fault: string) => void): void {
  if (step.records.length > STEP_RECORDS_MAX) report(`${what}: one step gave ${step.records.length} records`);
  for (const record of step.records) {
    if (record.valueType === 'ERROR' && record.recordType === 'EVENT') report(`${what}: the engine failed: ${record.value.stacktrace}`);
  }
}

function throughCodec(records: readonly AnyRecord[], command: AnyRecord, report: (fault: string) => void): AnyRecord[] {
  const batch = new BatchWriter();
  for (const record of records) batch.add(record, variablesOf(command));
  const read = new BatchReader(batch.take()).rest();
  if (read.length !== records.length) report(`the codec made ${read.length} of ${records.length} records`);
  // Positions are given when a record is appended, and the codec may lay members out in another
  // order: values are compared.
  for (const [index, record] of records.entries()) {
    if (!isDeepStrictEqual(read[index], record) && !isDeepStrictEqual(plain(read[index]), plain(record)))
      report(`the codec changed ${record.valueType} ${record.intent}:\n  ${text(record)}\n  ${text(read[index])}`);
  }
  return read;
}

/** Typed arrays and buffers alike. */
function plain(value: unknown): unknown {
  return JSON.parse(text(value));
}

function text(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    typeof inner === 'bigint' ? `${inner}n` : inner instanceof Uint8Array ? Buffer.from(inner).toString('base64') : inner,
  );
}

interface Touched {
  readonly table: number;
  readonly name: TableName;
  readonly keys: Set<number | string>;
}

/** Records which rows change, so that a step is compared without reading the whole state. */
function watch(state: State): Touched[] {
  return [...state.tables].map(([table, rows]) => {
    const keys = new Set<number | string>();
    rows.watch((key) => keys.add(key));
    return { table, name: rows.name, keys };
  });
}

function compareStates(
  engine: PagedEngine,
  replica: PagedEngine,
  touched: readonly Touched[],
  what: string,
  report: (fault: string) => void,
): void {
  for (const { table, name, keys } of touched) {
    for (const key of keys) {
      const row = engine.row(table, key);
      const replayed = replica.row(table, key);
      if (!isDeepStrictEqual(row, replayed) && text(row) !== text(replayed)) {
        report(`${what}: row ${key} of ${name} is ${text(row)}, but ${text(replayed)} after replay`);
      }
      const loaded = row && completeRow(name, row);
      if (row && loaded && loaded !== row && digestOfRow(table, key, loaded) !== digestOfRow(table, key, row))
        report(`${what}: row ${key} of ${name} has another hash when it is loaded`);
    }
    keys.clear();
  }
  const [due, replayedDue] = [engine.engine.nextDueAtMs(), replica.engine.nextDueAtMs()];
  if (due !== replayedDue) report(`${what}: the next due date is ${due}, but ${replayedDue} after replay`);
}
