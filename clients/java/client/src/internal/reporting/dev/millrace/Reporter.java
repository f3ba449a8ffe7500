package dev.millrace;

import dev.millrace.contract.v1.JobProgress;
import dev.millrace.contract.v1.LogLevel;
import dev.millrace.contract.v1.LogLine;
import dev.millrace.contract.v1.ProgressGrpc;
import dev.millrace.contract.v1.ReportProgressRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends the progress and the log lines of one job to the broker, batched once a second. Lines are
 * numbered, so that the broker can ignore a repeated call and learn how many lines were dropped.
 */
final class Reporter {
  /** The most unsent lines; older ones are dropped. The broker's history keeps no more of a job. */
  private static final int LINES_MAX = 1_000;

  private static final int LINES_PER_CALL_MAX = 100;

  /** Errors that a flush waits out, because the job's outcome could not be sent then either. */
  private static final Set<ErrorCode> OUTAGES =
      Set.of(ErrorCode.UNAVAILABLE, ErrorCode.DEADLINE_EXCEEDED);

  /** One character more than the broker keeps, so that the broker marks the line as truncated. */
  private static final int TEXT_MAX = 1_001;

  private static final long PAUSE_MS = 1_000;
  private static final long FLUSH_MS = 30_000;
  private static final long REPEAT_MS = 250;
  private static final long NUMBER_MAX = (1L << 53) - 1;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private record Line(LogLevel level, String message, long writtenNanos) {
    LogLine toWire() {
      var ageMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - writtenNanos);
      return LogLine.newBuilder().setLevel(level).setMessage(message).setAgeMs(ageMs).build();
    }
  }

  private final Session session;
  private final Held job;
  private final Deque<Line> lines = new ArrayDeque<>();
  private JobProgress progress;

  /**
   * The number of the first unsent line. {@code confirmed} counts the lines that the broker knows
   * of, so the difference is the number of dropped lines that it has not been told about.
   */
  private long first;

  private long confirmed;

  /** The error of the last call; null if it has succeeded. */
  private volatile ErrorCode failure;

  private boolean isScheduled;
  private boolean isClosed;
  private boolean hasWarned;

  /** The last call. Each begins after the one before it. */
  private CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);

  Reporter(Session session, Held job) {
    this.session = session;
    this.job = job;
    this.isClosed = job.wire.getJobLeaseToken().isEmpty();
  }

  synchronized void report(long done, long of, String message) {
    if (Math.min(done, of) < 0 || Math.max(done, of) > NUMBER_MAX) {
      if (!hasWarned) {
        session
            .about(job, session.warn("worker-report-ignored"))
            .addKeyValue("done", done)
            .addKeyValue("of", of)
            .log("expected a progress in whole numbers from 0");
      }
      hasWarned = true;
    } else if (!isClosed) {
      progress =
          JobProgress.newBuilder().setDone(done).setTotal(of).setMessage(cut(message)).build();
      schedule();
    }
  }

  synchronized void add(LogLevel level, String message) {
    if (isClosed) {
      return;
    }
    if (lines.size() == LINES_MAX) {
      forget(null, first + 1);
    }
    lines.add(new Line(level, cut(message), System.nanoTime()));
    schedule();
  }

  private static String cut(String text) {
    return text == null ? "" : text.substring(0, Math.min(text.length(), TEXT_MAX));
  }

  private void schedule() {
    if (!isScheduled) {
      isScheduled = true;
      sent.thenRun(() -> session.timer.schedule(this::sendNext, PAUSE_MS, TimeUnit.MILLISECONDS));
    }
  }

  private synchronized CompletableFuture<Void> sendNext() {
    sent = sent.thenRunAsync(this::send, session.threads);
    return sent;
  }

  private synchronized boolean hasNews() {
    return progress != null || !lines.isEmpty();
  }

  private synchronized long end() {
    return first + lines.size();
  }

  /** Drops the progress unless a newer one has replaced it, and the lines before {@code end}. */
  private synchronized void forget(JobProgress done, long end) {
    if (done != null && done.equals(progress)) {
      progress = null;
    }
    for (; first < end; first++) {
      lines.remove();
    }
  }

  private void send() {
    long end;
    synchronized (this) {
      isScheduled = false;
      end = end();
    }
    failure = null;
    boolean hasMore = hasNews();
    while (hasMore) {
      hasMore = call() < end && failure == null;
    }
    synchronized (this) {
      if (hasNews() && !isClosed) {
        schedule();
      }
    }
  }

  /**
   * Makes one call, and returns the number after its last line. After an outage or back pressure,
   * the lines stay queued. The broker recognizes repeated ones by the offset.
   */
  private long call() {
    var request = ReportProgressRequest.newBuilder();
    JobProgress latest;
    long end;
    synchronized (this) {
      var wire = job.wire;
      request
          .setJobKey(wire.getKey())
          .setLeaseToken(wire.getJobLeaseToken())
          .addAllLines(lines.stream().limit(LINES_PER_CALL_MAX).map(Line::toWire).toList())
          .setDroppedLines((int) (first - confirmed))
          .setOffset((int) confirmed);
      latest = progress;
      end = first + request.getLinesCount();
    }
    if (latest != null) {
      request.setProgress(latest);
    }
    try {
      session.client.callOnce(ProgressGrpc.getReportProgressMethod(), request.build(), TIMEOUT);
      synchronized (this) {
        confirmed = end;
      }
    } catch (RuntimeException e) {
      var code = MillraceException.of(e, "").code();
      failure = code;
      if (OUTAGES.contains(code) || code == ErrorCode.RESOURCE_EXHAUSTED) {
        return end;
      }
      synchronized (this) {
        isClosed |= code == ErrorCode.UNIMPLEMENTED;
      }
    }
    forget(latest, end);
    return end;
  }

  /** Sends the rest, and waits for that through a short outage. */
  void flush() {
    var stop = new Stop();
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(FLUSH_MS);
    for (long leftMs = FLUSH_MS; leftMs > 0; ) {
      stop.await(sendNext().copy(), leftMs);
      var code = failure;
      if (code == null) {
        return;
      }
      if (!OUTAGES.contains(code) || Thread.currentThread().isInterrupted()) {
        break;
      }
      stop.pause(REPEAT_MS);
      leftMs = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
    }
    synchronized (this) {
      forget(progress, end());
    }
  }

  /** Sends the rest, and ignores what comes later. */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    flush();
  }
}
