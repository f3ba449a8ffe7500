/** Puts a codec around all other interceptors: they see plain values, and no outcome leaves without being encoded. */
import type { JobCodec, VariableCodec } from '@millrace/client';
import { codecFailure } from '../errors.ts';
import { builtIn, type Conversion, type Interceptor } from '../interceptor.ts';
import { type Outcome, outcome, outcomeOfError } from '../outcome.ts';

/** `declared`: see `openJob`. */
export function codecInterceptor(codec: VariableCodec, declared: readonly string[] | undefined): Interceptor {
  const convert: Conversion = async (job, scope) => {
    const own = scope?.codec as JobCodec;
    try {
      Object.defineProperty(job, 'variables', {
        value: await own.decode(job.variables),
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
      const own = codec.openJob(declared);
      Object.assign(scope ?? {}, { codec: own });
      // The variables come first, since the journal is sealed for their subject.
      const refusal = (await convert(job, scope)) ?? (await scope?.readJournal?.());
      if (refusal) return refusal;
      const end = await next(ctx);
      return encoded(end, own).catch((error: unknown) => {
        const failure = outcomeOfError(codecFailure(own, error));
        if (end.kind !== 'fail' || failure.kind !== 'fail') return failure;
        return { ...end, variables: undefined, message: `${end.message}. Its variables were left out: ${failure.message}` };
      });
    },
    convert,
  );
}

async function encoded(end: Outcome, codec: JobCodec): Promise<Outcome> {
  if (end.kind === 'giveBack' || end.kind === 'later') return end;
  const variables = typeof end.variables === 'object' && end.variables !== null ? await codec.encode(end.variables) : undefined;
  if (end.kind === 'fail' && codec.isFinal(end.cause)) return { ...end, variables, retries: 0 };
  if (end.kind !== 'complete' || !end.result || !('activateElements' in end.result)) return { ...end, variables };
  const elements = (end.result.activateElements ?? []).map(async (one) => ({ ...one, variables: await codec.encode(one.variables ?? {}) }));
  return outcome.complete(variables, { ...end.result, activateElements: await Promise.all(elements) });
}
