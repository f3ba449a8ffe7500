package dev.millrace;

import java.time.Duration;

/** How often a step is tried before the handler sees its failure. It is immutable. */
public final class StepOptions {
  static final StepOptions ONCE = attempts(1);

  final int tries;
  private final Duration from;
  private final Duration to;

  private StepOptions(int tries, Duration from, Duration to) {
    if (tries < 1 || from.toMillis() < 1 || to.compareTo(from) < 0) {
      throw new IllegalArgumentException(
          "expected at least 1 attempt, and a backoff that grows from at least 1 ms, but got %d, from %s to %s"
              .formatted(tries, from, to));
    }
    this.tries = tries;
    this.from = from;
    this.to = to;
  }

  /**
   * So many tries. A {@link BpmnError} or a permanent {@link JobFailure} ends them.
   *
   * @throws IllegalArgumentException if it is below 1
   */
  public static StepOptions attempts(int attempts) {
    return new StepOptions(attempts, Duration.ofSeconds(1), Duration.ofMinutes(1));
  }

  /**
   * The durable pause between two tries, which doubles. Default: from 1 s to 1 minute.
   *
   * @throws IllegalArgumentException unless it grows from at least 1 ms
   */
  public StepOptions backoff(Duration from, Duration to) {
    return new StepOptions(tries, from, to);
  }

  Duration pauseAfter(int failures, Throwable cause) {
    var pause =
        Duration.ofMillis(
            (long) Math.min(to.toMillis(), Math.scalb((double) from.toMillis(), failures - 1)));
    var asked = cause instanceof JobFailure failure ? failure.backoff : null;
    return asked != null && asked.compareTo(pause) > 0 ? asked : pause;
  }
}
