package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import java.time.Duration;

/**
 * Notices when jobs may have waited in the buffers of one push stream for a good part of their
 * lease. Nobody renews those leases: their tokens would be out of date, and their lost leases would
 * become incidents. An unread job is not older than the last one that was read.
 */
final class PushLag {
  /** A job may wait unread for a quarter of its lease. Its first renewal then comes in time. */
  private static final int UNREAD_PARTS = 4;

  private final long unreadMsMax;
  private final long openedAt = System.nanoTime();

  /** The least distance between the arrival of a job and its deadline: it has waited least. */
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
