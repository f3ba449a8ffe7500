package dev.millrace;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.MDC;

/** Runs the code of a step or an undo, without the lock of the journal and within its timeout. */
final class StepCode {
  /** Its name is the type of the failure in all SDKs. */
  private static final class TimeoutError extends TimeoutException {
    private static final long serialVersionUID = 1;

    TimeoutError(String message) {
      super(message);
    }
  }

  private StepCode() {}

  /** The timeout may be null. */
  static Object run(Replay replay, Replay.Use use, Duration timeout, Callable<?> code)
      throws Exception {
    use.isRunning = true;
    use.isInCode = true;
    replay.journal.lock.unlock();
    try {
      return timeout == null
          ? code.call()
          : limited(replay.journal.session.threads, use, timeout, code);
    } finally {
      replay.journal.lock.lock();
      use.isRunning = false;
      use.isInCode = false;
      if (use.isAborted) {
        Thread.interrupted();
        throw replay.ended(); // NOPMD - What the code has done since its interrupt does not count.
      }
    }
  }

  /** It takes another thread, because a blocked socket ignores an interrupt. */
  private static Object limited(
      Executor threads, Replay.Use use, Duration timeout, Callable<?> code) throws Exception {
    var context = MDC.getCopyOfContextMap();
    var branch = new Branch(use.branch, false);
    var task =
        new FutureTask<Object>(
            () -> {
              use.runner = Thread.currentThread();
              Branch.CURRENT.set(branch);
              try {
                return Threads.withLogContext(context, code);
              } finally {
                Branch.CURRENT.remove();
                use.runner = use.thread;
              }
            });
    threads.execute(task);
    try {
      return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      var message = "the step has not ended within its timeout of " + timeout.toMillis() + " ms";
      throw new TimeoutError(message); // NOPMD - The cause says nothing.
    } catch (ExecutionException e) {
      throw Futures.rethrown(e.getCause()); // NOPMD - It only carries its cause.
    } finally {
      // Code that goes on regardless can make no use.
      branch.isDropped = true;
      task.cancel(true);
    }
  }
}
