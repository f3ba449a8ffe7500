/**
 * `millrace log lost`: after the forced promotion of a standby, prints the work that the replaced cluster did but the standby never got. It
 * reads that cluster's data folder from the cut on: the last log position of each partition that the standby took over. A timeline is one
 * unbroken history of the cluster; the archive (the continuous backup) records the cut at which each was replaced.
 */
import { type FolderFacts, readFolderFacts } from '../../app/data-folder.ts';
import { isDataFolder, processFolders } from '../../app/restore/folder-source.ts';
import { formerFolders } from '../../app/restore/standby-folder.ts';
import type { AnyRecord } from '../../core/protocol/record.ts';
import { recordJson } from '../../core/protocol/record-json.ts';
import { getPromotion } from '../../shell/downstream/archive/format/promotions.ts';
import { openArchiveStore } from '../../shell/downstream/archive/stores/open-store.ts';
import { orThrow } from '../../shell/downstream/restore/restored-state.ts';
import { FIRST_POSITION } from '../../shell/partition/replica/raft/raft-entries.ts';
import { systemPlatform } from '../../shell/platform/platform.ts';
import { UsageError } from '../exit.ts';
import { logsOf, type PartitionLog, readRecords, recordLine } from '../log-command.ts';
import { print, printError } from '../output.ts';

/** Records that only follow from others, or that the brokers write for themselves. */
const DETAILS =
  /^(TIMELINE|PARTITION|VARIABLE|PROCESS_EVENT|COMMAND_DISTRIBUTION|LINKED_CLUSTER|REQUEST_BATCH|LASTING_REQUEST|RUN_ID|JOB_PERMIT|.*_SUBSCRIPTION)$/;

export interface LostOptions {
  readonly archive: string;
  readonly all?: boolean;
  readonly json?: boolean;
}

/** Resolves with false if the list is incomplete. */
export async function printLost(dataDir: string, options: LostOptions): Promise<boolean> {
  const paths = [...[dataDir].filter(isDataFolder), ...formerFolders(dataDir)];
  if (paths.length === 0) throw new UsageError(`${dataDir} is not a data folder: name that of a broker at the former site`);
  const store = await openArchiveStore(options.archive);
  const results: boolean[] = [];
  try {
    for (const facts of paths.map((path) => orThrow(readFolderFacts(systemPlatform.disk, path)))) {
      const promotion = await getPromotion(store, facts.identity ?? '');
      if (promotion?.state === 'promoted') results.push(await printTimeline(facts, promotion.cutPositions, options));
    }
  } finally {
    store.close();
  }
  if (results.length > 0) return !results.includes(false);
  throw new Error(
    `the archive ${store.location} knows of no standby that has replaced the cluster of ${dataDir}: name the --archive of the promoted broker`,
  );
}

async function printTimeline({ path, identity }: FolderFacts, cuts: readonly number[] | undefined, options: LostOptions): Promise<boolean> {
  if (cuts === undefined) {
    printError(`timeline ${identity}: its cut is not in the archive yet: repeat the command when the promoted broker runs`);
    return false;
  }
  if (cuts.length === 0) {
    printError(`timeline ${identity}: a restore has replaced it, and the archive has no cut of that: read its records with 'millrace log'`);
    return false;
  }
  const logs = [path, ...processFolders(path)].flatMap((folder) => logsOf(folder, undefined));
  const problems = cuts.flatMap((_, index) =>
    logs.some(({ origin }) => origin.partitionId === index + 1)
      ? []
      : `partition ${index + 1} is not in ${path}: also list the folder of another broker`,
  );
  let count = 0;
  for (const log of logs) {
    const problem = await visitLost(log, cuts[log.origin.partitionId - 1] ?? 0, (record) => {
      if (options.all !== true && !isOfInterest(record)) return;
      count++;
      print(options.json === true ? recordJson(record, log.origin) : recordLine(record, log.origin));
    });
    if (problem !== undefined) problems.push(`partition ${log.origin.partitionId}: ${problem}`);
  }
  for (const line of [`timeline ${identity}: ${count} lost ${count === 1 ? 'record' : 'records'}`, ...problems]) printError(line);
  return problems.length === 0;
}

/**
 * Visits the events after the cut, and then the commands that have no events yet. Those are lost too, because a leader answers a command
 * before it writes the events. Returns a problem if the log is damaged or lacks some of the lost records.
 */
async function visitLost(log: PartitionLog, cut: number, visit: (record: AnyRecord) => void): Promise<string | undefined> {
  const open: AnyRecord[] = [];
  let beginsAtCut = false;
  const { refusal, segments } = await readRecords(log, cut + 1, (record) => {
    // If two standbys were promoted, the loser's entire timeline is lost. Its log begins far after the cut, which is no gap.
    beginsAtCut ||= record.valueType === 'TIMELINE' && record.intent === 'RESTORED' && record.value.cutPosition === cut;
    if (record.recordType === 'COMMAND') return void (record.position > cut && open.push(record));
    while (open[0] !== undefined && open[0].position <= record.sourcePosition) open.shift();
    if (record.recordType === 'EVENT' && record.sourcePosition > cut) visit(record);
  });
  for (const command of open) visit(command);
  const first = segments[0]?.firstPosition ?? 0;
  const isCut = !beginsAtCut && first > Math.max(cut + 1, FIRST_POSITION);
  return (
    refusal?.problem ??
    (isCut ? `positions ${cut + 1} to ${first - 1} were lost, too, and this log does not have them any more` : undefined)
  );
}

function isOfInterest(record: AnyRecord): boolean {
  if (record.valueType === 'PROCESS_MESSAGE_SUBSCRIPTION') return record.intent === 'CORRELATED';
  if (record.valueType === 'JOB_BATCH') return record.value.jobKeys.length > 0;
  if (record.valueType !== 'PROCESS_INSTANCE' || record.recordType === 'COMMAND') return !DETAILS.test(record.valueType);
  return record.key === record.value.processInstanceKey && record.intent.endsWith('ED');
}
