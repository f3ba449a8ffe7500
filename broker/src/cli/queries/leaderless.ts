/** Finds the partitions that have no leader. The history still answers for them, and does not know that it is old. */
import type { Client } from '@millrace/client';
import { localFleet } from '../clusters/proxy-status.ts';
import { printError } from '../output.ts';

/** Returns their ids. Returns none if the gateway does not tell: the query that follows says why. */
export async function leaderlessPartitions(client: Client): Promise<readonly number[]> {
  const topology = await client.topology({ retry: false }).catch(() => undefined);
  if (topology === undefined) return [];
  const replicas = topology.brokers.flatMap(({ partitions }) => partitions);
  const led = new Set(replicas.filter(({ role }) => role === 'leader').map(({ partitionId }) => partitionId));
  return Array.from({ length: topology.partitionsCount }, (_, index) => index + 1).filter((id) => !led.has(id));
}

/** `partition 2 has no leader`, `partitions 2, 3 have no leader`. */
export function haveNoLeader(ids: readonly number[]): string {
  return ids.length === 1 ? `partition ${ids[0]} has no leader` : `partitions ${ids.join(', ')} have no leader`;
}

/** Warns on standard error, so that JSON stays as it is. */
export async function warnOfLeaderless(client: Client): Promise<void> {
  const ids = await leaderlessPartitions(client);
  if (ids.length === 0) return;
  const fleet = await localFleet(client);
  // A proxy numbers the partitions of all clusters consecutively, so use the ids in each cluster's report. A cluster that is down is
  // reported with the query's answer.
  const places =
    fleet?.fromProxy === true
      ? fleet.clusters.flatMap(({ clusterId, report }) =>
          report === undefined || report.silentPartitions.length === 0
            ? []
            : `in cluster ${clusterId}, ${haveNoLeader(report.silentPartitions)}`,
        )
      : [haveNoLeader(ids)];
  for (const place of places)
    printError(`Warning: ${place}. Nothing is processed there, and the answer may be out of date. See millrace status`);
}
