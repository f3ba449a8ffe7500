package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;

/**
 * A step or a call has failed. It is the same in each replay, except that only the run in which a
 * step failed has the original exception as its cause. Uncaught, it acts as the original would. If
 * the handler has made another step since, the failure is final, and raises an incident.
 */
public final class StepFailed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String step;
  private final String type;
  private final String code;

  /** It is in the journal, so no attempt can change it. */
  volatile boolean isFinal;

  StepFailed(String step, EntryFailure failure, Throwable cause, boolean isFinal) {
    super(failure.getMessage(), cause);
    this.step = step;
    this.type = failure.getType();
    this.code = failure.getCode();
    this.isFinal = isFinal;
  }

  /** The name of the step or call. */
  public String getStep() {
    return step;
  }

  /**
   * The simple name of the exception's class; {@code NonRetryable} for a permanent {@link
   * JobFailure}, and {@code Canceled} for a call whose instance was cancelled.
   */
  public String getType() {
    return type;
  }

  /** The code of the error, such as that of a {@link MillraceException}. Empty if it has none. */
  public String getCode() {
    return code;
  }
}
