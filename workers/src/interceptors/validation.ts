/**
 * Checks the variables before the handler and its result afterwards. What does not fit fails the
 * job without retries, because a retry cannot help.
 */

import type { JobCodec, Schema } from '@millrace/client';
import { checkNames, describeIssues, type NamesOf } from '@millrace/client/internal';
import type { AttemptScope } from '../execution/attempt.ts';
import { afterHandler, beforeHandler } from '../execution/callback-clock.ts';
import { failureOfEncoding, storeResult, storeRetriesOf } from '../execution/store-result.ts';
import type { JobContext } from '../job/context.ts';
import { failureOf, readable, TimedOut } from '../job/errors.ts';
import type { Variables } from '../job/job.ts';
import { type CompleteOutcome, type Outcome, outcome, refusedResult, unstoredResult } from '../job/outcome.ts';
import { dropsOtherVariables, fieldsOf } from '../job/schema-fields.ts';
import { type BuiltIn, builtIn, type Conversion, type Interceptor } from './interceptor.ts';

/** What to check with. */
export interface ValidationOptions {
  /** Checks and converts the job's variables. */
  readonly input?: Schema | undefined;
  /** Checks and converts the variables the job is completed with. */
  readonly output?: Schema | undefined;
}

const optionNames: NamesOf<ValidationOptions> = { input: true, output: true };

/**
 * Validates variables and results by any library that implements Standard Schema.
 *
 * @example
 * worker({ use: [validation({ input: z.object({ total: z.number() }) })] });
 */
export function validation(options: ValidationOptions): Interceptor {
  checkNames('options of validation', options, optionNames);
  const { input, output } = options;
  const convert: Conversion | undefined =
    input &&
    (async (job, scope) => {
      const checked = await beforeHandler(scope, 'the input schema', () => checkedInput(input, job.variables, scope?.codec));
      if (checked.issues) {
        return outcome.fail(`Expected variables that fit the input schema, but ${describeIssues(checked.issues)}`, { retries: 0 });
      }
      // Inner layers see the same job object, so the converted variables take the place of the raw
      // ones.
      Object.defineProperty(job, 'variables', { value: checked.value, enumerable: true, configurable: true });
      return undefined;
    });
  const intercept: BuiltIn = async (job, ctx, next, scope) => {
    const refusal = convert && (await convert(job, scope));
    if (refusal) return refusal;
    const result = await next(ctx);
    return output && result.kind === 'complete' ? checkedResult(output, result, ctx, scope) : result;
  };
  return builtIn('validation', intercept, convert);
}

async function checkedInput(input: Schema, given: Variables, codec: JobCodec | undefined) {
  const variables = codec ? await loadedFor(input, given, codec) : given;
  const checked = await input['~standard'].validate(variables);
  if (!checked.issues || !('_trace' in variables)) return checked;
  // A client that traces adds this variable, and a strict schema must not refuse the job for it.
  const { _trace, ...others } = variables;
  return input['~standard'].validate(others);
}

async function checkedResult(output: Schema, result: CompleteOutcome, ctx: JobContext, scope: AttemptScope | undefined): Promise<Outcome> {
  const given = (result.variables ?? {}) as Variables;
  const codec = scope?.codec;
  let loaded = given;
  if (codec) {
    try {
      loaded = await storeResult(() => afterHandler(scope, 'the codec', () => loadedFor(output, given, codec)), storeRetriesOf(ctx, scope));
    } catch (error) {
      return failureOfEncoding(codec, error);
    }
  }
  try {
    const checked = await afterHandler(scope, 'the output schema', () => output['~standard'].validate(loaded));
    if (checked.issues) return refusedResult(`Expected a result that fits the output schema, but ${describeIssues(checked.issues)}`);
    return outcome.complete(loaded === given ? checked.value : withReferences(checked.value, loaded, given), result.result);
  } catch (thrown) {
    const error = readable(thrown);
    if (TimedOut.is(error)) return unstoredResult(error);
    return refusedResult(`Expected a result that fits the output schema, but the schema has thrown: ${failureOf(error)}`, error);
  }
}

/**
 * Loads the variables that the codec has moved to an object store, if the schema may read them. Returns the same object if there are none.
 */
async function loadedFor(schema: Schema, variables: Variables, codec: JobCodec): Promise<Variables> {
  if (!dropsOtherVariables(schema)) return codec.load(variables);
  const read = Object.fromEntries(fieldsOf(schema).flatMap((name) => (name in variables ? [[name, variables[name]]] : [])));
  const loaded = await codec.load(read);
  return loaded === read ? variables : { ...variables, ...loaded };
}

/** Puts back the object store's reference for each value that the schema left unchanged, so that the value is not uploaded again. */
function withReferences(checked: unknown, loaded: Variables, given: Variables): unknown {
  const same = Object.entries(Object(checked) as Variables).filter(([name, value]) => value === loaded[name] && value !== given[name]);
  return same.length === 0 ? checked : { ...(checked as object), ...Object.fromEntries(same.map(([name]) => [name, given[name]])) };
}
