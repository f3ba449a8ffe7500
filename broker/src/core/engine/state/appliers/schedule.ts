/**
 * Appliers of SCHEDULE. A schedule starts a job or a process at set times. CHANGED stores the settings and the progress of a schedule,
 * ADVANCED only the progress.
 */
import { type Appliers, noStateChange } from './applier.ts';

export const scheduleEvents: Appliers<'SCHEDULE'> = {
  CHANGED: ({ schedules }, { key, value }) => schedules.table.put(key, { value }),
  ADVANCED({ schedules }, { key, value: { progress } }) {
    const row = schedules.table.known(key);
    schedules.table.put(key, { value: { ...row.value, progress } });
  },
  REMOVED: ({ schedules }, { key }) => schedules.table.delete(key),
  ANSWERED: noStateChange,
};
