package dev.millrace;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Notices threads that a handler creates outside of its steps, also through a pool. Work that it
 * gives to an existing thread leaves no such sign.
 */
final class StartedThreads {
  /** Java calls {@code childValue} in a thread whenever that creates another one. */
  private static final ThreadLocal<StartedThreads> CURRENT =
      new InheritableThreadLocal<>() {
        @Override
        protected StartedThreads childValue(StartedThreads parent) {
          if (parent != null && parent.pauses == 0 && Threads.IS_STARTING.get() == null) {
            parent.count.incrementAndGet();
          }
          return null;
        }
      };

  private final AtomicInteger count = new AtomicInteger();

  /** Threads of the handler's own that have made a use. The journal locks it. */
  private final Set<Thread> seen = new HashSet<>();

  private int pauses;

  /** Calls a handler, and counts the threads that it creates. */
  Object watch(JobHandler handler, Job job) throws Exception {
    CURRENT.set(this);
    try {
      return handler.handle(job);
    } finally {
      // To remove the entry would cost each job a new weak reference.
      CURRENT.set(null);
    }
  }

  /** Until {@link #resume}, the present thread creates threads for the worker or for a step. */
  static void pause() {
    addPauses(1);
  }

  static void resume() {
    addPauses(-1);
  }

  private static void addPauses(int change) {
    var current = CURRENT.get();
    if (current != null) {
      current.pauses += change;
    }
  }

  void noteUse(Thread thread) {
    if (hasUnseen()) {
      seen.add(thread);
    }
  }

  /** Whether one of them may be on its way to its first step. */
  boolean hasUnseen() {
    return count.get() > seen.size();
  }
}
