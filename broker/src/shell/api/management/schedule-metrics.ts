/** Metrics of schedules. Only the leader of a partition has its samples. No label names a schedule, because there may be one for each customer. */
import { Gauge, type Registry } from '@prometheus-io/client';
import type { ManagementView } from './page-request.ts';

const gauges = {
  active: ['active', 'Schedules that have a next occurrence'],
  paused: ['paused', 'Paused schedules'],
  ended: ['ended', 'Schedules that are past their end time'],
  failing: ['failing', 'Schedules that a failure has paused, or whose last run has failed, is being retried or could not start'],
  waiting_times: ['waiting', 'Occurrences of schedules that are queued until an earlier run ends'],
  skipped_times: ['skipped', 'Occurrences that schedules have skipped since their last runs began'],
  overdue_seconds: ['overdueSeconds', 'For how long a schedule has been due without starting, as on a full broker or after a restore'],
} as const;

export function addScheduleMetrics(registry: Registry, view: ManagementView): void {
  for (const [name, [member, help]] of Object.entries(gauges))
    new Gauge({
      name: `millrace_schedules_${name}`,
      help,
      labelNames: ['partition'],
      registers: [registry],
      collect() {
        this.reset();
        const nowMs = view.clock.nowMs();
        for (const partition of view.partitions()) {
          const use = partition.scheduleUse?.();
          if (use === undefined) continue;
          // The resume after a restore sets the due time to 0, which must not count as overdue since 1970.
          const overdueSeconds = Math.max(0, nowMs - (use.dueAtMs || nowMs)) / 1000;
          this.set({ partition: String(partition.id) }, { ...use, overdueSeconds }[member]);
        }
      },
    });
}
