package dev.millrace;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.Callable;

/** How calls authenticate. Without one, the environment variables decide. */
@FunctionalInterface
public interface Authentication {
  /**
   * Returns the value of the authorization header of the next call, or null for none. It is asked
   * before each call, by many threads.
   */
  String authorization();

  /** Whether another header could help after the gateway has refused this one. */
  default boolean replace(String refused) {
    return false;
  }

  /** Sends no authorization, whatever the environment says. */
  static Authentication none() {
    return () -> null;
  }

  /** Sends a name and a password. */
  static Authentication basic(String username, String password) {
    var text = (username + ":" + password).getBytes(StandardCharsets.UTF_8);
    var header = "Basic " + Base64.getEncoder().encodeToString(text);
    return () -> header;
  }

  /** Sends a token. For one that changes, use {@link #tokens}. */
  static Authentication bearer(String token) {
    return () -> "Bearer " + token;
  }

  /**
   * Sends the bearer tokens of an OAuth library, such as Spring Security. Many threads ask the
   * source, before each call, so it must cache its token. If it throws, the call fails with {@link
   * ErrorCode#UNAUTHENTICATED}, or is retried as {@link ErrorCode#UNAVAILABLE} if an {@link
   * java.io.IOException} is the cause.
   */
  static Authentication tokens(Callable<String> source) {
    return new TokenSource(Objects.requireNonNull(source));
  }
}
