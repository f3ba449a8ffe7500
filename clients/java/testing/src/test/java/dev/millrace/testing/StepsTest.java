package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.ErrorCode;
import dev.millrace.JobDefinition;
import dev.millrace.JobHandler;
import dev.millrace.JobRun;
import dev.millrace.Message;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.NewJob;
import dev.millrace.NewSchedule;
import dev.millrace.NoResult;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import dev.millrace.Worker;
import dev.millrace.contract.v1.EnqueueJobsRequest;
import dev.millrace.contract.v1.LogLine;
import dev.millrace.contract.v1.ReportProgressRequest;
import dev.millrace.contract.v1.WriteJournalRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Enqueued jobs, their steps and reports, and schedules. */
@Timeout(60)
class StepsTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofSeconds(50);
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration MOMENT = Duration.ofMillis(1);

  /** The requests of the client. */
  private static final List<Object> SENT = new CopyOnWriteArrayList<>();

  private static final MillraceClient CLIENT =
      MillraceClient.builder()
          .address("grpc://" + BROKER.address())
          .intercept(new Recorder())
          .build();

  private final String type = "type-" + UUID.randomUUID();
  private final List<Object> seen = new CopyOnWriteArrayList<>();
  private Worker worker;

  record Count(int value) {}

  private static final class Recorder implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void sendMessage(Q request) {
          SENT.add(request);
          super.sendMessage(request);
        }
      };
    }
  }

  @BeforeEach
  void forget() {
    SENT.clear();
  }

  @AfterEach
  void stop() {
    if (worker != null) {
      worker.close();
    }
  }

  @AfterAll
  static void close() {
    CLIENT.close();
  }

  private static <T> List<T> sent(Class<T> kind) {
    return SENT.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  private JobRun<Object> start(JobHandler handler) {
    worker = Worker.builder(CLIENT).handle(type, handler).start();
    return CLIENT.enqueue(NewJob.of(type, null).attempts(3).backoff(MOMENT, MOMENT));
  }

  private long settled(String how) {
    return worker.metrics().types().get(type).settled().getOrDefault(how, 0L);
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(5);
    }
  }

  /** Lets time pass after the job has been parked or has failed so often. */
  private void advanceAfter(String how, int times) throws InterruptedException {
    until(() -> settled(how) >= times);
    BROKER.advance(DAY);
  }

  private void assertIncident(String part, JobHandler handler) {
    var run = start(handler);
    var message = assertThrows(NoResult.class, () -> CLIENT.result(run, WAIT)).getMessage();
    assertTrue(message.contains(part), message);
    worker.close();
  }

  @Test
  void enqueuesTypedJobsOnce() {
    var twice = JobDefinition.of(type, Count.class, Count.class);
    var first = CLIENT.enqueue(twice.job(new Count(2)).id("a"));
    assertEquals(
        new JobRun<>(first.key(), true, Count.class),
        CLIENT.enqueue(twice.job(new Count(9)).id("a")));
    assertEquals(
        ErrorCode.DEADLINE_EXCEEDED,
        assertThrows(MillraceException.class, () -> CLIENT.result(first, Duration.ZERO)).code());
    var many =
        CLIENT.enqueueAll(
            IntStream.range(0, 3)
                .mapToObj(one -> twice.withAttempts(one).job(new Count(one)))
                .toList());
    assertEquals(ErrorCode.INVALID_ARGUMENT, many.get(0).error().code());
    worker =
        Worker.builder(CLIENT).handle(twice, (job, count) -> new Count(2 * count.value())).start();
    assertEquals(new Count(4), CLIENT.result(first, WAIT));
    assertEquals(new Count(2), CLIENT.result(many.get(1).run(), WAIT));
    assertEquals(List.of(), sent(WriteJournalRequest.class));
    assertEquals(List.of(), sent(ReportProgressRequest.class));
  }

  @Test
  void sendsTheInputsOfOneDebounceOneAfterAnother() {
    var first = NewJob.of(type, Map.of()).id("a").debounce(Duration.ofDays(1));
    var other = NewJob.of(type, Map.of()).id("b").debounce(Duration.ofDays(1));
    CLIENT.enqueueAll(List.of(first, other, first));
    var calls = sent(EnqueueJobsRequest.class);
    assertEquals(List.of(2, 1), calls.stream().map(EnqueueJobsRequest::getItemsCount).toList());
  }

  @Test
  void retriesOnlyTheFailedStepWithItsKeyAndTheStoredBackoff() throws InterruptedException {
    var run =
        start(
            job -> {
              job.step("first", step -> seen.add("first"));
              job.step(
                  "second",
                  step -> {
                    seen.add(step.id().replace(job.id(), "id"));
                    if (seen.size() == 2) {
                      throw new IOException("it is down");
                    }
                  });
              return new Count(job.attempt());
            });
    until(() -> settled("given-back") == 1);
    BROKER.advance(MOMENT);
    assertEquals(Map.of("value", 1), CLIENT.result(run, WAIT));
    assertEquals(List.of("first", "id:second:1", "id:second:1"), seen);
  }

  @Test
  void replaysLoopsValuesAndCaughtFailures() throws InterruptedException {
    var run =
        start(
            job -> {
              seen.add(job.step("value", Object.class, step -> new Count(1)));
              for (var index = 0; index < 2; index++) {
                job.withKey(index).step("loop", step -> seen.add("loop"));
              }
              try {
                job.step(
                    "charge",
                    StepOptions.once(),
                    step -> {
                      seen.add("charge");
                      throw new IOException("no money");
                    });
              } catch (StepFailed e) {
                seen.add(e.getType() + " " + e.getMessage());
              }
              job.sleep("pause", DAY);
              return new Count(job.attempt());
            });
    advanceAfter("given-back", 1);
    assertEquals(Map.of("value", 1), CLIENT.result(run, WAIT));
    var value = Map.of("value", 1);
    assertEquals(
        List.of(
            value, "loop", "loop", "charge", "IOException no money", value, "IOException no money"),
        seen);
  }

  @Test
  void triesAStepAgainAfterADurablePause() throws InterruptedException {
    var run =
        start(
            job ->
                job.step(
                    "flaky",
                    Count.class,
                    StepOptions.attempts(2).backoff(DAY, DAY),
                    step -> {
                      seen.add(step.id());
                      if (seen.size() == 1) {
                        throw new IOException("it is down");
                      }
                      return new Count(job.attempt());
                    }));
    advanceAfter("given-back", 1);
    assertEquals(Map.of("value", 1), CLIENT.result(run, WAIT));
    assertEquals(List.of(seen.get(0), seen.get(0)), seen);
  }

  @Test
  void dropsWhatAHandlerDoesAfterItHasSwallowedTheParking() throws InterruptedException {
    var run =
        start(
            job -> {
              try {
                job.sleep("pause", DAY);
              } catch (Error e) { // NOPMD - The mistake that is tested.
                seen.add(job.isParked());
                assertThrows(Error.class, () -> job.step("undo", step -> seen.add("undo")));
                return new Count(0);
              }
              return new Count(1);
            });
    advanceAfter("given-back", 1);
    assertEquals(Map.of("value", 1), CLIENT.result(run, WAIT));
    assertEquals(List.of(true), seen);
  }

  @Test
  void confirmsAWaitBeforeTheStepThatCausesItsMessage() {
    var run =
        start(
            job ->
                job.all(
                        List.of(
                            () -> job.waitFor("reply", type, null, Count.class).orElseThrow(),
                            () ->
                                job.step(
                                    "ask",
                                    Long.class,
                                    step ->
                                        CLIENT.publishMessage(
                                            Message.of("reply")
                                                .correlationKey(type)
                                                .variables(new Count(7))))))
                    .get(0));
    assertEquals(Map.of("value", 7), CLIENT.result(run, WAIT));
    assertFalse(sent(WriteJournalRequest.class).get(0).getPark());
  }

  @Test
  void getsAnEarlyMessageAndNothingAfterATimeout() throws InterruptedException {
    CLIENT.publishMessage(Message.of("paid").correlationKey(type).timeToLive(DAY));
    var run =
        start(
            job ->
                Map.of(
                    "early",
                    job.waitFor("paid", type, DAY, Map.class).isPresent(),
                    "late",
                    job.waitFor("sent", type, DAY, Map.class).isPresent()));
    until(
        () ->
            sent(WriteJournalRequest.class).stream()
                    .anyMatch(one -> one.toString().contains("\"sent\""))
                && worker.metrics().held() == 0);
    BROKER.advance(DAY);
    assertEquals(Map.of("early", true, "late", false), CLIENT.result(run, WAIT));
  }

  @Test
  void keepsTheWinnerOfARace() throws InterruptedException {
    var begun = new AtomicInteger();
    var run =
        start(
            job -> {
              seen.add(
                  job.<String>race(
                      List.of(
                          () ->
                              job.step(
                                  "slow",
                                  String.class,
                                  step -> {
                                    begun.incrementAndGet();
                                    new CountDownLatch(1).await();
                                    return "step";
                                  }),
                          () -> {
                            job.sleep("limit", Duration.ZERO);
                            return "sleep";
                          })));
              job.sleep("pause", DAY);
              return null;
            });
    advanceAfter("given-back", 1);
    CLIENT.result(run, WAIT);
    assertEquals(List.of("sleep", "sleep"), seen);
    assertTrue(begun.get() <= 1, "the replay has begun the step that had lost");
  }

  @Test
  void callsJobs() {
    var child = JobDefinition.of(type + "-child", Count.class, Count.class);
    worker =
        Worker.builder(CLIENT)
            .max(2)
            .handle(child, (job, count) -> new Count(count.value() + 1))
            .handle(
                type,
                job -> job.call("next", child.job(job.call("first", child.job(new Count(1))))))
            .start();
    assertEquals(Map.of("value", 3), CLIENT.result(CLIENT.enqueue(NewJob.of(type, null)), WAIT));
  }

  @Test
  void splitsCallsThatExceedOneRequest() {
    var child = JobDefinition.of(type + "-child", Object.class, Count.class);
    var large = child.job(Map.of("text", "x".repeat(450_000)));
    JobHandler parent =
        job -> {
          var calls =
              IntStream.range(0, 12)
                  .<Callable<? extends Count>>mapToObj(n -> () -> job.call("part-" + n, large));
          return new Count(job.all(calls.toList()).stream().mapToInt(Count::value).sum());
        };
    worker =
        Worker.builder(CLIENT)
            .handle(child, (job, in) -> new Count(1))
            .handle(type, parent)
            .start();
    assertEquals(Map.of("value", 12), CLIENT.result(CLIENT.enqueue(NewJob.of(type, null)), WAIT));
    var sizes =
        sent(WriteJournalRequest.class).stream().map(WriteJournalRequest::getSerializedSize);
    assertTrue(sizes.allMatch(size -> size < 1_100_000));
  }

  @Test
  void refusesMisuse() {
    assertIncident(
        "inside a step",
        job ->
            job.step("outer", Count.class, outer -> job.step("inner", Count.class, inner -> null)));
    assertIncident(
        "has used this name before",
        job ->
            job.all(
                List.of(
                    () -> job.waitFor("same", "a", null, Map.class),
                    () -> job.waitFor("same", "b", null, Map.class))));
    assertIncident(
        "JSON", job -> job.step("future", Object.class, step -> new CompletableFuture<>()));
    assertIncident(
        "journal", job -> job.step("large", String.class, step -> "x".repeat(2_200_000)));
  }

  @Test
  void sendsProgressAndLinesButNotThoseOfAReplay() throws InterruptedException {
    var run =
        start(
            job -> {
              job.log().info("page {}", 1);
              job.log().debug("hidden");
              job.sleep("pause", DAY);
              job.log().info("awake");
              job.report(2, 3, "almost");
              return null;
            });
    advanceAfter("given-back", 1);
    CLIENT.result(run, WAIT);
    until(
        () ->
            sent(ReportProgressRequest.class).stream()
                .anyMatch(one -> one.getProgress().getDone() == 2));
    var lines =
        sent(ReportProgressRequest.class).stream().flatMap(one -> one.getLinesList().stream());
    assertEquals(List.of("page 1", "awake"), lines.map(LogLine::getMessage).toList());
  }

  @Test
  void controlsSchedules() {
    worker = Worker.builder(CLIENT).handle(type, job -> job.variables(Count.class)).start();
    var schedules = CLIENT.schedules();
    var nightly =
        NewSchedule.ofJob(type, NewJob.of(type, new Count(5)))
            .cron("30 2 * * *")
            .timeZone(ZoneId.of("Europe/Berlin"))
            .overlap(NewSchedule.Overlap.ALLOW)
            .missed(NewSchedule.Missed.SKIP);
    assertEquals(List.of(true, false), List.of(schedules.set(nightly), schedules.set(nightly)));
    assertTrue(schedules.pause(type));
    assertTrue(schedules.get(type).getIsPaused());
    assertEquals(
        new Count(5),
        CLIENT.result(schedules.run(type).getProcessInstanceKey(), Count.class, WAIT));
    var from = Instant.parse("2020-01-01T00:00:00Z");
    assertEquals(1, schedules.backfill(type, from, from.plus(DAY)).getAdded());
    assertTrue(schedules.resume(type));
    assertEquals(type, schedules.list().getSchedules(0).getId());
    assertEquals(List.of(true, false), List.of(schedules.remove(type), schedules.remove(type)));
  }
}
