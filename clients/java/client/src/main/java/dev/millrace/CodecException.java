package dev.millrace;

/**
 * A {@link VariableCodec}, which encrypts ("seals") and offloads variables, cannot write or read a
 * value. The message never contains the value. When a call of the client fails for this reason,
 * this is the cause of its {@link MillraceException}.
 */
public final class CodecException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Why. All but {@link #UNAVAILABLE} give a job an incident at once. */
  public enum Failure {
    /** The envelope, the JSON object that replaces an encoded value, is invalid. */
    MALFORMED,
    /** The codec has no key store or no object store. */
    NOT_CONFIGURED,
    /**
     * A value has to be sealed, but has no valid subject (the owner of a key, such as a customer).
     */
    NO_SUBJECT,
    /** The store does not have the key. */
    KEY_MISSING,
    /** The keys of the subject were deleted. */
    KEY_DELETED,
    /** The store does not have the object. */
    OBJECT_MISSING,
    /** The size, the digest or the authentication tag does not match. */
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

  /** Never returns NOT_FOUND, which callers take to mean that a job or an instance is gone. */
  ErrorCode code() {
    return switch (failure) {
      case NO_SUBJECT, TOO_LARGE -> ErrorCode.INVALID_ARGUMENT;
      case DAMAGED -> ErrorCode.DATA_LOSS;
      case UNAVAILABLE -> ErrorCode.UNAVAILABLE;
      default -> ErrorCode.FAILED_PRECONDITION;
    };
  }
}
