/**
 * Detects jobs that still hold a credit (a slot of the worker) long after their lease has ended. That indicates a bug, because the worker
 * should have abandoned the handler and stopped reporting by then. It only reports such jobs.
 */
import type { HeldJob } from '../execution/held-job.ts';
import type { Cancel, Timing } from '../time/timing.ts';

/** The interval between checks, in milliseconds. */
const POLL_MS = 5_000;

/**
 * A check that is this many milliseconds late follows a stall of the process. It is skipped, because no job could be released meanwhile.
 */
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
