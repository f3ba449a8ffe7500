/** Calls code that only watches jobs, such as a recorder of metrics. Its errors must not change an outcome. */
import { sdkFields } from '../execution/job-reporter.ts';
import { isThenable } from '../job/handler.ts';
import type { Logger } from '../telemetry/log.ts';

/** Logs what `call` throws or rejects with, and does not wait for it. */
export function observe(ctx: { readonly log: Logger }, observer: string, call: () => unknown): void {
  const warn = (error: unknown): void => ctx.log.warn('observer failed', sdkFields({ code: 'worker-observer-failed', observer, error }));
  try {
    const result = call();
    if (isThenable(result)) result.then(undefined, warn);
  } catch (error) {
    warn(error);
  }
}
