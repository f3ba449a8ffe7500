/** The leases that a gateway must account for. */
import type { State } from '../../../../core/engine/state/state.ts';

/** Returns the deadlines of the jobs that this partition has activated for a gateway, by their keys. Others came with a move. */
export function leasesOfGateway({ jobs, moves }: State, gateway: number): ReadonlyMap<number, number> {
  const isOwn = (key: number): boolean => jobs.table.get(key)?.value.gateway === gateway && !moves.cameLeased(key);
  return new Map([...jobs.leases.dueDates()].filter(([key]) => isOwn(key)));
}
