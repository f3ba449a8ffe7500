/** Ends the job of an HTTP task as its headers say: `resultVariable`, `resultExpression`, `errorExpression` and `retryBackoff`. */

import { isDeepStrictEqual } from 'node:util';
import { exponentialBackoffMs, readDurationMs } from '@millrace/client/internal';
import { type Job, NonRetryable, type Outcome, outcome } from '@millrace/worker';
import { HeaderExpression } from './header-expression.ts';
import type { HttpResponse, Readings } from './response.ts';
import { PUBLIC_SECRETS } from './secrets.ts';
import { isFromTemplate } from './settings.ts';
import { isObject, type Members, textOf } from './values.ts';

/** A failed call, without secrets. */
export interface Failure {
  readonly code: string;
  /** Default: the same. */
  readonly camundaCode?: string;
  readonly message: string;
  readonly response?: object;
  readonly isPermanent: boolean;
}

/** A response of any status, in two versions: `strict` is redacted of all that may be a secret, `lenient` only of certain secrets. */
export interface Answer extends Readings {
  /** Method and URL, for messages. */
  readonly request: string;
}

/** An expression has the body if it names it, or takes the response as a whole. */
const READS_BODY = /\bbody\b|\bresponse\b(?!\s*\.\s*(?:status|reason|headers)\b)/;
const OWN_CODES = /\b(?:TIMEOUT|CONNECTION_FAILED)\b/;
const CAMUNDA_CODES = /\b(?:408|SSL_HANDSHAKE_FAILED)\b/;

/** The headers of a job, compiled. */
export class JobEnding {
  readonly #job: Job;
  readonly #result: HeaderExpression;
  readonly #error: HeaderExpression;
  readonly #backoff: { readonly backoff?: number };
  /** From -1 to 1. It is drawn once, so that the outcomes for the strict and the lenient version of a response can be compared. */
  readonly #jitter = Math.random() * 2 - 1;

  /** Throws NonRetryable for a header that is not valid. Create it before the call, which may not be safe to repeat. */
  constructor(job: Job) {
    this.#job = job;
    this.#result = new HeaderExpression(job, 'result');
    this.#error = new HeaderExpression(job, 'error');
    const backoff = job.headers['retryBackoff']?.trim();
    this.#backoff = backoff ? { backoff: millisecondsOf("the header 'retryBackoff'", backoff) } : {};
  }

