package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A step or a call has failed. Decide by {@link #getType} and {@link #getCode}, which are the same
 * in each replay. Under the edition it is final, and uncaught it makes the job fail for good.
 * Otherwise it then acts as the original would. If the handler has made another step since, the
 * failure is in the journal and raises an incident; with strict steps, the next attempt runs a step
 * with one try again.
 */
public final class StepFailed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String step;
  private final String type;
  private final String code;

  /** It is in the journal, so no attempt can change it. */
  volatile boolean isFinal;

  final transient Origin origin;

  /**
   * Where a failure comes from.
   *
   * @param thrown null if the failure is from the journal
   * @param cause what the handler sees as the cause, or null
   * @param isRead set when the handler asks for the cause
   */
  record Origin(Exception thrown, Exception cause, AtomicBoolean isRead) {
    static Origin ofBroker() {
      return new Origin(null, null, new AtomicBoolean());
    }
  }

  StepFailed(String step, EntryFailure failure, Origin origin) {
    super(failure.getMessage(), origin.cause());
    this.origin = origin;
    this.step = step;
    this.type = failure.getType();
    this.code = failure.getCode();
    this.isFinal = origin.thrown() == null;
  }

  /**
   * Null with strict steps. Otherwise the original exception in the run in which the step failed. A
   * replay has a new one of that class if the class has no fields of its own, and else null.
   */
  @Override
  public Throwable getCause() {
    if (origin != null) {
      origin.isRead().set(true);
    }
    return super.getCause();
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
