package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.millrace.Job;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Steps among the habits of Java: exceptions, retry loops and erased types. */
@Timeout(60)
class StepHabitsTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  @RegisterExtension final OneRun one = new OneRun(BROKER);

  private final List<Object> seen = one.seen;

  private Object note(Job job, String name) throws InterruptedException {
    job.step(name, step -> seen.add(name));
    return null;
  }

  static class Declined extends Exception {
    private static final long serialVersionUID = 1;

    Declined() {
      super("no money");
    }
  }

  private static void decline(Job job) throws InterruptedException {
    job.step(
        "pay",
        StepOptions.once(),
        step -> {
          throw new Declined();
        });
  }

  @Test
  void aFailureHasItsTypeAndNoCause() {
    one.deploy(
        job -> {
          var failed = assertThrows(StepFailed.class, () -> decline(job));
          return List.of(failed.getType(), failed.getCause() == null);
        });
    assertEquals(List.of("Declined", true), one.result());
  }

  @Test
  void aRetryAroundStepsWithKeysStops() {
    one.deploy(
        job -> {
          note(job.withKey(7), "charge");
          assertThrows(StepFailed.class, () -> decline(job));
          return note(job.withKey(7), "charge");
        });
    one.assertNoResult("has used this name before");
    assertEquals(List.of("charge"), seen);
  }

  @Test
  void aStepWhoseErrorWasCaughtDoesNotRunLater() {
    one.deploy(
        job -> {
          assertThrows(
              StepFailed.class,
              () ->
                  job.step(
                      "first",
                      StepOptions.once(),
                      step -> {
                        seen.add("first");
                        throw new StackOverflowError();
                      }));
          job.sleep("pause", OneRun.DAY);
          return null;
        });
    one.assertEffects("first");
  }

  @Test
  void aJobThatIsGivenBackBetweenStepsIsParked() {
    one.deploy(
        BROKER.worker(),
        job -> {
          try {
            note(job, "reserve");
            return note(job, "ship");
          } finally {
            seen.add(job.isParked());
          }
        });
    one.assertEffects("reserve", true, "ship", false);
  }

  @Test
  void aRawListKeepsItsLongsInAReplay() {
    one.deploy(
        job -> {
          seen.add(job.step("ids", List.class, step -> List.of(7L)));
          job.sleep("pause", OneRun.DAY);
          return null;
        });
    one.assertEffects(List.of(7L), List.of(7L));
  }

  private CompletableFuture<Void> send() {
    return CompletableFuture.runAsync(() -> seen.add("sent"));
  }

  @Test
  void refusesAStepThatDiscardsItsFutureBeforeItRuns() {
    one.deploy(
        job -> {
          job.step("mail", step -> send());
          return note(job, "next");
        });
    one.assertNoResult("Wait for it with join()");
    assertEquals(List.of(), seen);
  }

  @Test
  void refusesAnUndoThatDiscardsItsFutureBeforeItsStepRuns() {
    one.deploy(
        job ->
            job.step(
                "hold",
                Boolean.class,
                StepOptions.once(),
                _ -> seen.add("hold"),
                (_, _) -> send()));
    one.assertNoResult("Wait for it with join()");
    assertEquals(List.of(), seen);
  }

  @Test
  void refusesAFutureAsAResult() {
    one.deploy(job -> job.step("mail", Object.class, step -> send()));
    one.assertNoResult("is no result yet");
  }

  @Test
  void aStepThatJoinsItsFutureEndsAfterIt() {
    one.deploy(
        job -> {
          job.step("mail", step -> send().join());
          return note(job, "next");
        });
    one.assertEffects("sent", "next");
  }

  @Test
  void refusesAResultThatChanges() {
    one.deploy(job -> job.step("sum", Map.class, step -> Map.of("cents", 7L)));
    one.assertNoResult("comes back as a java.lang.Integer");
  }
}
