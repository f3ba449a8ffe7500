package dev.millrace;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.MDC;

/** Limits the time of a step. It takes another thread, as a blocked socket ignores an interrupt. */
final class StepTimeout {
  /** Its name is the type of the failure in all SDKs. */
  private static final class TimeoutError extends TimeoutException {
    private static final long serialVersionUID = 1;

    TimeoutError(String message) {
      super(message);
    }
  }

  private StepTimeout() {}

  static Object call(Executor threads, Duration timeout, Callable<?> code) throws Exception {
    var context = MDC.getCopyOfContextMap();
    var task = new FutureTask<Object>(() -> Threads.withLogContext(context, code));
    threads.execute(task);
    try {
      return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      var message = "the step has not ended within its timeout of " + timeout.toMillis() + " ms";
      throw new TimeoutError(message); // NOPMD - The cause says nothing.
    } catch (ExecutionException e) {
      throw Futures.rethrown(e.getCause()); // NOPMD - It only carries its cause.
    } finally {
      task.cancel(true);
    }
  }
}
