/** Catches the mistake `use: [retry]` for `use: [retry()]`. The factory would be called as an interceptor, and fail every job. */
import { circuitBreaker } from './circuit-breaker.ts';
import { crashBarrier } from './crash-barrier.ts';
import { deadLetter } from './dead-letter.ts';
import { idempotency } from './idempotency.ts';
import { jobMetrics } from './job-metrics.ts';
import { leaseRenewal } from './lease-renewal.ts';
import { loggingContext } from './logging-context.ts';
import { rateLimit } from './rate-limit.ts';
import { retry } from './retry.ts';
import { timeOut } from './time-out.ts';
import { tracing } from './tracing.ts';
import { validation } from './validation.ts';

const factories = {
  circuitBreaker,
  crashBarrier,
  deadLetter,
  idempotency,
  jobMetrics,
  leaseRenewal,
  loggingContext,
  rateLimit,
  retry,
  timeOut,
  tracing,
  validation,
};

export function refuseUncalled(interceptors: readonly unknown[]): void {
  for (const [name, factory] of Object.entries(factories))
    if (interceptors.includes(factory))
      throw new TypeError(`Expected an interceptor, but got the function ${name}, which makes one. Call it: ${name}(...)`);
}
