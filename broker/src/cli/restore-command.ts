/**
 * `millrace restore`: writes a data folder from an archive, or from copies of data folders. The cut is the last log position that is kept
 * of each partition, and a base is the full backup from which the log is replayed. The result is a new timeline: a history of the cluster
 * that branches off at the cut.
 */
import { join } from 'node:path';
import { BEFORE_RESTORE } from '../app/data-folder.ts';
import { isInPlace, type RestoreRequest, type RestoreResult, restore } from '../app/restore/restore.ts';
import { ArchiveError } from '../shell/downstream/archive/stores/archive-store.ts';
import { LOST_DEPLOYMENTS, RestoreError, timeText } from '../shell/downstream/restore/source.ts';
import { UsageError } from './exit.ts';
import { print, printError, printTable } from './output.ts';
import { ProgressBar } from './restore-progress.ts';
import { shellWord } from './terminal.ts';

/** A date and a time of ISO 8601, and its zone. */
const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d(?::?\d\d)?)?$/i;
const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** The options as they were typed. */
export interface RestoreOptions {
  readonly archive?: readonly string[] | undefined;
  readonly dataDir?: string | undefined;
  readonly to?: string | undefined;
  readonly timeline?: string | undefined;
  readonly ignoreClone?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
  readonly verify?: boolean | undefined;
  readonly json?: boolean | undefined;
}

/** Prints the cut and what to do next. Resolves with false if the restore has failed, and then nothing was written. */
export async function runRestore(options: RestoreOptions): Promise<boolean> {
  const { archive: locations = [], dataDir, timeline, ignoreClone: ignoresClone } = options;
  const mode = options.verify === true ? 'verify' : options.dryRun === true ? 'dryRun' : 'restore';
  if (locations.includes('') || dataDir === '') throw new UsageError('--archive and --data-dir must not be empty');
  if (locations.length === 0 && dataDir === undefined)
    throw new UsageError('--archive is missing: name the archive, or the copy of a data folder');
  if (mode === 'restore' && dataDir === undefined)
    throw new UsageError('--data-dir is missing: name an empty folder for the restored data');
  const request = { locations, dataDir, timeline, ignoresClone, mode, to: timeOf(options.to) } satisfies RestoreRequest;
  const interrupted = new AbortController();
  const interrupt = (): void => interrupted.abort(new RestoreError('the restore was interrupted'));
  for (const signal of SIGNALS) process.once(signal, interrupt);
  const bar = new ProgressBar(process.stderr, interrupted.signal);
  try {
    const result = await restore({ ...request, progress: bar.begin });
    bar.end(true);
    for (const warning of result.warnings) printError(`Warning: ${warning}`);
    if (options.json === true) print(JSON.stringify(summaryOf(result, request)));
    else printResult(result, request);
    return true;
  } catch (error) {
    bar.end(false);
    if (!(error instanceof RestoreError || error instanceof ArchiveError || (error instanceof Error && 'syscall' in error))) throw error;
    printError(`${error.message}\nNothing was written.`);
    return false;
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt);
  }
}

/** Reads the value of `--to`. The zone is required: the machine of a restore often has another one than its operator. */
export function timeOf(text: string | undefined): RestoreRequest['to'] {
  if (text === undefined || text === 'latest') return text;
  const [, date, time, zone] = TIME.exec(text) ?? [];
  // PostgreSQL prints `+01`, and `date` prints `+0100`.
  const offset = zone === undefined || zone.length === 1 ? 'Z' : `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}`;
  const timeMs = Date.parse(`${date}T${time}${offset}`);
  // JavaScript takes the 30th of February for a day in March.
  if (Number.isNaN(timeMs) || timeText(Date.parse(`${date}T00:00Z`)).slice(0, 10) !== date)
    throw new UsageError(`--to ${text} is not a time: write one like 2026-03-01T14:30:00Z or 2026-03-01T15:30:00+01:00, or 'latest'`);
  if (zone === undefined) throw new UsageError(`--to ${text} has no time zone: add Z for UTC, or an offset like +01:00`);
  return timeMs;
}

function summaryOf({ source, cuts, folder }: RestoreResult, { mode }: RestoreRequest): object {
  const partitions = cuts.map(({ source: { partitionId }, position, timeMs }) => ({
    partitionId,
    position,
    time: knownTime(position, timeMs) ?? null,
  }));
  return {
    isWritten: mode === 'restore',
    fromTimeline: source.identity,
    timeline: mode === 'restore' ? folder?.identity : undefined,
    partitions,
  };
}

function knownTime(position: number, timeMs: number): string | undefined {
  return position === 0 || timeMs === 0 ? undefined : timeText(timeMs);
}

function printResult({ source, cuts, folder }: RestoreResult, request: RestoreRequest): void {
  const { mode, dataDir = '' } = request;
  print(`The cut in timeline ${source.identity}:`);
  printTable(
    ['PARTITION', 'POSITION', 'TIME', 'BASE'],
    cuts.map(({ source: { partitionId }, position, timeMs, base }) => [
      String(partitionId),
      String(position),
      knownTime(position, timeMs) ?? '-',
      knownTime(base.position, base.timeMs) ?? '-',
    ]),
  );
  if (mode === 'dryRun') return print('Nothing was written: this was a dry run.');
  if (mode === 'verify')
    return print('Verified: this point can be restored, and nothing is damaged. Nothing was written: restore without --verify.');
  const flags = [
    `--data-dir ${shellWord(dataDir)}`,
    ...(source.firstPartitionCount === 1 ? [] : [`--partitions ${source.firstPartitionCount}`]),
    ...(source.clusterId === 0 ? [] : [`--cluster-id ${source.clusterId}`]),
  ];
  if (isInPlace(request)) print(`The former content is in ${join(dataDir, BEFORE_RESTORE)}. Delete it when you do not need it.`);
  print(`Restored as timeline ${folder?.identity}. Next:`);
  print(`  1. Start a broker with this folder: millrace broker ${flags.join(' ')}`);
  print('     Add --archive as before, or no more backups are taken. A PostgreSQL history needs an empty database.');
  print("     For a rehearsal, leave out --archive and production's exporters: their consumers would discard real records.");
  print('     For a cluster, add --node-id 0 and its former --cluster-size, --contact-points and --replication-factor: without them');
  print("     this is a single broker that no other can join. Start the others with empty data folders, and run 'millrace admin balance'.");
  print('  2. The cluster is paused: no timer fires and no job is given out. Check the data, then run: millrace admin resume');
  print('     Work after the cut is lost. An instance that had gone on since then runs its jobs again.');
  print(`     ${LOST_DEPLOYMENTS}`);
  print("     Customers that were erased after the cut are back: repeat each 'millrace erase' before the resume.");
}
