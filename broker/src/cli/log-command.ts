/** `millrace log`: reads a data folder. It never changes the folder. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LOCK } from '../app/data-folder.ts';
import { BatchReader } from '../core/protocol/batch-codec.ts';
import { expandRecord } from '../core/protocol/expand-record.ts';
import { counterOfKey, partitionNumber, partitionOfKey } from '../core/protocol/key.ts';
import { isProblem } from '../core/protocol/problem.ts';
import type { AnyRecord } from '../core/protocol/record.ts';
import { keyDigits, type RecordOrigin, recordJson, recordOrigin } from '../core/protocol/record-json.ts';
import { type LogBatch, lastEntryOf } from '../shell/partition/log/batch.ts';
import { type LogReport, readLog, verifyLog } from '../shell/partition/log/verify-log.ts';
import { CompleteBatches } from '../shell/partition/replica/raft/complete-batches.ts';
import { folderOf, generationOf } from '../shell/partition/replica/raft/raft-file.ts';
import { isLockedByOther } from '../shell/platform/node-lock.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import { brokerVersion } from '../shell/platform/version.ts';
import { UsageError } from './exit.ts';
import { print, printError } from './output.ts';
import type { StoresReport } from './verify-stores.ts';

/** Selects the records to print. */
export interface LogSelection {
  readonly partition?: number | undefined;
  /** First and last position, both included. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** Key of a process instance. */
  readonly instance?: bigint | undefined;
  readonly valueType?: string | undefined;
}

/** The log of one partition in a data folder. */
export interface PartitionLog {
  readonly directory: string;
  readonly origin: RecordOrigin;
}

/** Prints one line for each record. Resolves with false when a log is damaged. */
export async function printLog(dataDir: string, selection: LogSelection, json: boolean): Promise<boolean> {
  let sound = true;
  for (const { directory, origin } of logsOf(dataDir, selection.partition)) {
    const wanted = recordFilter(selection, origin);
    const report = await readRecords({ directory }, selection.from ?? 0, (record) => {
      if (wanted(record)) print(json ? recordJson(record, origin) : recordLine(record, origin));
    });
    if (report.refusal === undefined) continue;
    printError(`partition ${origin.partitionId}: ${report.refusal.problem}`);
    sound = false;
  }
  return sound;
}

/** Visits the records from the batch that contains position `from`. The records of an incompletely written engine step are left out. */
export function readRecords(
  { directory }: Pick<PartitionLog, 'directory'>,
  from: number,
  visit: (record: AnyRecord) => void,
): Promise<LogReport> {
  const complete = new CompleteBatches<LogBatch>();
  const visitBatch = (batch: LogBatch): void => {
    for (const record of complete
      .add(batch, lastEntryOf(batch.body))
      .flatMap(({ body }) => new BatchReader(body).rest().flatMap(expandRecord)))
      visit(record);
  };
  return readLog(systemPlatform.disk, directory, visitBatch, from);
}

/**
 * Checks log, state and history, and prints the result. Resolves with false when one is damaged. An incomplete
 * batch at the end of a log is no damage.
 */
export async function printVerification(dataDir: string, partition: number | undefined, json: boolean): Promise<boolean> {
  // Imported late, because it loads the drivers of RocksDB and SQLite.
  const { verifyStores } = await import('./verify-stores.ts');
  let sound = true;
  for (const { directory, origin } of logsOf(dataDir, partition)) {
    const log = await verifyLog(systemPlatform.disk, directory);
    const stores = log.refusal === undefined ? await verifyStores(dataDir, origin.partitionId, log) : undefined;
    const report: Report = isProblem(stores) ? { ...log, refusal: { kind: 'corrupt', ...stores } } : { ...log, ...stores };
    sound &&= report.refusal === undefined;
    if (json) print(reportJson(origin.partitionId, report));
    else for (const line of reportLines(origin.partitionId, report)) print(line);
  }
  return sound;
}

type Report = LogReport & Partial<StoresReport>;

/** Prints the problem in the form that scripts know: null, or an object with `kind` and `reason`. */
function reportJson(partition: number, { refusal, ...report }: Report): string {
  const problem = refusal === undefined ? null : { kind: refusal.kind, reason: refusal.problem, damage: refusal.damage };
  return JSON.stringify({ partition, ...report, problem });
}

