package dev.millrace;

import java.io.PrintWriter;
import java.io.StringWriter;

/** Replaces an exception in the log. Its message is that one's stack trace, without secrets. */
final class RedactedException extends Exception {
  private static final long serialVersionUID = 1L;

  private RedactedException(String trace) {
    super(trace, null, false, false);
  }

  /**
   * Returns {@code error}, or a substitute if it or a cause quotes a value that {@code json} has
   * decrypted. {@code json} is null if the job's variables were not read.
   */
  static Throwable loggable(Throwable error, Json json) {
    if (json == null || !json.hasCodec()) {
      return error;
    }
    var trace = new StringWriter();
    try {
      error.printStackTrace(new PrintWriter(trace));
    } catch (RuntimeException e) { // NOPMD - A user's getMessage must not cost a job its outcome.
      return new RedactedException(error.getClass().getName());
    }
    var rest = json.redact(trace.toString());
    return rest.contentEquals(trace.getBuffer()) ? error : new RedactedException(rest.strip());
  }
}
