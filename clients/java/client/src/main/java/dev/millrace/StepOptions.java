package dev.millrace;

import java.time.Duration;

/** How often and how long a step is tried before the handler sees its failure. It is immutable. */
public final class StepOptions {
  static final StepOptions ONCE = attempts(1);

  final int tries;

  /** Null for none. */
  final Duration timeout;

  private final Duration from;
  private final Duration to;

  private StepOptions(int tries, Duration from, Duration to, Duration timeout) {
    if (tries < 1 || from.toMillis() < 1 || to.compareTo(from) < 0) {
      throw new IllegalArgumentException(
          "expected at least 1 attempt, and a backoff that grows from at least 1 ms, but got %d, from %s to %s"
              .formatted(tries, from, to));
    }
    this.tries = tries;
    this.from = from;
    this.to = to;
    this.timeout = timeout;
  }

  /** One try without a timeout, which is the default. */
  public static StepOptions once() {
    return ONCE;
  }

  /**
   * So many tries. A {@link BpmnError} or a permanent {@link JobFailure} ends them.
   *
   * @throws IllegalArgumentException if it is below 1
   */
  public static StepOptions attempts(int attempts) {
    return new StepOptions(attempts, Duration.ofSeconds(1), Duration.ofMinutes(1), null);
  }

  /**
   * The durable pause between two tries, which doubles. Default: from 1 s to 1 minute.
   *
   * @throws IllegalArgumentException unless it grows from at least 1 ms
   */
  public StepOptions backoff(Duration from, Duration to) {
    return new StepOptions(tries, from, to, timeout);
  }

  /**
   * The longest time of each try, and of the undo. The code then runs in another thread, which has
   * the MDC but no other thread-local value. At the limit it is interrupted, and the try fails with
   * the type {@code TimeoutError}. Default: none.
   *
   * @throws IllegalArgumentException if it is below 1 ms
   */
  public StepOptions timeout(Duration limit) {
    if (limit.toMillis() < 1) {
      throw new IllegalArgumentException("expected a timeout of at least 1 ms, but got " + limit);
    }
    return new StepOptions(tries, from, to, limit);
  }

  Duration pauseAfter(int failures, Throwable cause) {
    var pause =
        Duration.ofMillis(
            (long) Math.min(to.toMillis(), Math.scalb((double) from.toMillis(), failures - 1)));
    var asked = cause instanceof JobFailure failure ? failure.backoff : null;
    return asked != null && asked.compareTo(pause) > 0 ? asked : pause;
  }
}
