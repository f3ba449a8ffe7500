/** The part of `millrace log verify` that checks a partition's state store and history database, and that its log continues the state. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { historyFolder } from '../app/data-folder.ts';
import { isProblem, type Problem } from '../core/protocol/problem.ts';
import { databasePath } from '../shell/downstream/read-model/copy/database-files.ts';
import { verifyHistory } from '../shell/downstream/read-model/verify-history.ts';
import type { LogReport } from '../shell/partition/log/verify-log.ts';
import { FIRST_POSITION } from '../shell/partition/replica/raft/raft-entries.ts';
import { folderOf, hasReplica, readRecord } from '../shell/partition/replica/raft/raft-file.ts';
import { verifyRocksStore } from '../shell/partition/store/rocksdb-verify.ts';
import { systemPlatform } from '../shell/platform/platform.ts';

export interface StoresReport {
  readonly state: { readonly rows: number; readonly position: number };
  /** Null: the folder has no history of the partition. */
  readonly history: { readonly checkedVariables: number } | null;
}

/** Stops at the first problem. `log`: the report on the partition's log. */
export async function verifyStores(dataDir: string, partitionId: number, log: LogReport): Promise<StoresReport | Problem> {
  const { disk } = systemPlatform;
  const directory = join(dataDir, 'partitions', String(partitionId));
  const origin = readRecord(disk, directory)?.origin;
  if (origin === undefined && hasReplica(disk, directory)) return { problem: `${join(directory, 'raft')} cannot be read` };
  const folder = folderOf(directory, 'state', origin?.generation ?? 0);
  const state = existsSync(folder) && readdirSync(folder).length > 0 ? await verifyRocksStore(folder) : { rows: 0, position: 0 };
  if (isProblem(state)) return state;
  const needed = Math.max(state.position + 1, origin === undefined ? FIRST_POSITION : origin.index + 1);
  const first = log.segments[0]?.firstPosition ?? log.flushedPosition + 1;
  if (first > needed) return { problem: `the log begins at position ${first}, but the state in ${folder} needs it from ${needed}` };
  const path = databasePath(historyFolder(dataDir), partitionId);
  const history = existsSync(path) ? await verifyHistory(path, state.position === 0) : null;
  return isProblem(history) ? history : { state, history };
}
