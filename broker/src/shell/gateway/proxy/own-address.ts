/** The refusal of an operation that is about one cluster, and that a proxy therefore does not serve. */
import { status } from '../../../core/protocol/status.ts';
import { type Refusal, refuse } from '../service/requests/refusal.ts';
import type { Clusters } from './clusters.ts';

export function notInProxy(operation: string, { all }: Pick<Clusters, 'all'>): Refusal {
  const addresses = all.map(({ id, entry }) => `cluster ${id} is at ${entry.addresses.join(',')}`).join('; ');
  return refuse(
    status.UNIMPLEMENTED,
    `${operation} is about one cluster, and this is a proxy: call the cluster at its own address (${addresses})`,
  );
}
