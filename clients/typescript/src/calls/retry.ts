/** Decides whether, when and how often a failed command is sent again. */

import { invalidArgument, isTooLarge, MillraceError, withRetryable } from '../errors/errors.ts';
import type { RetryOptions } from '../options.ts';
import { parseDuration } from '../values/duration.ts';
import { checkNames, type NamesOf } from '../values/known-names.ts';
import { exponentialBackoffMs } from './backoff.ts';

/** The retry options with every default filled in. */
export interface RetryPolicy {
  /** Attempts at most, the first one included. */
  readonly attemptsMax: number;
  /** Upper bound of the first wait, ms. */
  readonly backoffMinMs: number;
  /** Upper bound of every wait, ms. */
  readonly backoffMaxMs: number;
  /** No attempt begins later than this after the first one, ms. */
  readonly budgetMs: number;
  /** The budget for a command that was never sent because no gateway was reached, ms. Undefined: the command's deadline. */
  readonly unsentBudgetMs: number | undefined;
}

/** How one command may be retried. */
export interface RetryLimits {
  readonly policy: RetryPolicy;
  /** How long one attempt may take, ms. */
  readonly deadlineMs: number;
  /** Whether the command can run twice without harm. */
  readonly idempotent: boolean;
  /** Whether the gateway holds the call on purpose, as in a long poll. Reaching the deadline of such a call is not retried. */
  readonly isLong?: boolean;
  /** Waits before the next attempt. Rejects when the command is cancelled meanwhile. */
  readonly pause: (spanMs: number) => Promise<void>;
}

/**
 * Longest wait after an attempt that reached no gateway, ms. Such an attempt costs the gateway
 * nothing, and the gateway may come back at any moment.
 */
const UNSENT_BACKOFF_MAX_MS = 1_000;

/** The policy of `retry: false`. */
const NO_RETRY: RetryPolicy = { attemptsMax: 1, backoffMinMs: 0, backoffMaxMs: 0, budgetMs: 0, unsentBudgetMs: 0 };

const OPTION_NAMES: NamesOf<RetryOptions> = {
  attempts: true,
  backoff: true,
  budget: true,
  unsentBudget: true,
};

/**
 * Fills in the defaults of RetryOptions. Throws MillraceError INVALID_ARGUMENT for a bad duration or
 * an unknown option.
 */
export function retryPolicy(options: RetryOptions | false | undefined): RetryPolicy {
  if (options === false) return NO_RETRY;
  checkOptions(options ?? {});
  return {
    attemptsMax: Math.max(1, Math.trunc(options?.attempts ?? 7)),
    backoffMinMs: Math.max(1, parseDuration(options?.backoff?.from ?? '100ms')),
    backoffMaxMs: Math.max(1, parseDuration(options?.backoff?.to ?? '5s')),
    budgetMs: parseDuration(options?.budget ?? '60s'),
    unsentBudgetMs: options?.unsentBudget === undefined ? undefined : parseDuration(options.unsentBudget),
  };
}

function checkOptions(options: RetryOptions): void {
  checkNames('options of retry', options, OPTION_NAMES);
  checkNames('backoff of retry', options.backoff ?? {}, { from: true, to: true });
  if (options.attempts !== undefined && !(options.attempts >= 1))
    throw invalidArgument(`Expected a number from 1 in 'attempts' of retry, but got ${options.attempts}`);
}

/**
 * Whether another attempt can help and can do no harm. After RESOURCE_EXHAUSTED the gateway has
 * written nothing, so every command may be sent again. After UNAVAILABLE and DEADLINE_EXCEEDED the
 * outcome is unknown, so only idempotent commands may, and those that were never sent.
 */
export function mayRetry(error: MillraceError, idempotent: boolean): boolean {
  switch (error.code) {
    case 'RESOURCE_EXHAUSTED':
      return !isTooLarge(error);
    case 'UNAVAILABLE':
    case 'DEADLINE_EXCEEDED':
      return idempotent || error.details.notWritten === true;
    default:
      return false;
  }
}

/**
 * The wait after attempt number `attempt` (from 1), ms. It is a random part of a bound that doubles
 * with each attempt ("full jitter"), so that many clients do not come back at the same moment.
 */
export function backoffMs(policy: RetryPolicy, attempt: number, random: () => number): number {
  return Math.ceil(random() * exponentialBackoffMs({ firstMs: policy.backoffMinMs, maxMs: policy.backoffMaxMs }, attempt - 1));
}

/**
 * Runs `attempt` until it succeeds or may not be repeated. Attempts that reached no gateway do not
 * count for `attemptsMax`; they go on until `unsentBudgetMs`. Rejects with the error of the last
 * attempt, which says whether the call may be retried, how many attempts there were, and whether an
 * earlier one may have been written.
 */
export async function callWithRetries<A>(attempt: () => Promise<A>, limits: RetryLimits): Promise<A> {
  const { policy, deadlineMs, idempotent, isLong = false, pause } = limits;
  const startedAtMs = Date.now();
  let sent = 0;
  let maybeWritten = false;
  for (let attempts = 1; ; attempts += 1) {
    try {
      return await attempt();
    } catch (thrown) {
      const error = MillraceError.from(thrown);
      const isWaitOver = isLong && error.code === 'DEADLINE_EXCEEDED' && error.details.notWritten !== true;
      const retryable = mayRetry(error, idempotent && !isWaitOver);
      // DEADLINE_EXCEEDED: the attempt ended while it waited for the connection.
      const isUnsent = (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED') && error.details.notWritten === true;
      // A rate-limit refusal that names a wait does not count as an attempt. Only the time budget ends such retries.
      const { retryAfterMs = 0 } = error.details;
      if (!isUnsent && retryAfterMs === 0) sent += 1;
      const budgetMs = isUnsent ? (policy.unsentBudgetMs ?? deadlineMs) : policy.budgetMs;
      const leftMs = startedAtMs + budgetMs - Date.now();
      if (!retryable || policy.attemptsMax === 1 || sent >= policy.attemptsMax || leftMs <= retryAfterMs) {
        const details = attempts === 1 ? {} : { attempts, ...(maybeWritten ? { maybeWritten } : {}) };
        throw withRetryable(error, retryable, details);
      }
      maybeWritten ||= error.code !== 'RESOURCE_EXHAUSTED' && error.details.notWritten !== true;
      const longestMs = isUnsent ? Math.min(leftMs, UNSENT_BACKOFF_MAX_MS) : leftMs;
      await pause(Math.min(retryAfterMs + backoffMs(policy, attempts, Math.random), longestMs));
    }
  }
}
