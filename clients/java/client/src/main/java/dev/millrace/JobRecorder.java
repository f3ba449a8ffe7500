package dev.millrace;

import java.time.Duration;

/**
 * Measures handlers, as {@link OpenTelemetryRecorder} does. It is called in their threads, and what
 * it throws is logged.
 */
public interface JobRecorder {
  /** A handler of this job type begins. */
  void started(String type);

  /**
   * A handler has ended.
   *
   * @param outcome {@code complete}, {@code fail}, {@code error} for a BPMN error, {@code later},
   *     or {@code giveBack} if the job is parked or lost
   * @param duration includes the interceptors
   */
  void ended(String type, String outcome, Duration duration);
}
