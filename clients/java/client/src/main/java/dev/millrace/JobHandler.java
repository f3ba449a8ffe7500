package dev.millrace;

/**
 * Does the work of a job. What it returns completes the job: a record, a map or anything else that
 * Jackson writes as an object, or null. A {@code Future} or {@code CompletionStage} of it is
 * awaited. What it throws decides how the job goes on:
 *
 * <ul>
 *   <li>A {@link BpmnError} continues the process at an error event.
 *   <li>Any other exception fails the job, which then has one retry less. {@link JobFailure} says
 *       more.
 * </ul>
 *
 * <p>It may block: each job has its own thread. The thread is interrupted when it has to stop;
 * {@link Job#lost()} says why. What it returns or throws after that does not count.
 */
@FunctionalInterface
public interface JobHandler {
  /** Works on a job. */
  Object handle(Job job) throws Exception;

  /**
   * A {@link JobHandler} that gets the variables as a type of its own.
   *
   * @param <T> the type of the variables
   */
  @FunctionalInterface
  interface Typed<T> {
    /** Works on a job. */
    Object handle(Job job, T variables) throws Exception;
  }
}
