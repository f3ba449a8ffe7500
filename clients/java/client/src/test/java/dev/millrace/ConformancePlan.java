package dev.millrace;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** The variables of a job of the conformance tests that has a plan of durable steps. */
record ConformancePlan(List<Action> plan) {
  private static final int RETRIES = 3;

  record Action(
      String op,
      String name,
      long ms,
      String gate,
      boolean fail,
      int attempts,
      boolean caught,
      List<List<Action>> branches) {}

  /** Returns the value of each action. */
  static List<Object> follow(Job job, List<Action> plan) throws Exception {
    var values = new ArrayList<>();
    for (var action : plan) {
      try {
        values.add(act(job, action));
      } catch (StepFailed | BpmnError e) {
        if (!action.caught) {
          throw e;
        }
        values.add(e instanceof BpmnError error ? error.getCode() : e.getMessage());
      }
    }
    return values;
  }

  private static Object act(Job job, Action action) throws Exception {
    var time = Duration.ofMillis(action.ms);
    return switch (action.op) {
      case "step" -> {
        var options = StepOptions.attempts(Math.max(1, action.attempts));
        yield job.step(action.name, String.class, options, step -> runStep(job, action, step));
      }
      case "wait" -> job.waitFor(action.name, "key", time, Map.class).orElse(null);
      case "call" -> job.call(action.name, NewJob.of("other", Map.of("n", 1)));
      case "all", "race" -> fork(job, action);
      case "attempt" -> job.attempt();
      default -> {
        actWithoutValue(job, action);
        yield null;
      }
    };
  }

  private static void actWithoutValue(Job job, Action action) throws InterruptedException {
    switch (action.op) {
      case "sleep" -> job.sleep(action.name, Duration.ofMillis(action.ms));
      case "log" -> job.log().info(action.name);
      case "report" -> job.report(1, 2, action.name);
      default -> failAtFirst(job);
    }
  }

  private static Object fork(Job job, Action action) throws Exception {
    var isRace = "race".equals(action.op);
    List<Callable<?>> branches = new ArrayList<>();
    for (var branch : action.branches) {
      var index = branches.size();
      branches.add(
          () -> {
            var values = follow(job, branch);
            return isRace ? index : values;
          });
    }
    return isRace ? job.<Object>race(branches) : job.<Object>all(branches);
  }

  private static void failAtFirst(Job job) {
    if (job.retries() == RETRIES) {
      throw new IllegalStateException("asked to");
    }
  }

  private static String runStep(Job job, Action action, Step step) throws InterruptedException {
    System.out.println(action.name); // NOPMD - The scenarios count these lines.
    while (action.gate != null && !Files.exists(Path.of(action.gate))) {
      Thread.sleep(10);
    }
    if (action.fail) {
      failAtFirst(job);
    }
    return step.id();
  }
}
