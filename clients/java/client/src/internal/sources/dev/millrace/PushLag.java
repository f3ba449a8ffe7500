package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import java.time.Duration;

/**
 * Estimates how long jobs have waited in the buffers of a push stream that the worker is not
 * reading, so that it can cancel the stream in time. Nobody renews the leases of buffered jobs:
 * their lease tokens would go stale, and repeatedly lost leases cause incidents.
 *
 * <p>Jobs arrive in order, so no unread job is older than the last one that was read. A job's
 * deadline tells when it was pushed, by the broker's clock.
 */
final class PushLag {
  /** A job may wait unread for a quarter of its lease. Its first renewal then comes in time. */
  private static final int UNREAD_PARTS = 4;

  private final long unreadMsMax;
  private final long openedAt = System.nanoTime();

  /**
   * The smallest difference between a job's arrival and its deadline. The job that has waited least
   * sets it, so it serves as the offset between the broker's deadlines and the local clock.
   */
  private long leastMs = Long.MAX_VALUE;

  /** When the last job that was read was pushed, counted from the opening. */
  private long pushedMs;

  private boolean isFenced = true;

  PushLag(Duration lease) {
    this.unreadMsMax = lease.toMillis() / UNREAD_PARTS;
  }

  void read(ActivatedJob job) {
    leastMs = Math.min(leastMs, openMs() - job.getDeadline());
    pushedMs = job.getDeadline() + leastMs;
    isFenced = !job.getJobLeaseToken().isEmpty();
  }

  /** Whether jobs have lease tokens. Without them, a stream is never cancelled for its lag. */
  boolean isFenced() {
    return isFenced;
  }

  /** The time until a stream that is not read shall be cancelled. */
  long leftMs() {
    return pushedMs + unreadMsMax - openMs();
  }

  private long openMs() {
    return (System.nanoTime() - openedAt) / 1_000_000;
  }
}
