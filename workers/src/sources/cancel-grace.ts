/** Ends the poll or push stream of a source that stops. A job that is sent to a cancelled call stays leased to nobody. */
import type { Cancel, Timing } from '../time/timing.ts';
import type { SourceContext } from './source.ts';

/** Time for jobs that are on their way to arrive, and then for the cancellation to reach the gateway, in milliseconds. */
const GRACE_MS = 100;
const NOTICE_MS = 50;
/** These times pass in steps. After the process has stood still, a single timer would fire before the sockets are read. */
const STEP_MS = 10;

/**
 * Calls `cancelCall` after the grace. Meanwhile no job returns to the cluster, which would send it to this very call.
 * The result is for a call that has ended by itself.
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
