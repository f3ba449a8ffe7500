package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.JobOptions;
import dev.millrace.contract.v1.Outcome;
import java.util.ArrayList;
import java.util.List;

/**
 * Reconciles a run (an enqueued job) with the job definition that the worker has for its type.
 * Options that the enqueuer left unset are taken from the definition. Where the run has another
 * value, the run wins, and the worker warns once per job type and option.
 */
final class DefinitionCheck {
  private static final String CODE = "worker-definition-differs";
  private static final int UNSET_ATTEMPTS = 1;
  private static final int UNSET_BACKOFF = 2;
  private static final int UNSET_END = 4;

  record Difference(String option, Object defined, Object actual) {}

  private DefinitionCheck() {}

  /**
   * Fills in the unset options of a delivered job. The broker adopts them only with the first
   * failure, but the worker needs them before that.
   */
  static ActivatedJob supplied(JobOptions defined, ActivatedJob job) {
    if (defined == null || job.getRunUnsetOptions() == 0) {
      return job;
    }
    var copy = job.toBuilder();
    if (defined.hasAttempts() && (job.getRunUnsetOptions() & UNSET_ATTEMPTS) != 0) {
      copy.setRetries(Math.min(job.getRetries(), defined.getAttempts()));
      copy.setRunAttempts(defined.getAttempts());
    }
    if (defined.hasFailWhenExhausted() && (job.getRunUnsetOptions() & UNSET_END) != 0) {
      copy.setRunFailsWhenExhausted(defined.getFailWhenExhausted());
    }
    return copy.build();
  }

  /** Whether the job's steps use the definition's backoff, because the enqueuer has set none. */
  static boolean suppliesBackoff(JobOptions defined, ActivatedJob job) {
    return defined != null
        && defined.hasBackoffFromMs()
        && (job.getRunUnsetOptions() & UNSET_BACKOFF) != 0;
  }

  /**
   * Attaches the definition's options to a failure, from which the broker adopts the unset ones.
   */
  static Outcome attached(JobOptions defined, ActivatedJob job, Outcome outcome) {
    if (defined == null || job.getRunUnsetOptions() == 0 || !outcome.hasFail()) {
      return outcome;
    }
    var copy = outcome.toBuilder();
    var options = copy.getFailBuilder().getDefinitionBuilder();
    if (defined.hasAttempts()) {
      options.setAttempts(defined.getAttempts());
    }
    if (defined.hasBackoffFromMs()) {
      options.setBackoffFromMs(defined.getBackoffFromMs());
    }
    if (defined.hasBackoffToMs()) {
      options.setBackoffToMs(defined.getBackoffToMs());
    }
    if (defined.hasFailWhenExhausted()) {
      options.setFailWhenExhausted(defined.getFailWhenExhausted());
    }
    return copy.build();
  }

  static void warn(Session session, Task task, ActivatedJob job) {
    for (var one : differences(task.options().definition, job)) {
      if (task.warned().add(CODE + one.option())) {
        session
            .warn(CODE)
            .addKeyValue("type", task.type())
            .addKeyValue("jobKey", job.getKey())
            .addKeyValue("option", one.option())
            .addKeyValue("defined", one.defined())
            .addKeyValue("actual", one.actual())
            .log(
                "a run differs from its job definition, and keeps its own option:"
                    + " enqueue with the definition, or pass the option");
      }
    }
  }

  static List<Difference> differences(JobOptions defined, ActivatedJob job) {
    // Only enqueued jobs have this field. The job of a BPMN task has no options to compare.
    if (defined == null || !job.hasRunFailsWhenExhausted()) {
      return List.of();
    }
    var found = new ArrayList<Difference>();
    if (defined.hasAttempts() && defined.getAttempts() != job.getRunAttempts()) {
      found.add(new Difference("attempts", defined.getAttempts(), job.getRunAttempts()));
    }
    var fails = job.getRunFailsWhenExhausted();
    if (defined.hasFailWhenExhausted() && defined.getFailWhenExhausted() != fails) {
      found.add(new Difference("failWhenExhausted", !fails, fails));
    }
    return found;
  }
}
