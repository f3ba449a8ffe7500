package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;

/**
 * A durable step or a call of another job has failed, and will not be retried. Decide by {@link
 * #getType} and {@link #getCode}, which are the same in each replay of the handler. The original
 * exception is not recorded, so there is no cause. Uncaught, it makes the job fail for good.
 */
public final class StepFailed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String step;
  private final String type;
  private final String code;

  /** {@code cause} is null, except for a run whose recorded steps have the old storage format 0. */
  StepFailed(String step, EntryFailure failure, Exception cause) {
    super(failure.getMessage(), cause);
    this.step = step;
    this.type = failure.getType();
    this.code = failure.getCode();
  }

  /** The name of the step or call. */
  public String getStep() {
    return step;
  }

  /**
   * The simple name of the exception's class; {@code NonRetryable} for a permanent {@link
   * JobFailure}, {@code TimeoutError} after a timeout, {@code Canceled} for a call whose instance
   * was cancelled, and {@code Failed} for one that has failed for good.
   */
  public String getType() {
    return type;
  }

  /** The code of the error, such as that of a {@link MillraceException}. Empty if it has none. */
  public String getCode() {
    return code;
  }
}
