/**
 * Reports the start and the end of each handler to a recorder, for Prometheus or any other library.
 */

import type { Outcome } from '../job/outcome.ts';
import { realTiming, type Timing } from '../time/timing.ts';
import { builtIn, type Interceptor } from './interceptor.ts';
import { observe } from './observe.ts';

/** Where the figures go. */
export interface JobRecorder {
  /** A handler began. */
  started(type: string, cluster: string): void;
  /** A handler has ended with this outcome, after `durationMs` milliseconds. */
  ended(type: string, cluster: string, outcome: Outcome['kind'], durationMs: number): void;
}

/**
 * Reports each handler to a recorder. An error of the recorder is logged, and does not affect the job.
 *
 * @example
 * const recorder: JobRecorder = {
 *   started: (type) => active.inc({ type }),
 *   ended: (type) => active.dec({ type }),
 * };
 * worker({ use: [jobMetrics(recorder)] });
 */
export function jobMetrics(recorder: JobRecorder, timing: Timing = realTiming): Interceptor {
  return builtIn('metrics', async (job, ctx, next) => {
    const beganAtMs = timing.now();
    observe(ctx, 'jobMetrics', () => recorder.started(job.type, ctx.cluster));
    const result = await next(ctx);
    observe(ctx, 'jobMetrics', () => recorder.ended(job.type, ctx.cluster, result.kind, timing.now() - beganAtMs));
    return result;
  });
}
