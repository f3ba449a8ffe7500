/** What `millrace status` reports about members of partitions, clocks and exporters: one line for each fault, with its remedy. */
import type { ClusterState } from '@millrace/client';

type Brokers = Pick<ClusterState, 'brokers'>;

/** Brokers that are dead, and replicas that are unhealthy or have no vote yet. */
export function describeMembers({ brokers }: Brokers): readonly string[] {
  return brokers.flatMap(({ nodeId, alive, replicas }) => {
    const ids = replicas.map(({ partitionId }) => partitionId);
    if (!alive)
      return `broker ${nodeId} does not answer, and is still a member of ${ids.length === 1 ? 'partition' : 'partitions'} ${ids.join(', ')}. Start it again; if it runs and is refused, its own log says why. If it is gone for good, start another broker and run 'millrace admin balance --without ${nodeId}'`;
    return replicas.flatMap(({ partitionId, role, health, healthReason, behindRecords = '0' }) => {
      const replica = `partition ${partitionId}: the replica of broker ${nodeId}`;
      const distance = behindRecords === '0' ? '' : ` (${behindRecords} records behind)`;
      if (health !== 'healthy') return `${replica} is ${health}${distance}${healthReason && `: ${healthReason}`}`;
      return role === 'learner' ? `${replica} gets its data and has no vote yet${distance}. Stop no other broker meanwhile` : [];
    });
  });
}

/** Clocks and time zones that differ from those of the majority. */
export function describeClocks({ brokers }: Brokers): readonly string[] {
  return brokers.flatMap(({ clockProblem = '' }) => (clockProblem === '' ? [] : clockProblem));
}

/** Exporters that fail. */
export function describeExporters({ brokers }: Brokers): readonly string[] {
  return brokers.flatMap(({ nodeId, exporters = [] }) =>
    exporters
      .filter(({ state }) => state === 'failing')
      .map(
        ({ name, reason, failingMs }) =>
          `exporter ${name} of broker ${nodeId} has been failing for ${Math.round(failingMs / 1000)} s: ${reason}`,
      ),
  );
}
