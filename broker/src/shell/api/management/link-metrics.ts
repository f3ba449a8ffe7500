/**
 * Prometheus metrics of this broker's connections to the other clusters of its fleet. The home cluster is the one that distributes
 * deployments. A broker that is in no fleet has no samples.
 */
import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import type { ManagementView } from './page-request.ts';

const counters = {
  sent: ['commands_sent', 'Commands that this broker has delivered to another cluster'],
  dropped: ['commands_dropped', 'Commands for another cluster that were dropped; their partitions send them again'],
  failures: ['failures', 'Calls with commands for another cluster that have failed'],
} as const;

const gauges = {
  queuedBytes: ['queued_bytes', 'Bytes of the commands that wait for another cluster'],
  up: ['up', '1 while another cluster responds with its registered identity; reported by the leader of partition 1'],
  behind: ['behind', '1 while another cluster lacks deployments; reported by the leader of partition 1 in the home cluster'],
} as const;

export function addLinkMetrics(registry: Registry, view: ManagementView): void {
  const samples = (member: keyof typeof counters | keyof typeof gauges): (readonly [{ cluster: string }, number])[] =>
    (view.gateway()?.link?.status() ?? []).flatMap((status) => {
      const value = status[member];
      return value === undefined ? [] : [[{ cluster: String(status.clusterId) }, Number(value)] as const];
    });
  const common = { labelNames: ['cluster'], registers: [registry] };
  for (const [member, [name, help]] of Object.entries(counters))
    new Counter({
      ...common,
      name: `millrace_link_${name}_total`,
      help,
      collect() {
        this.reset();
        for (const [labels, value] of samples(member as keyof typeof counters)) this.inc(labels, value);
      },
    });
  for (const [member, [name, help]] of Object.entries(gauges))
    new Gauge({
      ...common,
      name: `millrace_link_${name}`,
      help,
      collect() {
        this.reset();
        for (const [labels, value] of samples(member as keyof typeof gauges)) this.set(labels, value);
      },
    });
}
