/** Turns every error that is thrown inside it into a failure of the job, and reports it. */

import { checkNames, type NamesOf } from '@millrace/client/internal';
import { isError } from '../job/errors.ts';
import type { Job } from '../job/job.ts';
import { outcomeOfError } from '../job/outcome.ts';
import { builtIn, type Interceptor } from './interceptor.ts';
import { observe } from './observe.ts';

/** What to do with a crash, beside failing the job. */
export interface CrashBarrierOptions {
  /** Told of each error that is none of `BpmnError`, `Retryable`, `NonRetryable`. */
  readonly onCrash?: (error: unknown, job: Job) => void;
}

const chosen: ReadonlySet<string> = new Set(['BpmnError', 'Retryable', 'NonRetryable']);

const optionNames: NamesOf<CrashBarrierOptions> = { onCrash: true };

/**
 * Reports errors that no handler chose to throw. The job fails as it would without the interceptor.
 *
 * @example
 * worker({ use: [crashBarrier({ onCrash: (error, job) => alerts.send(job.type, error) })] });
 */
export function crashBarrier(options: CrashBarrierOptions = {}): Interceptor {
  checkNames('options of crashBarrier', options, optionNames);
  const { onCrash } = options;
  return builtIn('crash-barrier', async (job, ctx, next) => {
    try {
      const result = await next(ctx);
      if (result.kind === 'fail' && isError(result.cause) && !chosen.has(result.cause.name))
        observe(ctx, 'onCrash', () => onCrash?.(result.cause, job));
      return result;
    } catch (error) {
      observe(ctx, 'onCrash', () => onCrash?.(error, job));
      return outcomeOfError(error);
    }
  });
}
