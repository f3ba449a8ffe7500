/**
 * Makes the job's fields known to every line that is logged while its handler runs, by Node's
 * AsyncLocalStorage.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { LogFields } from '../telemetry/log.ts';
import { builtIn, type Interceptor } from './interceptor.ts';

const current = new AsyncLocalStorage<LogFields>();

/**
 * The fields of the job whose handler is running here; undefined outside of handlers.
 *
 * @example
 * const log = pino({ mixin: () => jobFields() ?? {} });
 * worker({ use: [loggingContext()] });
 */
export function jobFields(): LogFields | undefined {
  return current.getStore();
}

/** Makes the job's fields available to `jobFields()` while its handler runs. */
export function loggingContext(): Interceptor {
  return builtIn('log-context', (job, ctx, next) => {
    const fields = {
      jobKey: job.key,
      type: job.type,
      processId: job.processId,
      processInstanceKey: job.processInstanceKey,
      elementId: job.elementId,
      tenantId: job.tenantId,
      cluster: ctx.cluster,
      attempt: ctx.attempt,
    };
    return current.run(fields, () => next(ctx));
  });
}
