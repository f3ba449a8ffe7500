/**
 * Puts a snapshot of the leader in the place of the log and the state of a replica. Both get new folders, numbered by their "generation",
 * and one write to the Raft file decides which ones count. So a crash leaves the old ones or the new ones.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { hasJumped } from '../../../../core/raft/history.ts';
import type { SnapshotState } from '../../../../core/raft/types.ts';
import type { Log } from '../../log/log.ts';
import type { OpenPartitionOptions, OpenPartitionProblem } from '../open-options.ts';
import { FIRST_POSITION } from '../raft/raft-entries.ts';
import { folderOf, type Origin } from '../raft/raft-file.ts';
import { type LogAndState, openLogAndState, type ReplicaParts } from '../state/log-and-state.ts';

/** Opens the received store together with a new, empty log, and makes both the current ones. */
export async function installSnapshot(
  options: OpenPartitionOptions,
  { file, openStore }: ReplicaParts,
  { index, term, configuration, configurationIndex = index }: SnapshotState,
): Promise<LogAndState | OpenPartitionProblem> {
  const { platform, directory } = options;
  const generation = file.record.origin.generation + 1;
  platform.disk.removeDirectory(folderOf(directory, 'log', generation));
  const origin = { generation, index, term };
  const data = await openLogAndState(options, origin, openStore);
  if (isProblem(data)) return data;
  await file.store({ origin, members: { index: configurationIndex, configuration } });
  return data;
}

/**
 * Sets the replaced log and state aside instead of deleting them, if the group may have been restored since, which a jump of the term
 * shows. They may hold work that nobody else has, and the leader no longer has the entries to compare them with. Their files must be
 * closed.
 */
export function keepIfRestored({ id, platform, directory, log }: OpenPartitionOptions, former: Log, { generation, term }: Origin): void {
  if (former.lastPosition < FIRST_POSITION || !hasJumped(former.lastTerm, term)) return;
  const aside = `${directory}/set-aside-${generation}`;
  try {
    platform.disk.makeDirectory(aside);
    for (const content of ['log', 'state'] as const)
      platform.disk.rename(folderOf(directory, content, generation - 1), `${aside}/${content}`);
    log.warn(
      { partition: id, aside },
      'the former data of this replica cannot be compared with the others and was set aside. Unless the cluster was restored from copies, delete it',
    );
  } catch (error) {
    log.warn({ partition: id, aside }, `the former data of this replica cannot be set aside: ${String(error)}`);
  }
}

/** Returns a problem if the Raft file names folders that a snapshot has replaced: it has lost its newest record. */
export function lostRecordProblem({ platform, directory }: OpenPartitionOptions, current: number): OpenPartitionProblem | undefined {
  const [named = '', newer = ''] = [current, current + 1].map((generation) => folderOf(directory, 'log', generation));
  if (platform.disk.list(named).length > 0 || platform.disk.list(newer).length === 0) return undefined;
  return { kind: 'corrupt', problem: `${directory}/raft is damaged: it names ${named}, but the log is in ${newer}` };
}

/**
 * Removes the folders that a snapshot has replaced, and those of a snapshot that was not put in place before a crash.
 * Their files must be closed. `current`: the generation that is in use.
 */
export function removeOtherFolders({ id, platform, directory, log }: OpenPartitionOptions, current: number): void {
  for (const generation of [current - 1, current + 1]) {
    for (const content of generation < 0 ? [] : (['log', 'state'] as const)) {
      const folder = folderOf(directory, content, generation);
      try {
        platform.disk.removeDirectory(folder);
      } catch (error) {
        log.warn({ partition: id, folder }, `a folder that is not needed any more cannot be removed: ${String(error)}`);
      }
    }
  }
}
