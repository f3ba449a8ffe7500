/** Takes a backup of all partitions, and says how their archive is doing. */
import { partitionNumber } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/**
 * The result of a backup. A *base* is a full copy of one partition in the archive, the continuous backup. Times are milliseconds since
 * 1970. Partitions have the numbers that are in keys.
 */
export interface TakenBackup {
  readonly timeMs: bigint;
  readonly bases: { readonly partitionId: number; readonly position: bigint; readonly bytes: bigint }[];
}

export interface ArchiveHealth {
  readonly partitionId: number;
  readonly restorable: boolean;
  readonly ageMs: bigint;
  readonly baseTimeMs: bigint;
  readonly problem: string;
}

/** Resolves when the backup can be restored. */
export async function takeBackup({ archive, cluster }: GatewayContext): Promise<TakenBackup | Refusal> {
  const backup = (await archive?.backUp()) ?? { problem: 'this gateway has no archive' };
  if (isProblem(backup)) return refuse(status.FAILED_PRECONDITION, backup.problem);
  const bases = backup.bases.map(({ partitionId, position, bytes }) => ({
    partitionId: partitionNumber(cluster.clusterId, partitionId),
    position: BigInt(position),
    bytes: BigInt(bytes),
  }));
  return { timeMs: BigInt(backup.timeMs), bases };
}

/** Empty if no broker has an archive. */
export async function archiveHealth({ archive, cluster }: GatewayContext): Promise<ArchiveHealth[]> {
  return ((await archive?.status()) ?? []).map(({ partitionId, isRestorable, ageMs, baseMs, problem }) => ({
    partitionId: partitionNumber(cluster.clusterId, partitionId),
    restorable: isRestorable,
    ageMs: BigInt(ageMs),
    baseTimeMs: BigInt(baseMs),
    problem,
  }));
}
