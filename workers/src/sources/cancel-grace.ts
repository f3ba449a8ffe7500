/**
 * Cancels a poll or push stream gently when the worker stops fetching. A job that the broker sends to a cancelled call is never received,
 * and stays leased until its lease expires.
 */
import type { Cancel, Timing } from '../time/timing.ts';
import type { SourceContext } from './source.ts';

/** Time for jobs that are on their way to arrive, and then for the cancellation to reach the gateway, in milliseconds. */
const GRACE_MS = 100;
const NOTICE_MS = 50;
/** These times pass in steps. After the process has stood still, a single timer would fire before the sockets are read. */
const STEP_MS = 10;

/**
 * Calls `cancelCall` after the grace period. Until shortly after that, commands that make a job available again are held back, because the
 * broker could send the job to this very call. Call the returned function if the call ends by itself first.
 */
export function cancelAfterGrace({ timing, cluster }: SourceContext, cancelCall: () => void): Cancel {
  const release = cluster.holdReturns();
  let isCancelled = false;
  const cancelTimer = afterSteps(timing, GRACE_MS, () => {
    isCancelled = true;
    afterSteps(timing, NOTICE_MS, release);
    cancelCall();
  });
  return () => {
    cancelTimer();
    if (!isCancelled) release();
  };
}

function afterSteps(timing: Timing, delayMs: number, run: () => void): Cancel {
  let cancel = timing.after(STEP_MS, () => {
    if (delayMs > STEP_MS) cancel = afterSteps(timing, delayMs - STEP_MS, run);
    else run();
  });
  return () => cancel();
}
