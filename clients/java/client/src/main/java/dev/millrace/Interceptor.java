package dev.millrace;

import org.slf4j.MDC;

/**
 * Wraps the handlers, for example to log, to measure or to change errors.
 *
 * <pre>{@code
 * Interceptor timing = (job, next) -> {
 *   var sample = Timer.start();
 *   try {
 *     return next.handle(job);
 *   } finally {
 *     sample.stop(registry.timer("jobs", "type", job.type()));
 *   }
 * };
 * }</pre>
 *
 * <p>Each call of {@code next} is an attempt with its own time-out, which starts from the job as
 * delivered and its checkpoints. After a cancellation, a shutdown or the end of the lease, {@code
 * next} throws an {@link InterruptedException} and {@link Job#lost()} is set. That is no failure.
 */
@FunctionalInterface
public interface Interceptor {
  /** Works on a job; {@code next} is the next interceptor, or the handler. */
  Object intercept(Job job, JobHandler next) throws Exception;

  /**
   * Puts {@code jobKey}, {@code type}, {@code attempt}, {@code processId}, {@code
   * processInstanceKey}, {@code elementId} and {@code tenantId} into SLF4J's MDC. Steps and
   * branches inherit them.
   */
  static Interceptor logContext() {
    return (job, next) -> {
      MDC.put("jobKey", Long.toString(job.key()));
      MDC.put("type", job.type());
      MDC.put("attempt", Integer.toString(job.attempt()));
      MDC.put("processId", job.processId());
      MDC.put("processInstanceKey", Long.toString(job.processInstanceKey()));
      MDC.put("elementId", job.elementId());
      MDC.put("tenantId", job.tenantId());
      return next.handle(job);
    };
  }
}
