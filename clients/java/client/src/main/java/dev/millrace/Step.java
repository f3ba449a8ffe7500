package dev.millrace;

/**
 * What the code of a durable step gets. Its thread is interrupted when it has to stop.
 *
 * @param id the idempotency key: a step runs at least once, and has this id each time
 */
public record Step(String id) {
  /**
   * The code of a step.
   *
   * @param <T> the type of its result
   */
  @FunctionalInterface
  public interface Code<T> {
    /** Does the work, and returns what Jackson can write, or null. */
    T run(Step step) throws Exception;
  }

  /** The code of a step without a result. */
  @FunctionalInterface
  public interface Action {
    /** Does the work. */
    void run(Step step) throws Exception;
  }
}