  /** Whether the body of a response can change the outcome. */
  get readsBody(): boolean {
    return Boolean(this.#job.headers['resultVariable']?.trim()) || READS_BODY.test(`${this.#result.text} ${this.#error.text}`);
  }

  /**
   * The outcome for a response. If its two versions lead to different outcomes, the result depends on a value that may be a secret. Keeping
   * that value could leak it, and redacting it could corrupt data, so the job fails.
   */
  ofAnswer({ strict, lenient, request }: Answer): Outcome {
    const message = `${request} answered ${strict.status} ${strict.reason}`.trim();
    const failureOf = (response: HttpResponse): Failure => ({ code: `${response.status}`, message, response, isPermanent: false });
    const decide = (response: HttpResponse): Outcome | undefined =>
      response.status < 400 ? this.#ofSuccess(response) : this.#ofError(failureOf(response));
    const decided = decide(strict);
    if (isDeepStrictEqual(strict, lenient) || isDeepStrictEqual(decided, unlessRefused(decide, lenient)))
      return decided ?? this.#failed(failureOf(strict));
    const remedy = `leave it out of the result, or name the secret in the worker's ${PUBLIC_SECRETS} if it need not be hidden`;
    return this.ofFailure({
      code: 'SECRET_IN_RESPONSE',
      message: `${message}. Expected a result without secrets, but a value in it equals a short secret of the task, maybe by chance: ${remedy}`,
      isPermanent: true,
    });
  }

  /** The outcome for a call that has failed. */
  ofFailure(failure: Failure): Outcome {
    return this.#ofError(failure) ?? this.#failed(failure);
  }

  #ofSuccess(response: HttpResponse): Outcome {
    const name = this.#job.headers['resultVariable']?.trim();
    const variables = { ...(name ? { [name]: response } : {}), ...this.#result.evaluate({ ...response, response }) };
    return this.#decided({ ...response, ...variables, response }) ?? outcome.complete(variables);
  }

  /** Millrace and Camunda name some failures differently (TIMEOUT and 408), so the expression gets the codes that it was written for. */
  #ofError(failure: Failure): Outcome | undefined {
    const { text } = this.#error;
    const isForCamunda = !OWN_CODES.test(text) && (CAMUNDA_CODES.test(text) || isFromTemplate(this.#job));
    return this.#decided({ error: errorOf({ ...failure, code: (isForCamunda ? failure.camundaCode : undefined) ?? failure.code }) });
  }

  #failed(failure: Failure): Outcome {
    return outcome.fail(failure.message, {
      variables: { error: errorOf(failure) },
      ...(failure.isPermanent ? { retries: 0 } : this.#backoff),
    });
  }

  /** What the error expression makes of it; undefined if it gives null or an empty context. */
  #decided(scope: Members): Outcome | undefined {
    const decision = this.#error.evaluate({ ...scope, job: { retries: this.#job.retries } });
    if (Object.keys(decision).length === 0) return undefined;
    const { errorType, retries } = decision;
    const code = textOf(decision['errorCode'] ?? decision['code'] ?? '');
    const message = textOf(decision['errorMessage'] ?? decision['message'] ?? code);
    const variables = isObject(decision['variables']) ? decision['variables'] : {};
    if (errorType === 'ignoreError') return outcome.complete(variables);
    if (errorType === 'bpmnError' && code !== '') return outcome.error(code, message, variables);
    if (errorType !== 'jobError')
      throw new NonRetryable('Expected the error expression to give null, bpmnError with a code, jobError or ignoreError, but it does not');
    const wait = decision['retryBackoff'] ?? decision['timeout'] ?? 'PT0S';
    const backoff = isObject(wait) ? growingBackoffMs(wait, this.#jitter) : millisecondsOf('the timeout of jobError', textOf(wait));
    return outcome.fail(message, { variables, retries: typeof retries === 'number' ? Math.max(0, Math.trunc(retries)) : 0, backoff });
  }
}

function errorOf({ code, message, response }: Failure): Members {
  return { code, message, variables: response === undefined ? {} : { response } };
}

/** Returns a failure of an expression instead of throwing it, because its message could quote a secret that it has read. */
function unlessRefused(decide: (response: HttpResponse) => Outcome | undefined, response: HttpResponse): unknown {
  try {
    return decide(response);
  } catch (error) {
    if (error instanceof NonRetryable) return error;
    throw error;
  }
}

/** Computes a call of `backoff`, with Camunda's defaults. A delay is a duration or a number of ms. */
function growingBackoffMs({ attempt, minDelay, factor, maxDelay, jitterFactor }: Members, jitter: number): number {
  const delayMs = (given: unknown): number => (typeof given === 'number' ? given : millisecondsOf('a delay of backoff', textOf(given)));
  const [minMs, maxMs] = [delayMs(minDelay ?? 50), delayMs(maxDelay ?? 5_000)];
  const [count, growth, spread] = [Number(attempt), Number(factor ?? 1.6), Number(jitterFactor ?? 0.1)];
  if (!(count >= 1 && growth > 0 && spread >= 0 && minMs <= maxMs))
    throw new NonRetryable('Expected backoff with attempt >= 1, factor > 0, jitterFactor >= 0 and minDelay <= maxDelay, but it has others');
  const ms = Math.max(minMs, exponentialBackoffMs({ firstMs: minMs, maxMs, factor: growth }, count - 1));
  return Math.max(0, Math.round(ms * (1 + spread * jitter)));
}

function millisecondsOf(what: string, text: string): number {
  const ms = readDurationMs(text);
  if (ms === undefined) throw new NonRetryable(`Expected ${what} to be a duration such as PT30S, but it is '${text}'`);
  return ms;
}
