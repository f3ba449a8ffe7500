package dev.millrace;

/** Hears of the failed attempts of a worker, for example to report them to an error tracker. */
@FunctionalInterface
public interface FailureListener {
  /**
   * Is called when the broker has the failure. It keeps the job's slot until it returns, and what
   * it throws is logged. A crash can skip the call.
   *
   * @param job can be read, but makes no steps
   * @param error after the timeout of the task, its cause is a {@link
   *     java.util.concurrent.TimeoutException}
   * @param isFinal no attempt is left
   */
  void onFailure(Job job, Throwable error, boolean isFinal) throws Exception;
}
