/**
 * Prometheus metrics of the archive, the continuous backup; a base is a full copy of a partition in it. Only leaders report the gauges.
 * Followers report the counter of gaps too, so that it exists before they lead and `increase` sees their first gap.
 */
import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import type { ArchiveStatus } from '../../downstream/archive/writing/partition-archiver.ts';
import type { ManagementView } from './page-request.ts';

const gauges = {
  restore_point_age_seconds: ['Age of the newest point that can be restored from the archive', ({ ageMs }) => ageMs / 1000],
  base_timestamp_seconds: ['Time of the newest base in the archive, in seconds since 1970; 0 without one', ({ baseMs }) => baseMs / 1000],
  healthy: ['1 when the last writes of log and base to the archive have succeeded', ({ problem }) => Number(problem === '')],
} as const satisfies Record<string, readonly [string, (status: ArchiveStatus) => number]>;

export function addArchiveMetrics(registry: Registry, view: ManagementView): void {
  const all = (): readonly ArchiveStatus[] => view.archive?.() ?? [];
  for (const [name, [help, read]] of Object.entries(gauges))
    new Gauge({
      name: `millrace_archive_${name}`,
      help,
      labelNames: ['partition'],
      registers: [registry],
      collect() {
        this.reset();
        for (const status of all()) if (status.isLeader) this.set({ partition: String(status.partitionId) }, read(status));
      },
    });
  new Counter({
    name: 'millrace_archive_gaps_total',
    help: 'Gaps in the archive, because records were deleted before they were archived or the store lost objects',
    labelNames: ['partition'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { partitionId, gaps } of all()) this.inc({ partition: String(partitionId) }, gaps);
    },
  });
}
