package dev.millrace;

import dev.millrace.contract.v1.JobProgress;
import dev.millrace.contract.v1.LogLevel;
import dev.millrace.contract.v1.LogLine;
import dev.millrace.contract.v1.ProgressGrpc;
import dev.millrace.contract.v1.ReportProgressRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sends the progress and the log lines of one job, at most once a second. */
final class Reporter {
  private static final int LINES_MAX = 100;

  /** One more than the broker keeps, so that it marks the cut. */
  private static final int TEXT_MAX = 1_001;

  private static final long PAUSE_MS = 1_000;
  private static final long FLUSH_MS = 1_000;
  private static final long NUMBER_MAX = (1L << 53) - 1;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Session session;
  private final Held job;
  private final Deque<LogLine> lines = new ArrayDeque<>();
  private JobProgress progress;
  private int dropped;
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
      lines.remove();
      dropped++;
    }
    lines.add(LogLine.newBuilder().setLevel(level).setMessage(cut(message)).build());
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

  private synchronized ReportProgressRequest take() {
    isScheduled = false;
    if (progress == null && lines.isEmpty()) {
      return null;
    }
    var wire = job.wire;
    var request =
        ReportProgressRequest.newBuilder()
            .setJobKey(wire.getKey())
            .setLeaseToken(wire.getJobLeaseToken())
            .addAllLines(lines)
            .setDroppedLines(dropped);
    if (progress != null) {
      request.setProgress(progress);
    }
    progress = null;
    lines.clear();
    dropped = 0;
    return request.build();
  }

  private void send() {
    var request = take();
    if (request == null) {
      return;
    }
    try {
      session.client.callOnce(ProgressGrpc.getReportProgressMethod(), request, TIMEOUT);
    } catch (RuntimeException e) {
      synchronized (this) {
        dropped += request.getLinesCount() + request.getDroppedLines();
        isClosed |= MillraceException.of(e, "").code() == ErrorCode.UNIMPLEMENTED;
      }
    }
  }

  /** Sends the rest, and waits a moment for that. */
  void flush() {
    new Stop().await(sendNext().copy(), FLUSH_MS);
  }

  /** Sends the rest, and ignores what comes later. */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    flush();
  }
}
