/**
 * Compiles and evaluates the FEEL expressions in the job headers `resultExpression` and `errorExpression` of an HTTP task. They turn a
 * response into process variables or into an error, as in Camunda's REST connector.
 */
import { type ContextFunction, compileFeel, type FeelExpression } from '@millrace/broker/feel';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { type Job, NonRetryable } from '@millrace/worker';
import { isObject, type Members, mapLeaves } from './values.ts';

type Functions = Readonly<Record<string, ContextFunction>>;

/**
 * Camunda's guide and its runtime name the parameters of the error functions differently. Both sets are tried for a call with named
 * arguments.
 */
const SIGNATURES: readonly Functions[] = [
  errorFunctions('code', 'message', 'timeout'),
  errorFunctions('errorCode', 'errorMessage', 'retryBackoff'),
];
const BACKOFF: Functions = { backoff: { parameters: ['attempt', 'minDelay', 'factor', 'maxDelay', 'jitterFactor'], constants: {} } };
/**
 * These names always refer to the present call, never to job variables: a failed attempt leaves a variable `error`, and the variable `body`
 * is the request's.
 */
const RESERVED: ReadonlySet<string> = new Set(['response', 'status', 'reason', 'headers', 'body', 'error']);
/** Stands for a binary value, which FEEL lacks. An expression may test that it exists, but not pass it on. */
const BINARY = '<millrace:binary>';

export class HeaderExpression {
  /** Empty if the task has none. */
  readonly text: string;
  readonly #job: Job;
  readonly #kind: string;
  readonly #variants: readonly FeelExpression[];

  /** Throws NonRetryable if the header is not valid. */
  constructor(job: Job, kind: 'result' | 'error') {
    const header = `${kind}Expression`;
    const text = job.headers[header] ?? '';
    this.text = /^\s*=?\s*$/.test(text) ? '' : text;
    this.#job = job;
    this.#kind = kind;
    if (/\bcreateDocument\s*\(/.test(text))
      throw new NonRetryable(`Expected the header '${header}' without createDocument, but it has it: Millrace has no document store`);
    // Define `backoff` only if the expression calls it, because the function would hide a variable of that name.
    const more = kind === 'error' && /\bbackoff\s*\(/.test(text) ? BACKOFF : {};
    this.#variants = (this.text === '' ? [] : SIGNATURES.slice(0, kind === 'error' ? undefined : 1)).map((functions) => {
      const expression = compileFeel(text, { ...functions, ...more });
      if ('problem' in expression) throw new NonRetryable(`The header '${header}' is not valid FEEL. ${expression.problem}`);
      return expression;
    });
  }

  /** The context that it gives. Null counts as an empty one. Throws NonRetryable. */
  evaluate(scope: Members): Members {
    const { variables: ofJob } = this.#job;
    // Reading an encrypted variable without a codec throws, so only the variables that the expression names are read.
    const isRead = (name: string): boolean => !RESERVED.has(name) && this.#variants.some(({ names }) => names.has(name));
    const read = Object.keys(ofJob).filter((name) => isRead(name) && !Object.hasOwn(scope, name));
    const visible = [...read.map((name) => [name, ofJob[name]] as const), ...Object.entries(scope)];
    let unknown: string | undefined;
    for (const expression of this.#variants) {
      const variables = Object.fromEntries(visible.filter(([name]) => expression.names.has(name)));
      const result = expression.evaluate(stringifyJson(mapLeaves(variables, intoFeel)) ?? '{}');
      if ('problem' in result) throw new NonRetryable(`The ${this.#kind} expression failed. ${result.problem}`);
      // A misspelt function gives null, which would pass for success.
      unknown = result.warnings.find((warning) => warning.includes('NO_FUNCTION_FOUND'));
      if (unknown !== undefined) continue;
      if (result.json.includes(BINARY))
        throw new NonRetryable(`Expected the ${this.#kind} expression to copy no binary value, but it does: use an output mapping`);
      const value = mapLeaves(parseJson(result.json), outOfFeel) ?? {};
      if (isObject(value)) return value;
      throw new NonRetryable(`Expected the ${this.#kind} expression to give a context or null, but it gives ${result.json.slice(0, 100)}`);
    }
    if (unknown !== undefined) throw new NonRetryable(`The ${this.#kind} expression failed. ${unknown}`);
    return {};
  }
}

function errorFunctions(code: string, message: string, wait: string): Functions {
  return {
    bpmnError: { parameters: [code, message, 'variables'], constants: { errorType: 'bpmnError' } },
    jobError: { parameters: [message, 'variables', 'retries', wait], constants: { errorType: 'jobError' } },
    ignoreError: { parameters: ['variables'], constants: { errorType: 'ignoreError' } },
  };
}

/** FEEL writes only the lower 64 bits of a whole number such as 1e30. Given with all its digits, it passes the number on as it is. */
function intoFeel(leaf: unknown): unknown {
  if (leaf instanceof Uint8Array) return BINARY;
  return typeof leaf === 'number' && Number.isFinite(leaf) && Math.abs(leaf) >= 2 ** 63 ? BigInt(leaf) : leaf;
}

function outOfFeel(leaf: unknown): unknown {
  return typeof leaf === 'bigint' && (leaf >= 2n ** 64n || leaf < -(2n ** 63n)) ? Number(leaf) : leaf;
}
