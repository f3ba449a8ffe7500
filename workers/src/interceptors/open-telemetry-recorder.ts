/**
 * Records handlers through the OpenTelemetry metrics API, which the caller passes:
 * `jobMetrics(openTelemetryRecorder({ api }))`.
 */
import type { JobRecorder } from './job-metrics.ts';

/** Attributes of one figure. */
type Attributes = Record<string, string>;

/** The part of `@opentelemetry/api` that is used: pass the module itself. */
export interface MetricsApi {
  readonly metrics: {
    getMeter(name: string): {
      createUpDownCounter(
        name: string,
        options: { description: string; unit: string },
      ): { add(value: number, attributes: Attributes): void };
      createHistogram(
        name: string,
        options: { description: string; unit: string; advice?: { explicitBucketBoundaries: number[] } },
      ): { record(value: number, attributes: Attributes): void };
    };
  };
}

/**
 * Bucket boundaries of durations, seconds. Those of the SDK are made for milliseconds: all handlers
 * below 5 s would be in one bucket.
 */
const BOUNDARIES_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300];

/**
 * Records `millrace.jobs.active` by type and cluster, and `millrace.job.duration` in seconds, by
 * outcome too.
 *
 * @example
 * import * as api from '@opentelemetry/api';
 * worker({ use: [jobMetrics(openTelemetryRecorder({ api }))] });
 */
export function openTelemetryRecorder({ api }: { readonly api: MetricsApi }): JobRecorder {
  const meter = api.metrics.getMeter('@millrace/worker');
  const active = meter.createUpDownCounter('millrace.jobs.active', { description: 'Handlers at work', unit: '{job}' });
  const duration = meter.createHistogram('millrace.job.duration', {
    description: 'Time a handler took',
    unit: 's',
    advice: { explicitBucketBoundaries: BOUNDARIES_SECONDS },
  });
  const attributesOf = (type: string, cluster: string): Attributes => ({ 'millrace.job.type': type, 'millrace.cluster': cluster });
  return {
    started: (type, cluster) => active.add(1, attributesOf(type, cluster)),
    ended(type, cluster, outcome, durationMs) {
      active.add(-1, attributesOf(type, cluster));
      duration.record(durationMs / 1_000, { ...attributesOf(type, cluster), 'millrace.job.outcome': outcome });
    },
  };
}
