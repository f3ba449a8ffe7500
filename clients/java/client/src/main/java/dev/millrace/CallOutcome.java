package dev.millrace;

/**
 * How one job of {@link Job#callAll} has ended.
 *
 * @param result null if it has an error
 * @param error the {@link StepFailed} or {@link BpmnError} that a call would throw; null if it has
 *     completed
 * @param <O> the type of its result
 */
public record CallOutcome<O>(O result, RuntimeException error) {
  /** Returns the result, or throws the error. */
  public O orElseThrow() {
    if (error != null) {
      throw error;
    }
    return result;
  }
}
