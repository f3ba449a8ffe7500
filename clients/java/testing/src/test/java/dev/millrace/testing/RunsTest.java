package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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
import dev.millrace.Operand;
import dev.millrace.ReplayReport;
import dev.millrace.RunAddress;
import dev.millrace.Step;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import dev.millrace.SubjectKeyStore;
import dev.millrace.VariableCodec;
import dev.millrace.Worker;
import dev.millrace.api.ScheduleSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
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
    one.deploy(job -> order(job, false));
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
    one.deploy(job -> order(job, true));
    one.awaitHandBack("job.patched");
    one.deploy(patched);
    one.assertEffects("ship");
  }

  @Test
  void checkReplayFindsBothDirectionsOfARollout() throws InterruptedException {
    JobHandler patched = job -> order(job, job.patched("fee"));
    one.deploy(patched);
    BROKER.awaitSleeping(one.run);
    assertEquals(new ReplayReport(1, List.of()), BROKER.client().checkReplay(one.type, patched));
    JobHandler longer = job -> note(job, "new") == null ? patched.handle(job) : null;
    for (var handler : List.<JobHandler>of(job -> order(job, true), longer, job -> null)) {
      var departure = BROKER.client().checkReplay(one.type, handler).departures().get(0);
      assertTrue(departure.problem().contains("the patch 'fee'"), departure.problem());
    }
    one.assertEffects("fee", "ship");
  }

  @Test
  void aReleaseThatCannotReadTheInputOfARunDoesNotEndIt() throws InterruptedException {
    one.run =
        BROKER
            .client()
            .enqueue(NewJob.of(one.type, Map.of("value", "a")).id("id").failWhenExhausted(true));
    one.deploy(job -> order(job, false));
    BROKER.awaitSleeping(one.run);
    one.deploy(job -> job.variables(Count.class));
    one.awaitHandBack("The handler has failed");
  }

  @Test
  void aStepHasTheAttemptsOfItsJob() {
    one.deploy(
        job -> {
          job.step("quote", step -> {});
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
    one.deploy(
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
  void aStepWithAnUndoFinishesAfterItHasLostARace() {
    Step.Action book =
        step -> {
          seen.add("book");
          Conditions.until(() -> seen.contains("next"));
        };
    one.deploy(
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
    assertEquals(List.of("book", "next", "unbook"), seen);
  }

  @Test
  void aCancellationLetsAStepWithAnUndoFinishInARace() {
    var isOver = new CountDownLatch(1);
    Step.Action book =
        step -> {
          seen.add("book");
          isOver.await();
        };
    one.deploy(
        job -> {
          Callable<Object> booking =
              () -> {
                job.step("book", StepOptions.once(), book, step -> seen.add("unbook"));
                return null;
              };
          return job.race(
              List.of(booking, Operand.single(() -> job.receive(List.of("never"), null))));
        });
    Conditions.until(() -> !seen.isEmpty());
    BROKER.client().runs().cancel(one.address());
    isOver.countDown();
    one.assertNoResult("cancelled");
    assertEquals(List.of("book", "unbook"), seen);
  }

  @Test
  void runsFailForGoodUnlessTheyAskForAnIncident() {
    var bad = NewJob.of("bad-" + one.type, null);
    JobHandler decline =
        job -> {
          throw JobFailure.permanent("declined");
        };
    one.deploy(
        Worker.builder(BROKER.client()).handle("bad-" + one.type, decline),
        job -> {
          try {
            return job.call("child", bad);
          } catch (StepFailed e) {
            return note(job, e.getType());
          }
        });
    one.assertEffects("Failed");
    try (var client = MillraceClient.builder().address(BROKER.address()).build()) {
      client.schedules().set(NewSchedule.ofJob(one.type, bad).every(OneRun.DAY));
      var settings = client.schedules().get(one.type).getSettings();
      assertTrue(settings.getJobOptions().getFailWhenExhausted());
      client.schedules().remove(one.type);
      var runs = List.of(client.enqueue(bad), client.enqueue(bad.failWhenExhausted(false)));
      var incidents =
          runs.stream()
              .map(run -> assertThrows(NoResult.class, () -> client.result(run, OneRun.DAY)))
              .map(end -> end.getIncidentKey() != 0);
      assertEquals(List.of(false, true), incidents.toList());
      var failed = runs.get(0).key();
      assertEquals(failed, client.runs().send(RunAddress.of(failed), "note", null));
    }
  }

  @Test
  void generatedCallsSendTheSameDefaults() {
    one.deploy(
        BROKER
            .worker()
            .handle(
                "bad-" + one.type,
                job -> {
                  throw JobFailure.permanent("declined");
                }),
        job -> null);
    var api = BROKER.client().api();
    var incidents =
        Stream.of(
                api.enqueueJob(it -> it.type("bad-" + one.type)),
                api.enqueueJob(
                    it -> it.type("bad-" + one.type).options(own -> own.failWhenExhausted(false))))
            .map(
                run ->
                    assertThrows(
                        NoResult.class,
                        () ->
                            BROKER
                                .client()
                                .result(run.processInstanceKey(), Map.class, OneRun.DAY)))
            .map(end -> end.getIncidentKey() != 0);
    assertEquals(List.of(false, true), incidents.toList());
    var daily = new ScheduleSettings().jobType(one.type).cron("0 0 * * *");
    var made = api.setSchedule(it -> it.id(one.type).settings(daily));
    var options =
        api.getSchedule(it -> it.id(one.type)).schedule().settings().jobOptions().orElseThrow();
    assertTrue(made.changed() && options.failWhenExhausted().orElseThrow());
    api.setSchedule(
        it -> it.id(one.type).settings(daily.jobOptions(own -> own.failWhenExhausted(false))));
    var stored = api.getSchedule(it -> it.id(one.type)).schedule().settings();
    assertFalse(api.setSchedule(it -> it.id(one.type).settings(stored)).changed());
    BROKER.client().schedules().remove(one.type);
  }

  @Test
  void nothingStaysNothing() {
    var find = "find-" + one.type;
    one.deploy(
        Worker.builder(BROKER.client()).handle(find, job -> null),
        job -> job.call("find", NewJob.of(find, null)));
    assertNull(one.result());
    assertNull(BROKER.client().result(one.run.key(), Count.class, OneRun.DAY));
  }

  @Test
  void messagesOutliveARestart() {
    one.deploy(
        job -> {
          var sum =
              (Integer) job.<Map<String, Object>>variables(Map.class).getOrDefault("value", 0);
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
    one.deploy(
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
          Worker.builder(client).handle(child, (job, count) -> count),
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
    one.deploy(whole);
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
  void aRunWaitsForAWorkerThatHasItsPatch() {
    one.deploy(
        job -> {
          if (job.attempt() == 1 && job.patched("fee")) {
            throw new IOException("it is down");
          }
          return note(job, "fee");
        });
    one.awaitHandBack("job.deprecatePatch");
    one.deploy(
        job -> {
          job.deprecatePatch("fee");
          return note(job, "fee");
        });
    one.assertEffects("fee");
  }
}
