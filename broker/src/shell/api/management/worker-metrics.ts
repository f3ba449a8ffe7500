/**
 * Prometheus metrics of workers, open jobs and runs (enqueued jobs). Only a partition's leader counts its jobs, so sums over brokers are
 * right.
 */
import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import { isProblem } from '../../../core/protocol/problem.ts';
import { COUNTED_STATES, countRunTypes } from '../../../summaries/state-counts.ts';
import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import { countJobs } from '../../gateway/service/workers/job-backlog.ts';
import { JOB_COUNTS, localWorkers } from '../../gateway/service/workers/worker-list.ts';
import { WAIT_BOUNDS_MS } from '../../partition/replica/jobs/job-waits.ts';
import { histogramText } from './histogram-text.ts';
import { ledPartitions, type ManagementView, type ProcessView } from './page-request.ts';
import { boundedLabels } from './user-labels.ts';

export function addWorkerMetrics(registry: Registry, view: ProcessView): void {
  new Gauge({
    name: 'millrace_workers_connected',
    help: 'Workers that ask this process for jobs, by type and protocol; a worker behind a proxy also counts at the brokers, as proxy',
    labelNames: ['type', 'protocol'],
    registers: [registry],
    collect() {
      this.reset();
      const local = view.gateway()?.workers;
      const bounded = boundedLabels();
      for (const { protocol, subscriptions } of local === undefined ? [] : localWorkers(local, { type: '', tenantIds: [] }))
        for (const { type, tenantIds } of subscriptions) this.inc({ ...bounded({ type }, tenantIds[0] ?? ''), protocol });
    },
  });
}

export function addBacklogMetrics(registry: Registry, view: ManagementView): void {
  new Gauge({
    name: 'millrace_jobs_open',
    help: 'Jobs that are not finished, by type and state: waiting, running, sleeping, backing_off or suspended',
    labelNames: ['type', 'state'],
    registers: [registry],
    async collect() {
      const counts = await countJobs(view.readModel(), '', { partitions: ledPartitions(view) });
      this.reset();
      const bounded = boundedLabels();
      for (const one of isProblem<Refusal>(counts) ? [] : counts)
        for (const name of JOB_COUNTS)
          this.inc({ ...bounded({ type: one.type }, one.tenantId), state: name === 'backingOff' ? 'backing_off' : name }, one[name]);
    },
  });
}

export function addRunMetrics(registry: Registry, view: ManagementView): void {
  new Gauge({
    name: 'millrace_runs',
    help: 'Runs by type and state, as in runs.count: delayed, waiting, running, sleeping, retrying or failed',
    labelNames: ['type', 'state'],
    registers: [registry],
    async collect() {
      const [model, options] = [view.readModel(), { partitions: ledPartitions(view) }];
      const [jobs, runs] = await Promise.all([
        model?.statistics('jobs', { withLeases: true }, options),
        model?.statistics('runTypes', {}, options),
      ]);
      this.reset();
      if (jobs === undefined || runs === undefined || isProblem(jobs) || isProblem(runs)) return;
      const bounded = boundedLabels();
      for (const { counts, runs: own } of countRunTypes(jobs.items, runs.items))
        for (const state of COUNTED_STATES)
          this.inc({ ...bounded({ type: own.type }, own.tenantId), state: state.toLowerCase() }, counts[state]);
    },
  });
  new Counter({
    name: 'millrace_runs_failed_total',
    help: 'Runs that have ended as failed, by type; those with an incident are in millrace_incidents_open',
    labelNames: ['type'],
    registers: [registry],
    collect() {
      this.reset();
      for (const [type, count] of view.failedRuns ?? []) this.inc({ type }, count);
    },
  });
  new Counter({
    name: 'millrace_jobs_no_fitting_worker_total',
    help: 'How often a job was postponed because a worker could not continue its journal, by type',
    labelNames: ['type'],
    registers: [registry],
    collect() {
      this.reset();
      for (const [type, count] of view.unfitJobs ?? []) this.inc({ type }, count);
    },
  });
  new Gauge({
    name: 'millrace_failed_runs_used_ratio',
    help: 'Size of the failed runs that the partition keeps, as a fraction of their limit; reported by the leader',
    labelNames: ['partition'],
    registers: [registry],
    collect() {
      this.reset();
      for (const partition of view.partitions()) {
        const share = partition.failedRunUse?.();
        if (share !== undefined) this.set({ partition: String(partition.id) }, share);
      }
    },
  });
}

const JOB_WAIT = {
  name: 'millrace_job_wait_seconds',
  help: "Time from a job's creation until its leader gives it to a worker, by type; jobs that have failed or slept are left out",
  label: 'type',
  boundsMs: WAIT_BOUNDS_MS,
};

/** The histogram of the waits of jobs. Its samples name job types, so not every caller gets them. */
export function jobWaitText(view: ManagementView, showsTypes: boolean): string {
  return histogramText(JOB_WAIT, (showsTypes ? view.jobWaits?.byType : undefined) ?? []);
}
