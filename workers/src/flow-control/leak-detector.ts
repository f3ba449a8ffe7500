/**
 * Finds credits that are held long after their lease has ended, although the worker abandons handlers and
 * gives up on reports by then. It only reports them.
 */
import type { HeldJob } from '../execution/held-job.ts';
import type { Cancel, Timing } from '../time/timing.ts';

/** How often it looks, in milliseconds. */
const POLL_MS = 5_000;

/** A look that is later than this follows a pause of the process, in which no job could be given up. Milliseconds. */
const LATE_MS_MAX = 1_000;

/** Checks at intervals until it is cancelled. Reports each leak once. */
export function detectLeaks(timing: Timing, held: () => Iterable<HeldJob>, onLeak: (job: HeldJob) => void): Cancel {
  let cancel: Cancel = () => {};
  let dueMs = timing.now() + POLL_MS;
  const look = () => {
    const nowMs = timing.now();
    const wasPaused = nowMs > dueMs + LATE_MS_MAX;
    dueMs = nowMs + POLL_MS;
    for (const job of wasPaused ? [] : held()) {
      if (job.leaked || job.phase === 'waiting' || nowMs <= job.lease.deadline() + POLL_MS) continue;
      job.leaked = true;
      onLeak(job);
    }
    cancel = timing.after(POLL_MS, look);
  };
  cancel = timing.after(POLL_MS, look);
  return () => cancel();
}
