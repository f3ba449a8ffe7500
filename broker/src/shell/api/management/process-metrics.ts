/**
 * Metrics of what the processes do: active instances, open incidents and waiting jobs. They come from
 * the read model, so there are none without it.
 */
import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import { isProblem } from '../../../core/protocol/problem.ts';
import { jobsByPhase } from '../../../summaries/job-counts.ts';
import type { Statistics } from '../../downstream/read-model/queries.ts';
import { ledPartitions, type ManagementView } from './page-request.ts';
import { boundedLabels } from './user-labels.ts';

/** A metric with one value for each item of a statistic. */
interface ProcessMetric<S extends keyof Statistics> {
  readonly name: string;
  readonly help: string;
  readonly statistic: S;
  readonly about?: Statistics[S]['about'];
  labels(item: Statistics[S]['item']): Readonly<Record<string, string>>;
  value(item: Statistics[S]['item'], nowMs: number): number;
  /** Joins the values of items with the same labels. Default: their sum. */
  readonly join?: (left: number, right: number) => number;
}

function metric<S extends keyof Statistics>(definition: ProcessMetric<S>): ProcessMetric<keyof Statistics> {
  return definition;
}

const metrics = [
  metric({
    name: 'millrace_process_instances_active',
    help: 'Active process instances, by process and version',
    statistic: 'processInstances',
    labels: ({ processDefinitionId: process, processDefinitionVersion: version }) => ({ process, version: String(version) }),
    value: ({ activeInstancesWithIncidentCount: troubled, activeInstancesWithoutIncidentCount: good }) => troubled + good,
  }),
  metric({
    name: 'millrace_process_instances_suspended',
    help: 'Suspended process instances, by process and version. They do not count as active',
    statistic: 'processInstances',
    labels: ({ processDefinitionId: process, processDefinitionVersion: version }) => ({ process, version: String(version) }),
    value: ({ suspendedInstancesCount }) => suspendedInstancesCount,
  }),
  metric({
    name: 'millrace_incidents_open',
    help: 'Open incidents, by process, element and type of the error',
    statistic: 'errors',
    labels: ({ processDefinitionId: process, elementId: element, errorType }) => ({ process, element, type: errorType }),
    value: ({ incidentCount }) => incidentCount,
  }),
  metric({
    name: 'millrace_jobs_waiting',
    help: 'Jobs that wait for a worker, by process and type',
    statistic: 'jobs',
    about: { withLeases: true },
    labels: ({ processDefinitionId: process, type }) => ({ process, type }),
    value: (group) => jobsByPhase(group).waiting,
  }),
  metric({
    name: 'millrace_jobs_failing',
    help: 'Jobs that have failed three times in a row and will be retried, by process and type',
    statistic: 'jobs',
    labels: ({ processDefinitionId: process, type }) => ({ process, type }),
    value: ({ failing = 0 }) => failing,
  }),
  metric({
    name: 'millrace_jobs_oldest_age_seconds',
    help: 'The longest time for which a job has been waiting for a worker, by process and type',
    statistic: 'jobs',
    labels: ({ processDefinitionId: process, type }) => ({ process, type }),
    value: ({ oldestCreationTime }, nowMs) =>
      oldestCreationTime === null ? 0 : Math.max(0, nowMs - Date.parse(oldestCreationTime)) / 1000,
    join: Math.max,
  }),
];

const sum = (left: number, right: number): number => left + right;

/** Adds the metrics. Each request reads them from the read model. */
export function addProcessMetrics(registry: Registry, view: ManagementView): void {
  for (const { name, help, statistic, about = {}, labels, value, join = sum } of metrics)
    new Gauge({
      name,
      help,
      labelNames: [...(LABELS[statistic] ?? [])],
      registers: [registry],
      async collect() {
        const found = await view.readModel()?.statistics(statistic, about, { partitions: ledPartitions(view) });
        // Reset only after the await, because two scrapes may overlap.
        this.reset();
        if (found === undefined || isProblem(found)) return;
        const [bounded, values] = [boundedLabels(), new Map<string, number>()];
        // Several items can have the same labels, such as incidents with different messages, or jobs of two tenants.
        for (const item of found.items) {
          const shown = bounded(labels(item), 'tenantId' in item ? item.tenantId : '');
          const id = JSON.stringify(shown);
          const joined = join(values.get(id) ?? 0, value(item, view.clock.nowMs()));
          values.set(id, joined);
          this.set(shown, joined);
        }
      },
    });
}

const LABELS: { readonly [S in keyof Statistics]?: readonly string[] } = {
  processInstances: ['process', 'version'],
  errors: ['process', 'element', 'type'],
  jobs: ['process', 'type'],
};

/** Adds how far each exporter is. */
export function addExporterMetrics(registry: Registry, view: ManagementView): void {
  const gauges = {
    position: ['Last exported position', 'position'],
    behind_records: ['Records that are not yet exported', 'behindRecords'],
    behind_milliseconds: ['For how long the oldest record that is not exported has waited', 'behindMs'],
  } as const;
  for (const [name, [help, field]] of Object.entries(gauges))
    new Gauge({
      name: `millrace_exporter_${name}`,
      help,
      labelNames: ['exporter', 'partition'],
      registers: [registry],
      collect() {
        this.reset();
        for (const exporter of view.exporting()?.exporters.status() ?? [])
          for (const partition of exporter.partitions)
            this.set({ exporter: exporter.name, partition: String(partition.partitionId) }, partition[field]);
      },
    });
  new Gauge({
    name: 'millrace_exporter_healthy',
    help: '1 when the exporter can export, or was paused',
    labelNames: ['exporter'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { name, state } of view.exporting()?.exporters.status() ?? [])
        this.set({ exporter: name }, state === 'running' || state === 'paused' ? 1 : 0);
    },
  });
  new Gauge({
    name: 'millrace_exporter_failing_seconds',
    help: 'For how long the exporter has been failing; 0 while it works',
    labelNames: ['exporter'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { name, failingMs } of view.exporting()?.exporters.status() ?? []) this.set({ exporter: name }, failingMs / 1000);
    },
  });
  addExporterCounters(registry, view);
}

function addExporterCounters(registry: Registry, view: ManagementView): void {
  new Counter({
    name: 'millrace_exporter_dead_letters_total',
    help: 'Records that the target refused and that were written to the dead-letter file',
    labelNames: ['exporter'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { name, deadLetters } of view.exporting()?.exporters.status() ?? []) this.inc({ exporter: name }, deadLetters);
    },
  });
  new Counter({
    name: 'millrace_exporter_missed_records_total',
    help: 'Records that were deleted from the log before they were exported',
    labelNames: ['exporter', 'partition'],
    registers: [registry],
    collect() {
      this.reset();
      for (const { name, partitions } of view.exporting()?.exporters.status() ?? [])
        for (const { partitionId, missedRecords } of partitions) this.inc({ exporter: name, partition: partitionId }, missedRecords);
    },
  });
}
