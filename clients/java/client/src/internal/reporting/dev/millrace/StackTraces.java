package dev.millrace;

import java.io.PrintWriter;
import java.io.StringWriter;

/** The stack traces that go to the broker with failures. */
final class StackTraces {
  private StackTraces() {}

  /** The trace of an exception and its causes, cut to what a broker keeps. */
  static String of(Throwable failure) {
    var text = new StringWriter();
    failure.printStackTrace(new PrintWriter(text));
    return Outcomes.shortened(text.toString());
  }
}
