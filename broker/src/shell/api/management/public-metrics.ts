/** What a scrape without credentials may see of the metrics. */
import { hostname as machineName } from 'node:os';
import type { AccessSettings } from '../../access/access-file.ts';

/** A sample with the label `process`, or of a job type. */
const OF_A_PROCESS = /^(?:\w+\{(?:\w+="(?:[^"\\\n]|\\.)*",)*process="|millrace_(?:limit_|workers_|jobs_open)).*\n/gm;

/** Whether the names of processes and job types are for everybody who reaches the port. */
export function areProcessMetricsPublic({ publicMetrics, rules }: AccessSettings, isMultiTenant: boolean): boolean {
  return publicMetrics ?? (!isMultiTenant && rules.every(({ processes, tenants }) => processes === undefined && tenants === undefined));
}

/** Removes the samples that name a process from metrics in the text format of Prometheus. */
export function withoutProcessSamples(text: string): string {
  return text.replace(OF_A_PROCESS, '');
}

/** Names by which Prometheus in a container or a mesh reaches this machine, and which nobody on the internet can own. */
export function isScrapeName(hostname: string): boolean {
  return !hostname.includes('.') || /\.(internal|svc|cluster\.local)$/.test(hostname) || hostname === machineName().toLowerCase();
}
