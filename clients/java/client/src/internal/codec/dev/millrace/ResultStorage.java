package dev.millrace;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Encodes the result of finished work with the payload codec, which may call a key store and an
 * object store. If a store fails, only the encoding is retried, because an ordinary failure of the
 * job would repeat the work.
 *
 * @param subject what has succeeded, such as "handler"
 * @param limit for all tries together; null for none
 */
record ResultStorage(Session session, Held job, String subject, Duration limit) {
  /** No try begins after this time. */
  private static final Duration OUTAGE_MAX = Duration.ofSeconds(60);

  /** Throws a {@link JobFailure} that raises an incident if the stores do not answer in time. */
  <T> T store(Supplier<T> encoding) {
    var beganAt = System.nanoTime();
    var patience = limit == null || limit.compareTo(OUTAGE_MAX) > 0 ? OUTAGE_MAX : limit;
    for (var failures = 1; ; failures++) {
      CodecException outage;
      try {
        var left = limit == null ? null : limit.minusNanos(System.nanoTime() - beganAt);
        return within(session, left, encoding::get);
      } catch (CodecException e) {
        if (e.isFinal()) {
          throw e;
        }
        outage = e;
      } catch (RuntimeException e) { // NOPMD - It says what is wrong with the result.
        throw e;
      } catch (Exception e) {
        throw notStored(subject, JobFailure.textOf(e));
      }
      if (failures == 1) {
        session
            .about(job, session.warn("worker-result-not-stored"))
            .addKeyValue("error", outage.getMessage())
            .log("result not stored; the worker tries again");
      }
      var wait = Duration.ofMillis(Backoff.afterMs(failures, false));
      var isOver = wait.plusNanos(System.nanoTime() - beganAt).compareTo(patience) >= 0;
      if (!isOver && job.lost == null) {
        new Stop().pause(wait.toMillis());
      }
      if (isOver || job.lost != null || Thread.currentThread().isInterrupted()) {
        throw notStored(subject, outage.getMessage());
      }
    }
  }

  /** Calls code that asks the stores of a codec, within a limit unless that is null. */
  static <T> T within(Session session, Duration limit, Callable<T> code) throws Exception {
    if (limit == null) {
      return code.call();
    }
    var text = "the stores of the codec have not answered within the timeout";
    return session.handlerThreads.callWithin(limit, code, () -> new TimeoutException(text));
  }

  static JobFailure notStored(String subject, String cause) {
    return JobFailure.stopped(
        "The %1$s has succeeded, but its result could not be stored: %2$s. Retrying the job runs the %1$s again"
            .formatted(subject, cause));
  }
}
