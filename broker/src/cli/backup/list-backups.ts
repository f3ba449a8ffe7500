/**
 * `millrace backup list`: shows what an archive (a cluster's continuous backup) can restore. The archive has bases, which are full copies
 * of a partition, and the log after them. It is divided into timelines: each restore or promotion of a standby begins a new one.
 */
import { readCatalogue, type TimelineCatalogue } from '../../shell/downstream/archive/catalogue.ts';
import { partsOfBase } from '../../shell/downstream/archive/format/bases.ts';
import { openArchiveStore } from '../../shell/downstream/archive/stores/open-store.ts';
import { print, printError, printResult, printTable } from '../output.ts';
import { sizeText } from './size-text.ts';

const timeText = (ms: number): string => new Date(ms).toISOString();

/** Resolves with false if the archive is damaged, or if nothing can be restored from it. */
export async function listBackups(location: string, json: boolean): Promise<boolean> {
  const store = await openArchiveStore(location);
  const { owner, timelines } = await readCatalogue(store).finally(() => store.close());
  const described = timelines.map(describe);
  if (json) printResult({ archive: store.location, clusterId: owner.clusterId, timelines: described }, true);
  else for (const timeline of described) printTimeline(timeline);
  const faults = [...new Set(timelines.flatMap(({ damage, holes }) => [...damage, ...holes]))];
  if (!timelines.some(({ ranges }) => ranges.length > 0))
    faults.push(`nothing can be restored from ${store.location}: each partition needs a base and its log. See 'millrace status'`);
  for (const fault of faults) printError(fault);
  return faults.length === 0;
}

function describe({ timeline, ranges, partitions, damage, holes }: TimelineCatalogue) {
  const sum = (objects: readonly { readonly bytes: number }[]): number => objects.reduce((all, { bytes }) => all + bytes, 0);
  const bases = partitions.flatMap((partition) =>
    partition.runs
      .flatMap((run) => run.bases)
      .map((base) => ({
        time: timeText(base.timeMs),
        partitionId: partition.partitionId,
        position: String(base.position),
        reason: base.reason,
        hasHistory: base.historyPosition !== undefined,
        bytes: sum(partsOfBase(partition, base)),
        build: base.build,
      })),
  );
  return {
    timeline,
    partitionCount: partitions.length,
    ranges: ranges.map(({ fromMs, untilMs }) => ({ from: timeText(fromMs), until: timeText(untilMs) })),
    bases: bases.sort((left, right) => left.time.localeCompare(right.time)),
    logBytes: sum(partitions.flatMap(({ runs }) => runs.flatMap(({ chunks }) => chunks))),
    partitionsWithoutBase: partitions
      .filter(({ runs }) => runs.every((run) => run.bases.length === 0))
      .map(({ partitionId }) => partitionId),
    damage: [...damage, ...holes],
  };
}

function printTimeline({ timeline, partitionCount, ranges, bases, logBytes, partitionsWithoutBase }: ReturnType<typeof describe>): void {
  print(`timeline ${timeline}: ${partitionCount} ${partitionCount === 1 ? 'partition' : 'partitions'}, ${sizeText(logBytes)} of log`);
  for (const { from, until } of ranges) print(`can be restored from ${from} to ${until}`);
  if (partitionsWithoutBase.length > 0) print(`partitions without a base: ${partitionsWithoutBase.join(', ')}`);
  const rows = bases.map(({ time, partitionId, position, reason, hasHistory, bytes }) => [
    time,
    String(partitionId),
    position,
    reason,
    hasHistory ? 'yes' : '-',
    sizeText(bytes),
  ]);
  if (rows.length > 0) printTable(['BASE', 'PARTITION', 'POSITION', 'REASON', 'HISTORY', 'SIZE'], rows);
}
