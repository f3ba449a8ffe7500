package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import java.time.Duration;

/**
 * Finds out how long a job has waited in the buffers of its stream, where its lease was running
 * already.
 */
final class LeaseClock {
  /** A job that we had to wait for longer than this was in no buffer, in ns. */
  private static final long UNBUFFERED = 1_000_000;

  /** How far our clock is ahead of the broker's, with the way of a job included; null at first. */
  private Long aheadMs;

  /** Returns when the lease of a job began. {@code askedAt} is when we began to wait for it. */
  long arrival(ActivatedJob job, Duration lease, long askedAt, long now) {
    var nowAheadMs = System.currentTimeMillis() - (job.getDeadline() - lease.toMillis());
    if (aheadMs == null || now - askedAt >= UNBUFFERED || nowAheadMs < aheadMs) {
      aheadMs = nowAheadMs;
    }
    return now - (nowAheadMs - aheadMs) * 1_000_000;
  }
}
