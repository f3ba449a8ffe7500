package dev.millrace;

import java.io.Serializable;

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

  /**
   * The code of a step without a result. It must wait for its own work: call {@code join()} on a
   * future. The worker refuses a lambda or method reference that ends with a future, and this type
   * is {@code Serializable} only so that it can find that code.
   */
  @FunctionalInterface
  public interface Action extends Serializable {
    /** Does the work. */
    void run(Step step) throws Exception;
  }

  /**
   * Takes back a finished step or call. It runs at least once, and must wait for its own work, as
   * an {@link Action} must.
   *
   * @param <T> the type of its result
   */
  @FunctionalInterface
  public interface Undo<T> extends Serializable {
    /** Does the work. It has an idempotency key of its own. What it throws fails the attempt. */
    void run(Step step, T result) throws Exception;
  }

  /**
   * Takes back one completed job of {@link Job#callAll}. It is otherwise like an {@link Undo}.
   *
   * @param <I> the type of the job's input
   * @param <O> the type of its result
   */
  @FunctionalInterface
  public interface ChildUndo<I, O> extends Serializable {
    /** Does the work. Each job has an idempotency key of its own. */
    void run(Step step, I input, O result) throws Exception;
  }
}
