package dev.millrace;

import java.util.regex.Pattern;

/** What the thread of a handler waits for, as far as its stack tells. */
enum ThreadWait {
  /** It computes, or waits for the network or the worker. */
  NONE,
  /** It sleeps or awaits a future, which may be slow work as well as the design of a test. */
  SLOW,
  /** Another thread must release it, as from a latch or a queue. */
  RELEASE;

  private static final Pattern PRIMITIVE =
      Pattern.compile("(java\\.(lang|util)|jdk\\.internal\\.(misc|vm))\\..*");

  /** Futures is not among them, since it awaits what the handler has returned. */
  private static final Pattern WORKING =
      Pattern.compile("(java|jdk|sun|io\\.grpc)\\..*|dev\\.millrace\\.(?!Futures)[^.]*");

  static ThreadWait of(Thread thread) {
    var state = thread.getState();
    if (state != Thread.State.WAITING && state != Thread.State.TIMED_WAITING) {
      return NONE;
    }
    var wait = RELEASE;
    for (var frame : thread.getStackTrace()) {
      var owner = frame.getClassName();
      if (owner.contains("Future") || "sleep".equals(frame.getMethodName())) {
        wait = SLOW;
      }
      if (!PRIMITIVE.matcher(owner).matches()) {
        return WORKING.matcher(owner).matches() ? NONE : wait;
      }
    }
    return NONE;
  }
}
