package dev.millrace.testing;

import static dev.millrace.testing.Conditions.until;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.CircuitBreaker;
import dev.millrace.CodecException;
import dev.millrace.ErrorCode;
import dev.millrace.JobDefinition;
import dev.millrace.JobFailure;
import dev.millrace.JobRun;
import dev.millrace.LocalWorkers;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.NewInstance;
import dev.millrace.NewJob;
import dev.millrace.NewSchedule;
import dev.millrace.NoResult;
import dev.millrace.OpenTelemetryRecorder;
import dev.millrace.Source;
import dev.millrace.SubjectKeyStore;
import dev.millrace.VariableCodec;
import dev.millrace.Worker;
import dev.millrace.WorkerHealth;
import dev.millrace.api.ListRunsRequest;
import dev.millrace.api.Run;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.metrics.SdkMeterProvider;
import io.opentelemetry.sdk.metrics.data.MetricData;
import io.opentelemetry.sdk.testing.exporter.InMemoryMetricReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a worker and a client offer to those who run them. The nested classes share one broker. */
@Timeout(180)
class OperationTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofSeconds(60);
  private final MillraceClient client = BROKER.client();

  private static long settled(Worker worker, String type, String end) {
    return worker.metrics().types().get(type).settled().get(end);
  }

  private JobRun<Object> enqueue(String type) {
    return client.enqueue(NewJob.of(type, null).attempts(1));
  }

  @Nested
  class Workers {
    @ParameterizedTest
    @EnumSource(names = {"JOB_STREAM", "PUSH", "POLL"})
    void aPausedTypeWaitsAndKeepsItsAttempt(Source source) {
      var calls = new AtomicInteger();
      var paused = "paused-" + source;
      var other = "other-" + source;
      // A job that is sent to a call just as that is cancelled comes back after its lease.
      try (var worker =
          Worker.builder(client)
              .source(source)
              .lease(Duration.ofSeconds(20))
              .handle(paused, job -> calls.incrementAndGet(), task -> task.max(2))
              .handle(other, job -> null)
              .start()) {
        for (var round = 0; round < 3; round++) {
          worker.pause();
          var run = enqueue(paused);
          worker.resume(other);
          client.result(enqueue(other), WAIT);
          until(() -> worker.health().isReady());
          assertEquals(round, calls.get());
          worker.resume();
          assertEquals(round + 1, client.result(run.key(), Integer.class, WAIT));
        }
        assertThrows(IllegalArgumentException.class, () -> worker.pause("unknown"));
        worker.drain();
        assertEquals(new WorkerHealth(false, "the worker is closed"), worker.health());
      }
    }

    @ParameterizedTest
    @EnumSource(names = {"JOB_STREAM", "PUSH", "POLL"})
    void shortPausesLeaveNoJobBehind(Source source) {
      var type = "flickering-" + source;
      var faults = new SourceFaults();
      try (var own = MillraceClient.builder().address(BROKER.address()).intercept(faults).build();
          var worker =
              Worker.builder(own)
                  .source(source)
                  .lease(Duration.ofHours(1))
                  .backlogPoll(Duration.ofSeconds(1))
                  .handle(type, job -> null)
                  .start()) {
        client.result(enqueue(type), WAIT);
        faults.seen.clear();
        for (var round = 1; round < 30; round++) {
          enqueue(type);
          worker.pause();
          worker.resume();
        }
        until(() -> settled(worker, type, "completed") == 30);
        assertEquals(List.of(), faults.seen);
      }
    }

    @Test
    void aListenerCanTellATimeOut() throws InterruptedException {
      var errors = new LinkedBlockingQueue<Throwable>();
      try (var ignored =
          Worker.builder(client)
              .onFailure((job, error, isFinal) -> errors.add(error))
              .handle(
                  "endless",
                  job -> new CompletableFuture<>(),
                  task -> task.timeout(Duration.ofMillis(1)))
              .start()) {
        enqueue("endless");
        assertInstanceOf(TimeoutException.class, errors.take().getCause());
      }
    }

    @Test
    void anotherProgramGivesAResultThatIsNoObject() throws InterruptedException {
      var count = JobDefinition.of("count", Object.class, Long.class);
      var keys = new LinkedBlockingQueue<Long>();
      try (var ignored =
          Worker.builder(client)
              .handle(
                  count,
                  (job, input) -> {
                    keys.add(job.key());
                    return job.completeLater(Duration.ofDays(1));
                  })
              .start()) {
        var run = client.enqueue(count.job(Map.of()));
        client.completeJob(count, keys.take(), 7L);
        assertEquals(7L, client.result(run, WAIT));
      }
    }

    @Test
    void healthNamesAnOutage() {
      var broker = MillraceBroker.start();
      try (var own = MillraceClient.builder().address(broker.address()).build();
          var worker = Worker.builder(own).handle("any", job -> null).start()) {
        try (broker) {
          until(() -> worker.health().isReady());
        }
        until(() -> worker.health().problem().startsWith("the cluster is down: "));
      }
    }

    @Test
    void badJobsDoNotKeepTheCircuitOpen() {
      var badCalls = new AtomicInteger();
      var callsBeforeGood = new AtomicInteger();
      var moment = Duration.ofMillis(1);
      try (var worker =
          Worker.builder(client)
              .circuitBreaker(new CircuitBreaker(1, 1, 1, Duration.ofMillis(200)))
              .handle(
                  "mixed",
                  job -> {
                    if (job.attempt() > 1 || job.retries() > 1) {
                      throw new IOException("bad call " + badCalls.incrementAndGet());
                    }
                    callsBeforeGood.set(badCalls.get());
                    return null;
                  })
              .start()) {
        client.enqueue(NewJob.of("mixed", null).attempts(50).backoff(moment, moment));
        until(() -> badCalls.get() >= 2);
        client.result(enqueue("mixed"), WAIT);
        until(() -> settled(worker, "mixed", "failed") == 50);
        assertEquals(50, badCalls.get());
        assertTrue(callsBeforeGood.get() < 50);
      }
    }

    @Test
    void permanentFailuresDoNotOpenTheCircuit() {
      try (var worker =
          Worker.builder(client)
              .circuitBreaker(new CircuitBreaker(1, 1, 1, Duration.ofDays(1)))
              .handle(
                  "invalid",
                  job -> {
                    throw JobFailure.permanent("no such customer");
                  })
              .start()) {
        for (var count : List.of(1, 2)) {
          enqueue("invalid");
          until(() -> settled(worker, "invalid", "failed") == count);
        }
        assertEquals(0, settled(worker, "invalid", "given-back"));
      }
    }

    @Test
    void anOpenCircuitTriesOneJobAndThenAll() throws InterruptedException {
      var calls = new AtomicInteger();
      var trial = new CountDownLatch(1);
      var failures = new LinkedBlockingQueue<String>();
      try (var worker =
          Worker.builder(client)
              .circuitBreaker(new CircuitBreaker(1, 1, 1, Duration.ofMillis(50)))
              .onFailure(
                  (job, error, isFinal) -> {
                    throw new IOException("a listener costs nothing");
                  })
              .onFailure(
                  (job, error, isFinal) ->
                      failures.add(job.type() + " " + error.getMessage() + " " + isFinal))
              .handle("healthy", job -> null)
              .handle(
                  "flaky",
                  job -> {
                    if (calls.incrementAndGet() <= 2) {
                      throw new IOException("down");
                    }
                    trial.await();
                    return null;
                  })
              .start()) {
        for (var round = 0; round < 2; round++) {
          enqueue("flaky");
          assertEquals("flaky down true", failures.take());
        }
        var runs = List.of(enqueue("flaky"), enqueue("flaky"), enqueue("flaky"));
        until(() -> calls.get() >= 3);
        client.result(enqueue("healthy"), WAIT);
        assertEquals(3, calls.get());
        trial.countDown();
        runs.forEach(run -> client.result(run, WAIT));
        assertEquals(2, settled(worker, "flaky", "failed"));
      }
    }

    @Test
    void aTrialThatHangsClosesTheCircuit() {
      var calls = new AtomicInteger();
      var trial = new CountDownLatch(1);
      try (var worker =
          Worker.builder(client)
              .circuitBreaker(new CircuitBreaker(1, 1, 1, Duration.ofMillis(50)))
              .handle(
                  "hanging",
                  job -> {
                    var call = calls.incrementAndGet();
                    if (call == 1) {
                      throw new IOException("down");
                    }
                    if (call == 2) {
                      trial.await();
                    }
                    return null;
                  })
              .start()) {
        enqueue("hanging");
        until(() -> settled(worker, "hanging", "failed") == 1);
        enqueue("hanging");
        until(() -> calls.get() == 2);
        client.result(enqueue("hanging"), WAIT);
        assertEquals(3, calls.get());
        trial.countDown();
      }
    }

    @Test
    void anotherProgramCompletesAJob() throws InterruptedException {
      var keys = new LinkedBlockingQueue<Long>();
      var reader = InMemoryMetricReader.create();
      try (var telemetry =
              OpenTelemetrySdk.builder()
                  .setMeterProvider(SdkMeterProvider.builder().registerMetricReader(reader).build())
                  .build();
          var worker =
              Worker.builder(client)
                  .max(1)
                  .maxLostLeases(1)
                  .recorder(new OpenTelemetryRecorder(telemetry))
                  .handle(
                      "later",
                      job -> {
                        keys.add(job.key());
                        return job.completeLater(Duration.ofDays(1));
                      })
                  .start()) {
        var run = enqueue("later");
        until(() -> settled(worker, "later", "later") == 1);
        client.api().advanceClock(call -> call.duration(Duration.ofHours(1)));
        enqueue("later");
        until(() -> settled(worker, "later", "later") == 2);
        assertEquals(2, Set.copyOf(keys).size());
        client.api().advanceClock(call -> call.duration(Duration.ofDays(2)));
        until(() -> settled(worker, "later", "later") == 4);
        client.completeJob(keys.take(), Map.of("by", "a person"));
        assertEquals(Map.of("by", "a person"), client.result(run, WAIT));
        var metrics =
            reader.collectAllMetrics().stream()
                .collect(Collectors.toMap(MetricData::getName, metric -> metric));
        var durations =
            metrics.get("millrace.job.duration").getHistogramData().getPoints().iterator().next();
        assertEquals(4, durations.getCount());
        assertEquals(
            Set.of("later", "default"), Set.copyOf(durations.getAttributes().asMap().values()));
        assertEquals(
            0,
            metrics
                .get("millrace.jobs.active")
                .getLongSumData()
                .getPoints()
                .iterator()
                .next()
                .getValue());
      }
    }
  }

  @Nested
  class Clock {
    private static final Duration DAY = Duration.ofDays(1);

    @Test
    void advanceWaitsForASlowStepBesideBlockedHandlers() throws InterruptedException {
      var release = new CountDownLatch(1);
      var stepping = new CountDownLatch(1);
      var workers = new LocalWorkers(BROKER.address());
      try (var ignored =
          Worker.builder(client)
              .lease(DAY.multipliedBy(10))
              .drainTimeout(Duration.ZERO)
              .handle("latch", job -> release.await(1, TimeUnit.DAYS))
              .handle("future", job -> new CompletableFuture<>())
              .handle(
                  "asleep",
                  job -> {
                    Thread.sleep(DAY.toMillis());
                    return null;
                  })
              .handle(
                  "steps",
                  job -> {
                    job.step(
                        "slow",
                        step -> {
                          stepping.countDown();
                          Thread.sleep(700);
                        });
                    job.sleep("pause", DAY);
                    return null;
                  })
              .start()) {
        List.of("latch", "future", "asleep").forEach(OperationTest.this::enqueue);
        until(() -> Set.of("latch", "future", "asleep").equals(workers.blockedTypes(true)));
        until(() -> Set.of("latch").equals(workers.blockedTypes(false)));
        var run = enqueue("steps");
        stepping.await();
        BROKER.advance(DAY);
        assertNull(client.result(run, WAIT));
      }
      assertEquals(Set.of(), workers.wantedTypes());
    }
  }

  @Nested
  class Calls {
    @Test
    void pagesFollowEachOther() {
      var keys = Set.of(enqueue("paged").key(), enqueue("paged").key(), enqueue("paged").key());
      var request = new ListRunsRequest().pageSize(2).filter(runs -> runs.types("paged"));
      until(
          () ->
              keys.equals(
                  client.api().listRunsAll(request).map(Run::key).collect(Collectors.toSet())));
      assertEquals(2, client.api().listRuns(request).runs().size());
    }

    @Test
    void variablesPassTheCodec(@TempDir Path keys) {
      var input = Map.of("customer", "ada", "iban", "DE89370400440532013000");
      var codec = VariableCodec.create().encrypt(SubjectKeyStore.folder(keys), "customer", "iban");
      try (var sealing = MillraceClient.builder().address(BROKER.address()).codec(codec).build()) {
        var key =
            sealing
                .api()
                .enqueueJob(job -> job.type("sealed").variables(input))
                .processInstanceKey();
        var stored =
            sealing
                .api()
                .getRun(call -> call.ref(ref -> ref.key(key)))
                .run()
                .orElseThrow()
                .input()
                .orElseThrow();
        assertFalse(stored.toString().contains(input.get("iban")));
        assertEquals(input, stored.as(Map.class));
      }
    }

    @Test
    void aSealedValueIsRefusedInAnyPartOfARequest(@TempDir Path keys) {
      var iban = "DE89370400440532013000";
      var input = Map.of("customer", "ada", "iban", iban);
      var codec =
          VariableCodec.create()
              .encrypt(SubjectKeyStore.folder(keys), "customer", "iban")
              .sealTexts();
      try (var sealing = MillraceClient.builder().address(BROKER.address()).codec(codec).build()) {
        var api = sealing.api();
        for (var call :
            List.<Executable>of(
                () ->
                    api.enqueueJob(
                        job -> job.type("any").variables(input).tags(tags -> tags.values(iban))),
                () -> api.enqueueJob(job -> job.type("any").variables(input).queue(iban)),
                () -> sealing.enqueue(NewJob.of("any", input).queue(iban)),
                () ->
                    api.sendToRun(
                        send -> send.ref(ref -> ref.type("any").id(iban)).name("note").data(input)),
                () ->
                    api.setSchedule(
                        set -> set.id(iban).settings(settings -> settings.variables(input))),
                () ->
                    sealing.createInstance(
                        NewInstance.of("any").requestId(iban).variables(input)))) {
          assertInstanceOf(
              CodecException.class, assertThrows(MillraceException.class, call).getCause());
        }
      }
    }

    @Test
    void aMissingFieldIsNamed() {
      var refusal =
          assertThrows(MillraceException.class, () -> client.api().failJob(call -> call.jobKey(1)));
      assertTrue(refusal.getMessage().contains("retries of FailJobRequest"), refusal.getMessage());
    }

    @Test
    void optionsOfRunsReachTheBroker() {
      var job = NewJob.of("named", null).id("A");
      var first = client.enqueue(job);
      assertEquals(
          ErrorCode.ALREADY_EXISTS,
          assertThrows(
                  MillraceException.class, () -> client.enqueue(job.ifExists(NewJob.IfExists.FAIL)))
              .code());
      assertFalse(client.enqueue(job.ifExists(NewJob.IfExists.REPLACE)).isRepeated());
      assertThrows(NoResult.class, () -> client.result(first, WAIT));
      var lined = NewJob.of("named", null).id("B").sequence("s");
      assertFalse(client.enqueue(lined).isRepeated());
      assertTrue(client.enqueue(lined).isRepeated());
      assertThrows(
          IllegalArgumentException.class,
          () -> NewSchedule.ofJob("daily", NewJob.of("named", null).sequence("s")));
    }
  }
}
