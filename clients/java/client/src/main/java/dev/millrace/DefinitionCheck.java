package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.JobOptions;
import java.util.ArrayList;
import java.util.List;

/** Warns once of each option in which a run differs from the job definition of its task. */
final class DefinitionCheck {
  private static final String CODE = "worker-definition-differs";

  record Difference(String option, Object defined, Object actual) {}

  private DefinitionCheck() {}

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
    // The job of a process lacks the field.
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
