package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.Job;
import dev.millrace.JobDefinition;
import dev.millrace.JobFailure;
import dev.millrace.JobHandler;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.NewSchedule;
import dev.millrace.NoResult;
import dev.millrace.ReplayReport;
import dev.millrace.RunAddress;
import dev.millrace.Step;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import dev.millrace.SubjectKeyStore;
import dev.millrace.VariableCodec;
import dev.millrace.Worker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What Java has around the step machine, whose transitions all SDKs test with the same files. */
@Timeout(60)
class RunsTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  @RegisterExtension final OneRun one = new OneRun(BROKER);

  private final List<Object> seen = one.seen;

  private Object note(Job job, String name) throws InterruptedException {
    job.step(name, step -> seen.add(name));
    return null;
  }

  record Count(int value) {}

  private Object order(Job job, boolean hasFee) throws InterruptedException {
    if (hasFee) {
      note(job, "fee");
    }
    job.sleep("pause", OneRun.DAY);
    return note(job, "ship");
  }

  @Test
  void checkReplayNamesTheRunsThatWouldStop() throws InterruptedException {
    JobHandler patched = job -> order(job, job.patched("fee"));
    one.strict(job -> order(job, false));
    BROKER.awaitSleeping(one.run);
    assertEquals(new ReplayReport(1, List.of()), BROKER.client().checkReplay(one.type, patched));
    for (var handler :
        List.<JobHandler>of(
            job -> order(job, true),
            job -> {
              throw new IOException("it is down");
            })) {
      var departure = BROKER.client().checkReplay(one.type, handler).departures().get(0);
      assertEquals("id", departure.id());
      assertTrue(departure.problem().contains("the sleep 'pause'"), departure.problem());
    }
    one.strict(job -> order(job, true));
    one.assertNoResult("job.patched");
    one.strict(patched);
    BROKER.client().runs().retry(one.address());
    one.assertEffects("ship");
  }

  @Test
  void checkReplayFindsBothDirectionsOfARolloutUnderTheEdition() throws InterruptedException {
    JobHandler patched = job -> order(job, job.patched("fee"));
    one.deploy(Worker.builder(BROKER.client()).edition(2027), patched);
    BROKER.awaitSleeping(one.run);
    assertEquals(new ReplayReport(1, List.of()), BROKER.client().checkReplay(one.type, patched));
    JobHandler longer = job -> note(job, "new") == null ? patched.handle(job) : null;
    for (var handler : List.<JobHandler>of(job -> order(job, true), longer, job -> null)) {
      var departure = BROKER.client().checkReplay(one.type, handler).departures().get(0);
      assertTrue(departure.problem().contains("the patch 'fee'"), departure.problem());
    }
    // It has no edition, and follows the journal.
    one.lenient(patched);
    one.assertEffects("fee", "ship");
  }

  @Test
  void aReleaseThatCannotReadTheInputOfARunDoesNotEndIt() throws InterruptedException {
    one.run =
        BROKER
            .client()
            .enqueue(NewJob.of(one.type, Map.of("value", "a")).id("id").failWhenExhausted(true));
    one.lenient(job -> order(job, false));
    BROKER.awaitSleeping(one.run);
    one.lenient(job -> job.variables(Count.class));
    one.assertNoResult("incident");
  }

  @Test
  void stepsWithNewNamesDoNotRenewTheAttemptsOfAStepThatFails() {
    one.lenient(
        job -> {
          job.step("quote " + job.attempt(), step -> {});
          job.step(
              "charge",
              step -> {
                seen.add("charge");
                throw new IOException("it is declined");
              });
          return null;
        });
    one.assertNoResult("it is declined");
    assertEquals(3, seen.size());
  }

  @Test
  void aCancellationAbortsAStepWithoutAnUndoAndAnUndoHasItsAttempts() {
    Step.Action release =
        step -> {
          seen.add("release");
          if (seen.size() < 6) {
            throw new IOException("it is down");
          }
        };
    one.lenient(
        job -> {
          job.step("hold", StepOptions.attempts(5), step -> {}, release);
          job.step(
              "work",
              step -> {
                seen.add("work");
                Thread.sleep(OneRun.DAY.toMillis());
              });
          return null;
        });
    Conditions.until(() -> !seen.isEmpty());
    BROKER.client().runs().cancel(one.address());
    one.assertNoResult("cancelled");
    assertEquals(6, seen.size());
  }

  @Test
  void aStepThatARaceHasInterruptedIsNotLost() {
    Step.Action book =
        step -> {
          seen.add("book");
          Thread.sleep(OneRun.DAY.toMillis());
        };
    one.lenient(
        job -> {
          Callable<Object> booking =
              () -> {
                job.step("book", StepOptions.once(), book, step -> seen.add("unbook"));
                return null;
              };
          Callable<Object> other =
              () -> {
                job.step("other", step -> Conditions.until(() -> !seen.isEmpty()));
                return null;
              };
          job.race(List.of(booking, other));
          job.step("next", step -> seen.add("next"));
          return job.receive(List.of("never"), null);
        });
    Conditions.until(() -> seen.size() == 2);
    BROKER.client().runs().cancel(one.address());
    one.assertNoResult("cancelled");
    assertEquals(List.of("book", "next"), seen);
  }

  @Test
  void aCancellationLetsAStepWithAnUndoFinishInARace() {
    var isOver = new CountDownLatch(1);
    Step.Action book =
        step -> {
          seen.add("book");
          isOver.await();
        };
    one.lenient(
        job -> {
          Callable<Object> booking =
              () -> {
                job.step("book", StepOptions.once(), book, step -> seen.add("unbook"));
                return null;
              };
          try {
            return job.race(List.of(booking, () -> job.receive(List.of("never"), null)));
          } finally {
            isOver.countDown();
          }
        });
    Conditions.until(() -> !seen.isEmpty());
    BROKER.client().runs().cancel(one.address());
    one.assertNoResult("cancelled");
    assertEquals(List.of("book", "unbook"), seen);
  }

  @Test
  void theEditionOfTheCallerDecides() {
    var bad = NewJob.of("bad-" + one.type, null);
    JobHandler decline =
        job -> {
          throw JobFailure.permanent("declined");
        };
    one.deploy(
        Worker.builder(BROKER.client()).edition(2027).handle("bad-" + one.type, decline),
        job -> {
          try {
            return job.call("child", bad);
          } catch (StepFailed e) {
            return note(job, e.getType());
          }
        });
    one.assertEffects("Failed");
    try (var client = MillraceClient.builder().address(BROKER.address()).edition(2027).build()) {
      client.schedules().set(NewSchedule.ofJob(one.type, bad).every(OneRun.DAY));
      var settings = client.schedules().get(one.type).getSettings();
      assertTrue(settings.getJobOptions().getFailWhenExhausted());
      client.schedules().remove(one.type);
      var runs =
          List.of(
              client.enqueue(bad),
              BROKER.client().enqueue(bad),
              client.enqueue(bad.failWhenExhausted(false)));
      var incidents =
          runs.stream()
              .map(run -> assertThrows(NoResult.class, () -> client.result(run, OneRun.DAY)))
              .map(end -> end.getIncidentKey() != 0);
      assertEquals(List.of(false, true, true), incidents.toList());
      var failed = runs.get(0).key();
      assertEquals(failed, client.runs().send(RunAddress.of(failed), "note", null));
    }
    assertThrows(IllegalArgumentException.class, () -> MillraceClient.builder().edition(2030));
  }

  @Test
  void nothingStaysNothingUnderTheEdition() {
    var find = "find-" + one.type;
    one.deploy(
        Worker.builder(BROKER.client()).edition(2027).handle(find, job -> null),
        job -> job.call("find", NewJob.of(find, null)));
    assertEquals(Map.of(), one.result());
    try (var client = MillraceClient.builder().address(BROKER.address()).edition(2027).build()) {
      var key = client.enqueue(NewJob.of(one.type, null)).key();
      assertNull(client.result(key, Count.class, OneRun.DAY));
      assertEquals(Map.of(), BROKER.client().result(key, Map.class, OneRun.DAY));
    }
  }

  @Test
  void theEditionMakesStepsStrictUnlessTheyAreTurnedOff() {
    JobHandler twice =
        job -> {
          note(job, "same");
          return note(job, "same");
        };
    one.deploy(Worker.builder(BROKER.client()).edition(2027), twice);
    one.assertNoResult("same");
    one.deploy(Worker.builder(BROKER.client()).strictSteps(false).edition(2027), twice);
    // The first journal keeps its rules.
    seen.clear();
    one.run = BROKER.client().enqueue(NewJob.of(one.type, null));
    one.assertEffects("same", "same");
  }

  @Test
  void messagesOutliveARestart() {
    one.strict(
        job -> {
          var sum = job.<Count>variables(Count.class).value();
          var message = job.receive(List.of("end", "add"), null).orElseThrow();
          return "end".equals(message.name())
              ? new Count(sum)
              : job.restart(new Count(sum + message.data(Count.class).value()));
        });
    var runs = BROKER.client().runs();
    runs.send(one.address(), "add", new Count(2));
    assertTrue(
        runs.sendOrEnqueue(NewJob.of(one.type, null).id("id"), "add", new Count(3)).isRepeated());
    runs.send(RunAddress.of(one.run.key()), "end", null);
    assertEquals(Map.of("value", 5), one.result());
  }

  @Test
  void aCancellationUndoesTheLastStepFirst() throws InterruptedException {
    one.strict(
        job -> {
          job.step(
              "hold",
              Count.class,
              StepOptions.once(),
              step -> new Count(4),
              (step, held) -> seen.add(held));
          job.withKey("a")
              .withKey(1)
              .step(
                  "book",
                  StepOptions.once(),
                  step -> {},
                  step -> seen.add(step.id().replace(job.id(), "")));
          return order(job, false);
        });
    BROKER.awaitSleeping(one.run);
    assertTrue(BROKER.client().runs().cancel(one.address()));
    one.assertNoResult("cancelled");
    assertEquals(List.of(":book[a/1]:1:undo", new Count(4)), seen);
  }

  @Test
  void aHandlerEnqueuesAndCallsWithOptions() {
    var child = JobDefinition.of(one.type + "-child", Count.class, Count.class).withAttempts(1);
    one.deploy(
        BROKER.worker().handle(child, (job, count) -> new Count(6 / count.value())),
        job -> {
          var run = job.enqueue("later", child.job(new Count(1)).tags("org:7"));
          var all = job.callAll("parts", child, List.of(new Count(2), new Count(0)));
          var failed = assertThrows(StepFailed.class, () -> all.get(1).orElseThrow());
          try {
            return job.call("slow", NewJob.of("nobody", null).delay(OneRun.DAY), OneRun.DAY);
          } catch (StepFailed e) {
            seen.addAll(
                List.of(
                    BROKER.client().result(run, OneRun.DAY),
                    all.get(0).orElseThrow(),
                    failed.getType(),
                    e.getType()));
            return null;
          }
        });
    one.assertEffects(new Count(6), new Count(3), "Failed", "TimeoutError");
  }

  @Test
  void aSealedJournalHasMessagesFanOutsAndUndos(@TempDir Path keys) {
    var codec =
        VariableCodec.create()
            .encrypt(SubjectKeyStore.folder(keys), "customerId", "value")
            .sealTexts();
    var child = JobDefinition.of(one.type + "-child", Count.class, Count.class);
    try (var client =
        MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec).build()) {
      var run =
          NewJob.of(one.type, Map.of("customerId", 17, "value", 1))
              .id("id")
              .failWhenExhausted(true);
      one.run = client.runs().sendOrEnqueue(run, "add", Map.of("customerId", 17, "value", 5));
      one.deploy(
          Worker.builder(client).strictSteps(true).handle(child, (job, count) -> count),
          job -> {
            job.step(
                "hold",
                List.class,
                StepOptions.once(),
                step -> List.of(7L),
                (step, held) -> seen.add(held));
            var count = job.receive(List.of("add"), null).orElseThrow().data(Count.class);
            var part = job.callAll("parts", child, List.of(count)).get(0).orElseThrow();
            job.step("note", step -> seen.add(part));
            throw JobFailure.permanent("no stock");
          });
      one.assertNoResult("has failed");
      one.worker.close();
    }
    assertEquals(List.of(new Count(5), List.of(7L)), seen);
  }

  @Test
  void anUndoSeesWhatTheHandlerHasKeptAndMustStayInTheCode() throws InterruptedException {
    JobHandler hold =
        job -> {
          var held = new AtomicInteger();
          held.set(
              job.step(
                  "hold",
                  Integer.class,
                  StepOptions.once(),
                  step -> 4,
                  (step, unused) -> seen.add(held.get())));
          return null;
        };
    JobHandler whole =
        job -> {
          hold.handle(job);
          return order(job, false);
        };
    one.strict(whole);
    BROKER.awaitSleeping(one.run);
    assertEquals(List.of(), BROKER.client().checkReplay(one.type, whole).departures());
    for (var changed : List.<JobHandler>of(hold, job -> order(job, false))) {
      assertEquals(1, BROKER.client().checkReplay(one.type, changed).departures().size());
    }
    BROKER.client().runs().cancel(one.address());
    one.assertNoResult("cancelled");
    assertEquals(List.of(4), seen);
  }

  @Test
  void aPatchCanBeRemovedBeforeItsStepHasEnded() {
    one.strict(
        job -> {
          if (job.attempt() == 1 && job.patched("fee")) {
            throw new IOException("it is down");
          }
          return note(job, "fee");
        });
    one.assertEffects("fee");
  }
}
