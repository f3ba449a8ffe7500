package dev.millrace;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Authenticates with bearer tokens from another library. Its failures get the same error codes as
 * those of {@link OAuth}: UNAVAILABLE, which may be transient, for an I/O error, and otherwise
 * UNAUTHENTICATED.
 */
record TokenSource(Callable<String> source) implements Authentication {
  /** Causes can form a circle. */
  private static final int CAUSES_MAX = 16;

  @Override
  public String authorization() {
    String token;
    try {
      token = source.call();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure(ErrorCode.CANCELLED, "the thread was interrupted", e);
    } catch (Exception e) {
      var mayPass =
          Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
              .limit(CAUSES_MAX)
              .anyMatch(IOException.class::isInstance);
      throw failure(
          mayPass ? ErrorCode.UNAVAILABLE : ErrorCode.UNAUTHENTICATED, "it threw " + e, e);
    }
    if (token == null || token.isBlank()) {
      throw failure(ErrorCode.UNAUTHENTICATED, "it gave none", null);
    }
    return "Bearer " + token;
  }

  private static MillraceException failure(ErrorCode code, String why, Throwable cause) {
    return MillraceException.unsent(
        code, "token", "expected a token from the source, but " + why, cause);
  }
}
