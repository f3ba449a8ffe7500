/**
 * The outermost interceptor of a worker with a codec, which encrypts ("seals") values and moves large ones to an object store. It decodes
 * the job's variables and its journal of durable steps on the way in, and encodes the outcome on the way out. So all other interceptors see
 * plain values.
 */

import type { JobCodec, VariableCodec } from '@millrace/client';
import { type AttemptScope, isFinished } from '../execution/attempt.ts';
import { afterHandler, beforeHandler } from '../execution/callback-clock.ts';
import { failureOfEncoding, storeResult, storeRetriesOf } from '../execution/store-result.ts';
import type { JobContext } from '../job/context.ts';
import { codecFailure, failureOf } from '../job/errors.ts';
import { clients, codecs, concealed, withTexts, withVariables } from '../job/job-codec.ts';
import { type Outcome, outcomeOfError } from '../job/outcome.ts';
import { builtIn, type Conversion, type Interceptor } from './interceptor.ts';

/**
 * `declared` lists the variables that the task fetches: empty for all, undefined if it does not say. `isSent` means that the outcome leaves
 * the process, so its error messages may be encrypted and not only redacted.
 */
export function codecInterceptor(codec: VariableCodec, declared: readonly string[] | undefined, isSent = true): Interceptor {
  const convert: Conversion = async (job, scope) => {
    const own = scope?.codec as JobCodec;
    codecs.set(job, own);
    try {
      Object.defineProperty(job, 'variables', {
        value: await beforeHandler(scope, 'the codec', () => own.decode(job.variables)),
        enumerable: true,
        configurable: true,
        writable: true,
      });
      return undefined;
    } catch (error) {
      return outcomeOfError(codecFailure(own, error));
    }
  };
  return builtIn(
    'crash-barrier',
    async (job, ctx, next, scope) => {
      const own = codec.openJob(declared, job.tenantId, scope?.gateway && clients.get(scope.gateway));
      Object.assign(scope ?? {}, { codec: own, sealedVariables: job.variables });
      // Decode the variables first: they name the data subject, such as a customer, whose key encrypts the journal.
      const refusal = (await convert(job, scope)) ?? (await beforeHandler(scope, 'the codec', () => scope?.readJournal?.()));
      if (refusal) return refusal;
      return withTexts(await encoded(await next(ctx), own, ctx, scope), (text) => (isSent ? concealed(text, own) : own.redact(text)));
    },
    convert,
  );
}

async function encoded(own: Outcome, codec: JobCodec, ctx: JobContext, scope: AttemptScope | undefined): Promise<Outcome> {
  const end = own.kind === 'fail' && codec.isFinal(own.cause) ? { ...own, retries: 0 } : own;
  try {
    const write = () => afterHandler(scope, 'the codec', () => withVariables(end, (variables) => codec.encode(variables)));
    const written = await storeResult(write, isFinished(end) ? storeRetriesOf(ctx, scope) : undefined);
    if (written.kind === 'error') codec.checkKeys?.([written.code], written.variables);
    return written;
  } catch (error) {
    if (end.kind !== 'fail') return failureOfEncoding(codec, error);
    return { ...end, variables: undefined, message: `${end.message}. Its variables were left out: ${failureOf(error)}` };
  }
}
