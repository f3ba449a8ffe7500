/** Deadlines and abort signals of calls. Every wait ends, and leaves no listener behind. */
import { setTimeout as wait } from 'node:timers/promises';
import { MillraceError } from '../errors/errors.ts';

/** Longest time of a timer, ms. Node fires one of 2^31 ms at once, and gRPC rounds a deadline up for the timer of the server. */
const TIMER_MS_MAX = 2 ** 31 - 60_000;

/** Limits a time to what a timer can wait: almost 25 days. */
export function timerMs(spanMs: number): number {
  return Math.min(spanMs, TIMER_MS_MAX);
}

/** A signal with a function that removes it from the signals it follows. */
export interface CombinedSignal {
  readonly signal: AbortSignal;
  readonly release: () => void;
}

/**
 * Combines two signals: the result is aborted when one of them is. `release` must be called at the
 * end of the wait, because `clientSignal` lives as long as the client and would collect listeners.
 */
export function anySignal(callSignal: AbortSignal | undefined, clientSignal: AbortSignal): CombinedSignal {
  if (callSignal === undefined) return { signal: clientSignal, release: () => {} };
  const controller = new AbortController();
  const abort = () => controller.abort();
  if (callSignal.aborted || clientSignal.aborted) abort();
  callSignal.addEventListener('abort', abort, { once: true });
  clientSignal.addEventListener('abort', abort, { once: true });
  return {
    signal: controller.signal,
    release() {
      callSignal.removeEventListener('abort', abort);
      clientSignal.removeEventListener('abort', abort);
    },
  };
}

/** Waits between two attempts. Rejects when the call is aborted or the client closes. */
export async function pauseCall(spanMs: number, callSignal: AbortSignal | undefined, clientSignal: AbortSignal): Promise<void> {
  const { signal, release } = anySignal(callSignal, clientSignal);
  try {
    await wait(timerMs(spanMs), undefined, { signal });
  } finally {
    release();
  }
}

/** What a call waits for before it is sent. */
const OVERDUE = {
  connection: 'Expected a connection in time, but there was none',
  token: 'Expected an access token in time, but there was none. Check the token endpoint or the function in auth',
  headers: 'Expected the headers in time, but their function has not returned',
} as const;

/**
 * Waits for a value until a moment (ms since the epoch) or until the signal is aborted. A value
 * that is no promise is returned at once. Rejects with DEADLINE_EXCEEDED or CANCELLED, both
 * `notWritten`: callers use it only before they send.
 */
export function withDeadline<T>(
  value: T | Promise<T>,
  untilMs: number,
  signal: AbortSignal | undefined,
  awaited: keyof typeof OVERDUE = 'connection',
): T | Promise<T> {
  return value instanceof Promise ? raceDeadline(value, untilMs, signal, OVERDUE[awaited]) : value;
}

async function raceDeadline<T>(promise: Promise<T>, untilMs: number, signal: AbortSignal | undefined, overdue: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  let onAbort = () => {};
  const stopped = new Promise<never>((_resolve, reject) => {
    const fail = (code: 'DEADLINE_EXCEEDED' | 'CANCELLED', reason: string) =>
      reject(new MillraceError(code, reason, { details: { reason, notWritten: true } }));
    const onTimeout = () => fail('DEADLINE_EXCEEDED', overdue);
    timer = setTimeout(onTimeout, timerMs(Math.max(0, untilMs - Date.now())));
    onAbort = () => fail('CANCELLED', 'Expected to finish the call, but its signal was aborted');
    if (signal?.aborted) onAbort();
    signal?.addEventListener('abort', onAbort, { once: true });
  });
  try {
    return await Promise.race([promise, stopped]);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', onAbort);
  }
}
