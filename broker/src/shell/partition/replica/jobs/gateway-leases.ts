/** Finds the leases of the jobs that were given out through one gateway. */
import type { State } from '../../../../core/engine/state/state.ts';

/** Returns their deadlines by job key. Jobs that moved here from another partition while they were leased are left out. */
export function leasesOfGateway({ jobs, moves }: State, gateway: number): ReadonlyMap<number, number> {
  const isOwn = (key: number): boolean => jobs.table.get(key)?.value.gateway === gateway && !moves.cameLeased(key);
  return new Map([...jobs.leases.dueDates()].filter(([key]) => isOwn(key)));
}
