package dev.millrace;

import dev.millrace.contract.v1.WriteJournalRequest;
import java.time.Duration;

/** The cure for a job that was parked while a thread of its handler was still at work. */
final class Resume {
  private static final Duration RESUME_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration PARK_DELAY_MAX = Duration.ofHours(1);

  private final Journal journal;
  private final Session session;
  private final Held job;

  Resume(Journal journal) {
    this.journal = journal;
    session = journal.session;
    job = journal.job;
  }

  /** Wakes a job whose handler has gone on after it was parked. */
  void send(long idleMs) {
    var delayMs = (int) Math.min(2 * idleMs + 100, PARK_DELAY_MAX.toMillis());
    var request =
        WriteJournalRequest.newBuilder().setKnown(journal.size()).setResumeWithParkDelayMs(delayMs);
    session
        .about(job, session.warn("worker-parked-early"))
        .addKeyValue("parkDelayMs", delayMs)
        .log("handler went on after its job was parked");
    session.threads.execute(
        () -> {
          if (!persist(request)) {
            session
                .about(job, session.error("worker-resume-failed"))
                .addKeyValue("parkDelayMs", delayMs)
                .log("parked job not resumed");
          }
        });
  }

  private boolean persist(WriteJournalRequest.Builder request) {
    var endsAt = System.nanoTime() + RESUME_TIMEOUT.toNanos();
    for (var failures = 1;
        System.nanoTime() - endsAt < 0 && !Thread.currentThread().isInterrupted();
        failures++) {
      try {
        journal.send(request, job.wire);
        return true;
      } catch (MillraceException e) {
        if (Journal.isFinal(e)) {
          return e.code() == ErrorCode.NOT_FOUND;
        }
        new Stop().pause(Backoff.afterMs(failures, e.isUnsent()));
      }
    }
    return false;
  }
}
