package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.Job;
import dev.millrace.JobDefinition;
import dev.millrace.JobHandler;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.Operand;
import dev.millrace.RunAddress;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the rules of steps mean in Java. The shared files of transitions have the rest. */
@Timeout(180)
class StepRulesTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration DAY = Duration.ofDays(1);
  private static final List<String> STOP = List.of("stop");

  private final List<Object> seen = new CopyOnWriteArrayList<>();

  private static MemoryBroker start(JobHandler handler) {
    return MemoryBroker.start(
        worker -> worker.handle("run", handler).handle("child", job -> "done"));
  }

  private static Object resultOf(JobHandler handler) {
    try (var broker = start(handler)) {
      return broker.client().result(broker.client().enqueue(NewJob.of("run", null)), WAIT);
    }
  }

  private static void assertRefused(String remedy, JobHandler handler) {
    var message = assertThrows(NoResult.class, () -> resultOf(handler)).getMessage();
    assertTrue(message.contains(remedy), message);
  }

  private static Object rest(Job job, String name) throws InterruptedException {
    job.sleep(name, DAY);
    return name;
  }

  private Object saga(Job job) throws Exception {
    var left = new int[] {100};
    job.step("hold", StepOptions.defaults(), step -> seen.add("hold"), step -> seen.add(left[0]));
    try {
      job.step("pay", StepOptions.defaults().timeout(WAIT), step -> decline());
    } catch (StepFailed e) {
      left[0] -= job.patched("fee") ? 30 : 0;
    }
    job.deprecatePatch("old");
    var child = JobDefinition.of("child", Object.class, Object.class);
    job.<Object>all(
        List.of(
            () -> job.call("one", child.job(null)),
            () -> job.callAll("many", child, List.of(Map.of()))));
    var winner =
        job.<Object>race(
            List.of(Operand.single(() -> job.receive(STOP, null)), () -> rest(job, "limit")));
    job.step("raced", step -> seen.add(winner));
    var name = job.receive(STOP, null).orElseThrow().name();
    job.step("received", step -> seen.add(name));
    return job.receive(STOP, null);
  }

  private void decline() {
    seen.add("pay");
    throw new IllegalStateException("it is declined");
  }

  @Test
  void aRunThatUsesEachCallIsUndone() {
    try (var broker = start(this::saga)) {
      var run = broker.client().enqueue(NewJob.of("run", null).attempts(2));
      broker.advance(DAY.multipliedBy(2));
      broker.client().runs().send(RunAddress.of(run.key()), "stop", null);
      broker.advance(Duration.ZERO);
      broker.client().runs().cancel(RunAddress.of(run.key()));
      broker.advance(Duration.ZERO);
      assertEquals(List.of("hold", "pay", "pay", "limit", "stop", 70), seen);
    }
  }

  @Test
  void refusesWhatOnlyAGuessCouldServe() {
    assertRefused(
        "job.all or job.race",
        job -> {
          var task = new FutureTask<>(() -> rest(job, "own"));
          CompletableFuture.runAsync(task);
          return task.get();
        });
    assertRefused(
        "Operand.single",
        job -> job.<Object>race(List.of(() -> job.receive(STOP, null), () -> rest(job, "a"))));
    assertRefused(
        "Operand.function",
        job -> job.race(List.of(Operand.single(() -> List.of(rest(job, "a"), rest(job, "b"))))));
    assertRefused("inside a step", job -> job.step("a", Boolean.class, step -> job.patched("b")));
  }

  private Object waitForStop(Job job) throws InterruptedException {
    try {
      return job.receive(STOP, null);
    } finally {
      job.step("clean up", step -> seen.add("clean up"));
    }
  }

  @Test
  void aFunctionThatLosesBeginsNoStepWhileItIsUnwound() {
    JobHandler handler =
        job -> {
          var winner =
              job.<Object>race(
                  List.of(Operand.function("stop", () -> waitForStop(job)), () -> rest(job, "a")));
          return List.of(winner, rest(job, "b"));
        };
    assertEquals(List.of("a", "b"), resultOf(handler));
    assertEquals(List.of(), seen);
  }
}
