/** Limits the wait for a result on the job stream by time and by a signal. */
import { asGatewayError, type CallLimits, GatewayError } from './gateway.ts';
import { InFlight } from './in-flight.ts';
import type { Timing } from './timing.ts';

type Reject = (error: GatewayError) => void;

/**
 * Those who wait, by the signal that ends their wait. A busy worker starts thousands of waits a
 * second with the same signal, so each signal gets one listener for all of them.
 */
const waitingBySignal = new WeakMap<AbortSignal, InFlight<number, Reject>>();
let lastWait = 0;

function waitingFor(signal: AbortSignal): InFlight<number, Reject> {
  const known = waitingBySignal.get(signal);
  if (known) return known;
  const waiting = new InFlight<number, Reject>();
  waitingBySignal.set(signal, waiting);
  const abort = () => {
    for (const reject of waiting.values()) reject(new GatewayError('CANCELLED', 'The worker has stopped waiting for the result'));
  };
  signal.addEventListener('abort', abort, { once: true });
  return waiting;
}

/**
 * Ends as `result` does, or with DEADLINE_EXCEEDED or CANCELLED when the time or the signal ends
 * the wait before. Rejects with a `GatewayError` only.
 */
export function waitForResult(result: Promise<void>, { deadlineMs, signal }: CallLimits, timing: Timing): Promise<void> {
  return new Promise((resolve, reject) => {
    const waiting = signal && waitingFor(signal);
    const wait = ++lastWait;
    const forget = () => {
      cancelTimer();
      waiting?.delete(wait);
    };
    const fail = (error: GatewayError) => {
      forget();
      reject(error);
    };
    const cancelTimer = timing.after(deadlineMs, () =>
      fail(new GatewayError('DEADLINE_EXCEEDED', `No result came within ${deadlineMs} ms`)),
    );
    waiting?.set(wait, fail);
    result.then(
      () => {
        forget();
        resolve();
      },
      (error: unknown) => fail(asGatewayError(error)),
    );
  });
}
