package dev.millrace;

/**
 * A {@link VariableCodec} cannot write or read a value. The message never has the value. For a call
 * of the client it is the cause of a {@link MillraceException}.
 */
public final class CodecException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Why. All but {@link #UNAVAILABLE} give a job an incident at once. */
  public enum Failure {
    /** The envelope does not have the documented form. */
    MALFORMED,
    /** The codec has no key store or no object store. */
    NOT_CONFIGURED,
    /** A value has to be sealed, but there is no valid subject. */
    NO_SUBJECT,
    /** The store does not have the key. */
    KEY_MISSING,
    /** The keys of the subject were deleted. */
    KEY_DELETED,
    /** The store does not have the object. */
    OBJECT_MISSING,
    /** The size, the digest or the tag does not fit. */
    DAMAGED,
    /** The value exceeds 256 MiB. */
    TOO_LARGE,
    /** A store has failed. The job or the command can be repeated. */
    UNAVAILABLE
  }

  private final Failure failure;

  /** For a store, which throws it with {@link Failure#KEY_DELETED}. */
  public CodecException(Failure failure, String message) {
    this(failure, message, null);
  }

  CodecException(Failure failure, String message, Throwable cause) {
    super(message, cause);
    this.failure = failure;
  }

  /** The kind of the failure. */
  public Failure failure() {
    return failure;
  }

  static CodecException malformed(String problem) {
    return new CodecException(
        Failure.MALFORMED,
        "expected an envelope of the codec, but " + problem + ". Set the variable anew");
  }

  boolean isFinal() {
    return failure != Failure.UNAVAILABLE;
  }

  CodecException ofVariable(String name) {
    return new CodecException(failure, "variable '" + name + "': " + getMessage(), getCause());
  }

  /** No code is NOT_FOUND, which callers take for a job or an instance that is gone. */
  ErrorCode code() {
    return switch (failure) {
      case NO_SUBJECT, TOO_LARGE -> ErrorCode.INVALID_ARGUMENT;
      case DAMAGED -> ErrorCode.DATA_LOSS;
      case UNAVAILABLE -> ErrorCode.UNAVAILABLE;
      default -> ErrorCode.FAILED_PRECONDITION;
    };
  }
}
