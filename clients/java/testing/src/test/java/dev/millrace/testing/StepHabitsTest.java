package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.millrace.Job;
import dev.millrace.Message;
import dev.millrace.StepFailed;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Steps among the habits of Java: exceptions, pools, futures and erased types. */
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

  static final class DeclinedWithStatus extends Declined {
    private static final long serialVersionUID = 1;

    int status;
  }

  private void failAtFirst(Job job) throws InterruptedException {
    job.step(
        "pay",
        step -> {
          seen.add(step.id().replace(job.id(), ""));
          if (job.attempt() == 1) {
            throw new Declined();
          }
        });
  }

  private Object byCause(Job job, Declined thrown) throws InterruptedException {
    try {
      job.step(
          "pay",
          step -> {
            throw thrown;
          });
    } catch (StepFailed e) {
      note(job, e.getCause() instanceof Declined ? "remind" : "alarm");
    }
    job.sleep("pause", OneRun.DAY);
    return null;
  }

  @Test
  void aReplayHasTheClassOfTheCause() {
    one.lenient(job -> byCause(job, new Declined()));
    one.assertEffects("remind");
  }

  @Test
  void aReplayWithoutTheCauseStopsBeforeTheOtherBranch() {
    one.lenient(job -> byCause(job, new DeclinedWithStatus()));
    one.assertNoResult("getCause()");
    assertEquals(List.of("remind"), seen);
  }

  private Object inPool(Job job) throws Exception {
    for (var done :
        one.pool.<Object>invokeAll(
            List.of(
                () -> {
                  failAtFirst(job);
                  return null;
                },
                () -> note(job, "other")))) {
      done.get();
    }
    return null;
  }

  @Test
  void aFailureInAPoolIsTriedAgain() {
    one.strict(this::inPool);
    one.assertEffects(":pay:1", "other", ":pay:1");
  }

  @Test
  void withoutStrictStepsARetryRunsItAgain() {
    one.lenient(this::inPool);
    one.assertNoResult("failure is in the journal");
    BROKER.client().runs().retry(one.address());
    one.assertEffects(":pay:1", "other", ":pay:1");
  }

  @Test
  void aRetryAroundStepsWithKeysStops() {
    one.strict(
        job -> {
          note(job.withKey(7), "charge");
          assertThrows(StepFailed.class, () -> failAtFirst(job));
          return note(job.withKey(7), "charge");
        });
    one.assertNoResult("@Retryable");
    assertEquals(List.of("charge", ":pay:1"), seen);
  }

  @Test
  void aStepThatWasCancelledDoesNotRunLater() {
    var begun = new CountDownLatch(1);
    one.lenient(
        job -> {
          var first =
              one.pool.submit(
                  () ->
                      job.step(
                          "first",
                          Boolean.class,
                          step -> {
                            seen.add("first");
                            begun.countDown();
                            return new CountDownLatch(1).await(1, TimeUnit.DAYS);
                          }));
          begun.await();
          assertThrows(TimeoutException.class, () -> first.get(200, TimeUnit.MILLISECONDS));
          first.cancel(true);
          one.pool.submit(() -> note(job, "second")).get();
          if (job.attempt() == 1) {
            throw new Declined();
          }
          return null;
        });
    one.assertEffects("first", "second");
  }

  @Test
  void aStepWhoseErrorWasCaughtDoesNotRunLater() {
    one.lenient(
        job -> {
          assertThrows(
              Throwable.class,
              () ->
                  job.step(
                      "first",
                      step -> {
                        seen.add("first");
                        throw new StackOverflowError();
                      }));
          job.sleep("pause", OneRun.DAY);
          return null;
        });
    one.assertEffects("first");
  }

  private Object timedWait(Job job, long ms) throws Exception {
    var answer = one.pool.submit(() -> job.waitFor("paid", one.type, null, Map.class));
    try {
      answer.get(ms, TimeUnit.MILLISECONDS);
      return note(job, "ship");
    } catch (TimeoutException e) {
      answer.cancel(true);
      return one.pool.submit(() -> note(job, "remind")).get();
    }
  }

  @Test
  void aTimeoutAroundAWaitPassesAlsoInTheReplay() {
    one.lenient(
        job -> {
          timedWait(job, 1_300);
          if (job.attempt() == 1) {
            BROKER.client().publishMessage(Message.of("paid").correlationKey(one.type));
            throw new Declined();
          }
          return null;
        });
    one.assertEffects("remind");
  }

  @Test
  void aNewThreadGetsToItsFirstStepBeforeFinallyCancelsIt() {
    var paid =
        Message.of("paid").correlationKey(one.type).timeToLive(OneRun.DAY.multipliedBy(10_000));
    one.lenient(
        job -> {
          var asking =
              one.pool.submit(
                  () -> {
                    Thread.sleep(500);
                    job.step("ask", step -> BROKER.client().publishMessage(paid));
                    return null;
                  });
          try {
            job.waitFor("paid", one.type, null, Map.class);
            asking.get();
            return note(job, "ship");
          } finally {
            asking.cancel(true);
          }
        });
    one.assertEffects("ship");
  }

  @Test
  void strictStepsRefuseATimeoutAroundAWait() {
    one.strict(job -> timedWait(job, 50_000));
    one.assertNoResult("job.race");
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
    one.strict(
        job -> {
          seen.add(job.step("ids", List.class, step -> List.of(7L)));
          job.sleep("pause", OneRun.DAY);
          return null;
        });
    one.assertEffects(List.of(7L), List.of(7L));
  }

  @Test
  void strictStepsRefuseAResultThatChanges() {
    one.strict(job -> job.step("sum", Map.class, step -> Map.of("cents", 7L)));
    one.assertNoResult("comes back as a java.lang.Integer");
  }
}
