/**
 * Prometheus metrics of the concurrency and rate limits of job types. Only the leader of a partition reports it, so a sum over all brokers
 * is right.
 */
import { Gauge, type Registry } from '@prometheus-io/client';
import { LENDER_PARTITION_ID, type LimitUse } from '../../../core/protocol/values/job-limit.ts';
import { labelText } from '../../platform/label-text.ts';
import type { ManagementView } from './page-request.ts';

/** Reads one value; undefined for no sample. `isLender`: this is partition 1, which owns the limit and lends permits to the others. */
type Read = (use: LimitUse, isLender: boolean) => number | undefined;

const gauges: Readonly<Record<string, readonly [help: string, read: Read]>> = {
  running_jobs: ['Running jobs of a job type that has a limit', ({ running }) => running],
  waiting_jobs: ['Jobs of a limited job type that are held back by the limit or wait for a worker', ({ waiting }) => waiting],
  concurrency: [
    'The concurrency of a limit, for the type or for each key; reported for partition 1 only',
    ({ concurrency }, isLender) => (isLender && concurrency > 0 ? concurrency : undefined),
  ],
  rate_per_second: [
    'The rate of a limit, for the type or for each key; reported for partition 1 only',
    ({ rateCount, ratePeriodMs }, isLender) => (isLender && rateCount > 0 ? (rateCount * 1000) / ratePeriodMs : undefined),
  ],
};

export function addLimitMetrics(registry: Registry, view: ManagementView): void {
  for (const [name, [help, read]] of Object.entries(gauges))
    new Gauge({
      name: `millrace_limit_${name}`,
      help,
      labelNames: ['partition', 'type'],
      registers: [registry],
      collect() {
        this.reset();
        for (const partition of view.partitions())
          for (const use of partition.limitUse?.() ?? []) {
            const value = read(use, partition.id === LENDER_PARTITION_ID);
            if (value !== undefined) this.set({ partition: String(partition.id), type: labelText(use.type) }, value);
          }
      },
    });
}
