package dev.millrace;

import java.time.Duration;

/** How often and how long a step is tried before the handler sees its failure. It is immutable. */
public final class StepOptions {
  static final StepOptions DEFAULTS =
      new StepOptions(null, Duration.ofSeconds(1), Duration.ofMinutes(1), false, null);

  /** The number of tries if {@code hasOwnTries}, and otherwise 1. */
  final int tries;

  final boolean hasOwnTries;
  final boolean hasOwnBackoff;

  /** Null for none. */
  final Duration timeout;

  private final Duration from;
  private final Duration to;

  private StepOptions(
      Integer ownTries, Duration from, Duration to, boolean hasOwnBackoff, Duration timeout) {
    this.hasOwnTries = ownTries != null;
    this.hasOwnBackoff = hasOwnBackoff;
    this.tries = hasOwnTries ? ownTries : 1;
    if (tries < 1 || from.toMillis() < 1 || to.compareTo(from) < 0) {
      throw new IllegalArgumentException(
          "expected at least 1 attempt, and a backoff that grows from at least 1 ms, but got %d, from %s to %s"
              .formatted(tries, from, to));
    }
    this.from = from;
    this.to = to;
    this.timeout = timeout;
  }

  /** The options of a step that names none: the attempts and backoff of its job, and no timeout. */
  public static StepOptions defaults() {
    return DEFAULTS;
  }

  /** One try without a timeout. */
  public static StepOptions once() {
    return attempts(1);
  }

  /**
   * So many tries. A {@link BpmnError} or a permanent {@link JobFailure} ends them.
   *
   * @throws IllegalArgumentException if it is below 1
   */
  public static StepOptions attempts(int attempts) {
    return new StepOptions(attempts, DEFAULTS.from, DEFAULTS.to, false, null);
  }

  /**
   * The durable pause between two tries, which doubles. Default: the job's backoff if the step also
   * uses the job's attempts, and otherwise from 1 s to 1 minute.
   *
   * @throws IllegalArgumentException unless it grows from at least 1 ms
   */
  public StepOptions backoff(Duration from, Duration to) {
    return new StepOptions(ownTries(), from, to, true, timeout);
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
    return new StepOptions(ownTries(), from, to, hasOwnBackoff, limit);
  }

  private Integer ownTries() {
    return hasOwnTries ? tries : null;
  }

  Duration pauseAfter(int failures, Throwable cause) {
    var pause =
        Duration.ofMillis(
            (long) Math.min(to.toMillis(), Math.scalb((double) from.toMillis(), failures - 1)));
    var asked = cause instanceof JobFailure failure ? failure.backoff : null;
    return asked != null && asked.compareTo(pause) > 0 ? asked : pause;
  }
}
