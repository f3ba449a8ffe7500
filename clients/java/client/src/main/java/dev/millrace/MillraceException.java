package dev.millrace;

import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;

/**
 * What every failed call throws.
 *
 * <pre>{@code
 * try {
 *   client.cancelInstance(key);
 * } catch (MillraceException e) {
 *   if (e.code() != ErrorCode.NOT_FOUND) throw e; // It has ended already.
 * }
 * }</pre>
 */
public final class MillraceException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final ErrorCode code;
  private final String method;
  private final boolean retryable;
  private final boolean maybeWritten;
  private final boolean unsent;

  MillraceException(ErrorCode code, String method, String message, Throwable cause) {
    this(code, method, message, cause, isRetryable(code, message, cause), false, isUnsent(cause));
  }

  private MillraceException(
      ErrorCode code,
      String method,
      String message,
      Throwable cause,
      boolean retryable,
      boolean maybeWritten,
      boolean unsent) {
    super(message, cause);
    this.code = code;
    this.method = method;
    this.retryable = retryable;
    this.maybeWritten = maybeWritten;
    this.unsent = unsent;
  }

  static MillraceException invalid(String message) {
    return new MillraceException(ErrorCode.INVALID_ARGUMENT, "", message, null);
  }

  /** An error that came before the call, such as that of a token endpoint. */
  static MillraceException unsent(ErrorCode code, String method, String message, Throwable cause) {
    return new MillraceException(
        code, method, message, cause, isRetryable(code, message, cause), false, true);
  }

  static MillraceException of(Throwable problem, String method) {
    for (Throwable one = problem; one != null; one = one.getCause()) {
      if (one instanceof MillraceException known) {
        return known;
      }
    }
    var status = Status.fromThrowable(problem);
    var text = status.getDescription();
    if (text == null) {
      text = status.getCause() == null ? status.getCode().toString() : status.getCause().toString();
    }
    return new MillraceException(ErrorCode.of(status.getCode()), method, text, problem);
  }

  /** After an unknown outcome, only a repeatable command can be sent again. */
  MillraceException limited(boolean isRepeatable, boolean isMaybeWritten) {
    var isSafe = isRepeatable || unsent || code == ErrorCode.RESOURCE_EXHAUSTED;
    return new MillraceException(
        code, method, getReason(), getCause(), retryable && isSafe, isMaybeWritten, unsent);
  }

  private static boolean isRetryable(ErrorCode code, String message, Throwable cause) {
    return switch (code) {
      case UNAVAILABLE, DEADLINE_EXCEEDED -> true;
      case RESOURCE_EXHAUSTED -> !Refusal.of(code, message, cause).isTooLarge();
      default -> false;
    };
  }

  private static boolean isUnsent(Throwable cause) {
    for (var one = cause; one != null; one = one.getCause()) {
      if (one instanceof ConnectException || one instanceof UnknownHostException) {
        return true;
      }
    }
    return false;
  }

  /** Why the call failed. */
  public ErrorCode code() {
    return code;
  }

  /** The same call can succeed later, and can do no harm. */
  public boolean isRetryable() {
    return retryable;
  }

  /**
   * The outcome of an earlier attempt is unknown. {@link ErrorCode#NOT_FOUND} and {@link
   * ErrorCode#ALREADY_EXISTS} may then mean that it succeeded.
   */
  public boolean isMaybeWritten() {
    return maybeWritten;
  }

  /** The call never left, because no gateway was reached. */
  public boolean isUnsent() {
    return unsent;
  }

  /** How long a caller that has exceeded its commands a second must wait. Otherwise zero. */
  public Duration getRetryAfter() {
    return refusal().retryAfter();
  }

  /**
   * Which of several causes of the code it is, such as {@code RATE_LIMITED} or {@code
   * DEFINITION_NOT_FOUND}. Later versions may add more. It is empty if the code says all, and for
   * most refusals of Zeebe.
   */
  public String getTypedReason() {
    return refusal().reason();
  }

  /** The text of the gateway or of a library, without the code. */
  public String getReason() {
    return super.getMessage();
  }

  @Override
  public String getMessage() {
    return (method.isEmpty() ? "" : method + " ") + code + ": " + getReason();
  }

  boolean isTooLarge() {
    return code == ErrorCode.RESOURCE_EXHAUSTED && refusal().isTooLarge();
  }

  private Refusal refusal() {
    return Refusal.of(code, getReason(), getCause());
  }
}
