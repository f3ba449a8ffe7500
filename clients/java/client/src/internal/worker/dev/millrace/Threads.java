package dev.millrace;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.MDC;

/**
 * Threads for handlers, or for the worker's own tasks. They are platform threads as far as those
 * are cheap. Virtual threads are not preempted, so one computing handler for each core would stop
 * all others, and with them renewals and outcomes.
 */
final class Threads implements Executor {
  /** The wait after the system had no thread to give, in ms. */
  private static final long NO_THREAD_WAIT_MS = 100;

  /** Further tasks get virtual threads. */
  static final int PLATFORM_THREADS_MAX = 256;

  private static final long IDLE_SECONDS_MAX = 60;

  private final ExecutorService pool;
  private final ExecutorService overflow = Executors.newVirtualThreadPerTaskExecutor();
  private final ScheduledExecutorService timer;

  Threads(String name, ScheduledExecutorService timer) {
    this(Thread.ofPlatform().daemon().name(name + "-", 1).factory(), timer);
  }

  Threads(ThreadFactory factory, ScheduledExecutorService timer) {
    this.timer = timer;
    pool =
        new ThreadPoolExecutor(
            0,
            PLATFORM_THREADS_MAX,
            IDLE_SECONDS_MAX,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            factory,
            (task, _) -> overflow.execute(task));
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
      if (!isShutdown()) {
        timer.schedule(() -> execute(task), NO_THREAD_WAIT_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  /** Limits the time of code. It takes another thread, as a blocked socket ignores an interrupt. */
  <T> T callWithin(Duration limit, Callable<T> code, Supplier<TimeoutException> late)
      throws Exception {
    var context = MDC.getCopyOfContextMap();
    var task = new FutureTask<>(() -> withLogContext(context, code));
    execute(task);
    try {
      return task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw late.get(); // NOPMD - The cause says nothing.
    } catch (ExecutionException e) {
      throw Futures.rethrown(e.getCause()); // NOPMD - It only carries its cause.
    } finally {
      task.cancel(true);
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
    return overflow.isShutdown();
  }

  /** Interrupts all threads. */
  void shutdownNow() {
    overflow.shutdownNow();
    pool.shutdownNow();
  }
}
