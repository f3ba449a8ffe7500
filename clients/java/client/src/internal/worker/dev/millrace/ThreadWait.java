package dev.millrace;

import java.util.regex.Pattern;

/**
 * What a handler's thread waits for, judged by its stack. The test broker uses this to tell
 * handlers at work, for which it waits before it moves the clock, from those that a test blocks.
 */
enum ThreadWait {
  /** It computes, or waits for the network or the worker. */
  NONE,
  /** It sleeps or awaits a future. That may be slow work, or a test may hold it on purpose. */
  SLOW,
  /** Another thread must release it, as from a latch or a queue. */
  RELEASE;

  private static final Pattern PRIMITIVE =
      Pattern.compile("(java\\.(lang|util)|jdk\\.internal\\.(misc|vm))\\..*");

  /**
   * A wait inside the JDK, gRPC or the SDK counts as work. The SDK's class Futures is excepted,
   * because it awaits the future that the handler has returned.
   */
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
