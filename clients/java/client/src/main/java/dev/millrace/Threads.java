package dev.millrace;

import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.MDC;

/** The threads of handlers and sources. */
final class Threads implements Executor {
  /** The wait after the system had no thread to give, in ms. */
  private static final long NO_THREAD_WAIT_MS = 100;

  private final ExecutorService pool;
  private final ScheduledExecutorService timer;

  Threads(ExecutorService pool, ScheduledExecutorService timer) {
    this.pool = pool;
    this.timer = timer;
  }

  /**
   * Runs a task as soon as there is a thread, or never after the shutdown. Callers count on that: a
   * task that got lost would keep its credit for ever.
   */
  @Override
  public void execute(Runnable task) {
    try {
      pool.execute(task);
    } catch (OutOfMemoryError | RejectedExecutionException e) {
      if (!pool.isShutdown()) {
        timer.schedule(() -> execute(task), NO_THREAD_WAIT_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  /** Runs code of a handler with the MDC of the thread that it comes from, which may be null. */
  static <T> T withLogContext(Map<String, String> context, Callable<T> code) throws Exception {
    if (context != null) {
      MDC.setContextMap(context);
    }
    try {
      return code.call();
    } finally {
      MDC.clear();
    }
  }

  boolean isShutdown() {
    return pool.isShutdown();
  }

  /** Interrupts all threads. */
  void shutdownNow() {
    pool.shutdownNow();
  }
}
