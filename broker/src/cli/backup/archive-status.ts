/** What `millrace status` says about the archive, the cluster's continuous backup. A base is a full copy of a partition in it. */
import type { ClusterState } from '@millrace/client';
import { shownId } from '../partition-ids.ts';

/** An older restore point is a fault, also if no write has failed. In milliseconds. */
const AGE_MS_MAX = 60_000;

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** One line, or none if the brokers have no archive. */
export function describeArchive({ archive = [] }: ClusterState): readonly string[] {
  if (archive.length === 0) return [];
  if (archive.some(({ restorable }) => !restorable)) return ['archive: no point is known that all partitions can be restored to'];
  const ageMs = Math.max(...archive.map((partition) => partition.ageMs));
  const baseMs = Math.min(...archive.map(({ baseTimeMs }) => baseTimeMs));
  const bases = baseMs === 0 ? '' : `; all partitions have a base of ${new Date(baseMs).toISOString()} or later`;
  return [`archive: the newest point that can be restored is ${seconds(ageMs)} old${bases}`];
}

/** Partitions that are not archived, with the cause. */
export function describeArchiveFaults({ archive = [] }: ClusterState): readonly string[] {
  return archive.flatMap(({ partitionId, ageMs, problem }) => {
    if (problem !== '') return `partition ${shownId(partitionId)} is not archived: ${problem}`;
    return ageMs > AGE_MS_MAX
      ? `partition ${shownId(partitionId)} has had no new restore point for ${seconds(ageMs)}: the store is too slow, or a base is being written`
      : [];
  });
}
