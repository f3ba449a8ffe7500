/**
 * Warns operators of the schedules that no longer fire because their cluster is down or lost. That cluster cannot be asked, so this
 * remembers which schedules each cluster of the fleet had when it last answered.
 */
import { entryOf, type FleetList } from '../../../core/protocol/fleet-list.ts';
import { scheduleName } from '../../../core/protocol/values/schedule.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Inspection } from '../service/context/cluster-link.ts';
import type { LeaderReport } from './member-cluster.ts';

const DEFAULT_PREFIX = scheduleName('<default>', '');

export class AbsentSchedules {
  readonly #log: Logger;
  /** By cluster id. */
  readonly #known = new Map<number, Pick<Inspection, 'scheduleCount' | 'scheduleNames'>>();
  /** The lost clusters for which the warning was logged. */
  readonly #logged = new Set<number>();

  constructor(log: Logger) {
    this.#log = log;
  }

  note(clusterId: number, { report, scheduleCount, scheduleNames }: Inspection): void {
    if (report.silentPartitions.length > 0) return;
    this.#logged.delete(clusterId);
    if (scheduleCount === 0) this.#known.delete(clusterId);
    else this.#known.set(clusterId, { scheduleCount, scheduleNames });
  }

  /** Forgets removed clusters, and warns once of each lost one. */
  review(list: FleetList): void {
    for (const { clusterId, text } of this.problems(() => true)) {
      const state = entryOf(list, clusterId)?.state;
      if (state === undefined) this.#known.delete(clusterId);
      if (state !== 'lost' || this.#logged.has(clusterId)) continue;
      this.#logged.add(clusterId);
      this.#log.warn({ cluster: clusterId }, text);
    }
  }

  problems(isAbsent: (clusterId: number) => boolean): LeaderReport['problems'] {
    return [...this.#known].flatMap(([clusterId, { scheduleCount, scheduleNames }]) => {
      if (!isAbsent(clusterId)) return [];
      const more = scheduleCount - scheduleNames.length;
      const names = `${scheduleNames.map(shown).sort().join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
      const text = `no other cluster starts the schedules of cluster ${clusterId} (${names}): once it is declared lost, set them again`;
      return { clusterId, text, reason: 'SCHEDULES_ABSENT' };
    });
  }
}

function shown(name: string): string {
  const space = name.indexOf(' ');
  return `'${name.slice(space + 1)}'${name.startsWith(DEFAULT_PREFIX) ? '' : ` of tenant '${name.slice(0, space)}'`}`;
}
