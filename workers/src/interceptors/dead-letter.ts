/**
 * Hands jobs that are about to run out of retries to a sink first. A job keeps one retry when the
 * sink fails, so that none is lost.
 */

import { checkNames, type NamesOf } from '@millrace/client/internal';
import type { AttemptScope } from '../execution/attempt.ts';
import { afterHandler } from '../execution/callback-clock.ts';
import { messageOf } from '../job/errors.ts';
import { settle } from '../job/handler.ts';
import type { Job } from '../job/job.ts';
import { concealed } from '../job/job-codec.ts';
import { asIncident, followsSuccess, mustRaiseIncident, type Outcome, outcome } from '../job/outcome.ts';
import { passedOn } from '../job/unopened.ts';
import type { Duration } from '../time/duration.ts';
import { builtIn, type Interceptor } from './interceptor.ts';

/** A job that has used up its retries. */
export interface DeadLetter {
  /**
   * With a codec, its encrypted and offloaded variables are still encoded. `codec.decode` reads them, and a client with the codec can
   * enqueue them again as they are.
   */
  readonly job: Job;
  readonly message: string;
  readonly cause: unknown;
  /** Times this process tried it. */
  readonly attempts: number;
}

/** Where dead letters go. */
export interface DeadLetterOptions {
  /**
   * Stores the job. The broker gets the failure only after this has resolved. The same job may come
   * twice.
   */
  readonly sink: (letter: DeadLetter) => Promise<void> | void;
  /** What becomes of the job then; default the failure as it was, an incident. */
  readonly then?: (letter: DeadLetter) => Outcome;
  /** Wait before a job whose sink failed comes again; default '30s'. */
  readonly sinkBackoff?: Duration;
}

const optionNames: NamesOf<DeadLetterOptions> = { sink: true, then: true, sinkBackoff: true };

/**
 * Hands each job that is about to run out of retries to a sink. A job that keeps crashing its workers never gets there: the broker
 * ends it after `maxLostLeases`.
 *
 * @example
 * const sink = ({ job, message }: DeadLetter) => table.insert({ key: job.key, message });
 * worker({ use: [deadLetter({ sink })] });
 */
export function deadLetter(options: DeadLetterOptions): Interceptor {
  checkNames('options of deadLetter', options, optionNames);
  return builtIn('dead-letter', async (job, ctx, next, scope) => {
    const result = await next(ctx);
    if (result.kind !== 'fail' || (result.retries ?? job.retries - 1) > 0 || mustRaiseIncident(result)) return result;
    const message = scope?.codec ? concealed(result.message, scope.codec) : result.message;
    const letter: DeadLetter = { job: asSent(job, scope), message, cause: result.cause, attempts: ctx.attempt };
    try {
      await afterHandler(scope, 'the sink of deadLetter', async () => {
        if (scope?.sealedVariables) await scope.codec?.markDeadLetter?.(scope.sealedVariables);
        await settle(options.sink(letter));
      });
    } catch (error) {
      ctx.log.error('dead letter not taken', { code: 'worker-dead-letter-failed', jobKey: job.key, error: messageOf(error) });
      // The handler has succeeded, but its result was unusable. Force an incident, which keeps the job without repeating the work.
      if (followsSuccess(result)) return asIncident({ ...result });
      return outcome.fail(result.message, { retries: 1, backoff: options.sinkBackoff ?? '30s', cause: result.cause });
    }
    return options.then?.(letter) ?? result;
  });
}

/** The job with its variables still encoded. A sink stores what it gets, so it must not see decrypted values. */
function asSent(job: Job, scope: AttemptScope | undefined): Job {
  try {
    const variables = scope?.sealedVariables ? (withBinaryFlagged(scope.sealedVariables) as Job['variables']) : passedOn(job.variables);
    return variables === job.variables ? job : { ...job, variables };
  } catch {
    // The variables could not be parsed.
    return job;
  }
}

/**
 * Adds the flag `encoded` to inline binary values. Without it, a client that enqueues the variables again would treat their encoded form as
 * plain data. See "Variables that are encoded already" in docs/reference/codec-format.md.
 */
function withBinaryFlagged(part: unknown, name = ''): unknown {
  if (typeof part !== 'object' || part === null) return part;
  if (Array.isArray(part)) return part.map((item) => withBinaryFlagged(item));
  if (name === 'millrace:codec') return 'subject' in part || 'object' in part ? part : { ...part, encoded: true };
  return Object.fromEntries(Object.entries(part).map(([member, value]) => [member, withBinaryFlagged(value, member)]));
}