function reportLines(partition: number, report: Report): string[] {
  const records = report.segments.reduce((sum, segment) => sum + segment.records, 0);
  const head = `partition ${partition}: ${report.segments.length} segments, ${records} records, synced up to position ${report.flushedPosition}, ${report.soundSlots} of 2 meta slots sound`;
  const segments = report.segments.map(
    ({ name, firstPosition, lastPosition, frames, usedBytes }) =>
      `  ${name}  positions ${firstPosition} to ${lastPosition}  ${frames} batches  ${usedBytes} bytes`,
  );
  const leftovers = report.leftovers.length === 0 ? [] : [`  no longer needed: ${report.leftovers.join(', ')}`];
  const { torn, refusal, state, history } = report;
  const stores = [
    ...(state ? [`  state: ${state.rows} rows, up to position ${state.position}`] : []),
    ...(history ? [`  history: tables and indexes, and the checksums of ${history.checkedVariables} variables`] : []),
  ];
  const tornLine =
    torn === null
      ? []
      : [`  torn end in ${torn.segment} at byte ${torn.offset}: the next start cuts it off; nothing in it was acknowledged`];
  return [head, ...segments, ...leftovers, ...tornLine, ...stores, refusal === undefined ? '  sound' : `  DAMAGED: ${refusal.problem}`];
}

/** `wanted`: only this partition. */
export function logsOf(dataDir: string, wanted: number | undefined): readonly PartitionLog[] {
  const folder = join(dataDir, 'partitions');
  if (!existsSync(folder)) throw new UsageError(`${dataDir} is not a data folder: it holds no partitions`);
  if (isLockedByOther(join(dataDir, LOCK)))
    printError(
      `Warning: a broker uses ${dataDir}. The newest records may be missing, and what it writes or deletes now may look like damage. Stop it for a sure result`,
    );
  const clusterId = clusterIdOf(dataDir);
  const ids = readdirSync(folder)
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .sort((left, right) => left - right);
  const chosen = ids.filter((id) => wanted === undefined || id === wanted || partitionNumber(clusterId, id) === wanted);
  if (chosen.length === 0) throw new UsageError(`partition ${wanted ?? ''} is not in ${dataDir}: it holds ${ids.join(', ') || 'none'}`);
  return chosen.map((partitionId) => ({
    directory: logFolder(join(folder, String(partitionId))),
    origin: recordOrigin(clusterId, partitionId, brokerVersion),
  }));
}

/** The current log folder of a replica. Installing a snapshot from another broker starts a new generation of folders. */
function logFolder(directory: string): string {
  return folderOf(directory, 'log', generationOf(systemPlatform.disk, directory));
}

function clusterIdOf(dataDir: string): number {
  try {
    const mark: { readonly clusterId?: number } = JSON.parse(readFileSync(join(dataDir, 'broker.json'), 'utf8'));
    return mark.clusterId ?? 0;
  } catch {
    return 0;
  }
}

function recordFilter({ from = 0, to, instance, valueType }: LogSelection, origin: RecordOrigin): (record: AnyRecord) => boolean {
  const counter = instance === undefined ? undefined : partitionOfKey(instance) === origin.partition ? counterOfKey(instance) : -1;
  return (record) =>
    record.position >= from &&
    (to === undefined || record.position <= to) &&
    (valueType === undefined || record.valueType === valueType) &&
    (counter === undefined || (counter >= 0 && instanceOf(record) === counter));
}

function instanceOf({ value }: AnyRecord): unknown {
  return 'processInstanceKey' in value ? value.processInstanceKey : undefined;
}

const TYPE_LETTERS = { COMMAND: 'C', EVENT: 'E', COMMAND_REJECTION: 'R' } as const;

/**
 * Returns the line for a record: position, source position, type, intent and key, and the fields
 * that distinguish it from others.
 */
export function recordLine(record: AnyRecord, origin: RecordOrigin): string {
  const time = new Date(record.timestampMs).toISOString();
  const what = `${record.valueType} ${record.intent}`.padEnd(44);
  const key = record.key < 0 ? '-' : keyDigits(origin).local(record.key);
  const facts = factsOf(record);
  return `${String(record.position).padStart(8)} ${String(record.sourcePosition).padStart(8)}  ${time}  ${TYPE_LETTERS[record.recordType]} ${what} ${key}  ${facts}`.trimEnd();
}

function factsOf(record: AnyRecord): string {
  if (record.recordType === 'COMMAND_REJECTION') return `${record.rejectionType}: ${record.rejectionReason}`;
  const value = record.value as unknown as Readonly<Record<string, unknown>>;
  const names = ['bpmnElementType', 'bpmnProcessId', 'elementId', 'type', 'name', 'correlationKey', 'errorType', 'errorMessage'];
  return names.flatMap((name) => (typeof value[name] === 'string' && value[name] !== '' ? [`${name}=${value[name]}`] : [])).join(' ');
}
