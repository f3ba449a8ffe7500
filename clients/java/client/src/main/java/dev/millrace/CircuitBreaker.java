package dev.millrace;

import java.time.Duration;

/**
 * When a worker stops asking for a job type whose handler keeps failing. The jobs wait at the
 * broker and use no attempts. After a time, one job is tried, and its success ends the pause. A
 * setting out of its range throws an {@link IllegalArgumentException}.
 *
 * <p>Only a job's first failure counts, and no permanent one, so bad jobs do not keep it open.
 *
 * @param failureRatio the share of failures that opens the circuit: above 0, and at most 1
 * @param window how many of the latest jobs count
 * @param volume the jobs that are needed before it may open: from 1 to {@code window}
 * @param openFor the time until the trial: at least 1 ms
 */
public record CircuitBreaker(double failureRatio, int window, int volume, Duration openFor) {
  public CircuitBreaker {
    if (Double.isNaN(failureRatio) || failureRatio <= 0 || failureRatio > 1) {
      throw new IllegalArgumentException(
          "expected a failureRatio above 0 and at most 1, but got " + failureRatio);
    }
    if (volume < 1 || volume > window) {
      throw new IllegalArgumentException(
          "expected a volume from 1 to the window of " + window + ", but got " + volume);
    }
    if (openFor.toMillis() < 1) {
      throw new IllegalArgumentException(
          "expected an openFor of at least 1 ms, but got " + openFor);
    }
  }

  /** Opens for 30 s when half of the last 20 jobs have failed, from the 10th job on. */
  public static CircuitBreaker defaults() {
    return new CircuitBreaker(0.5, 20, 10, Duration.ofSeconds(30));
  }
}
