package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.BpmnError;
import dev.millrace.JobFailure;
import dev.millrace.JobHandler;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.NewInstance;
import dev.millrace.NewJob;
import dev.millrace.Tracing;
import dev.millrace.Worker;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One job never harms another: odd handlers, odd values, idle job types, checkpoints, traces. */
@Timeout(60)
class JobsTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();
  @RegisterExtension static final OpenTelemetryExtension OTEL = OpenTelemetryExtension.create();

  private static final Map<String, JobHandler> FAILING =
      Map.of(
          "failed-future",
          job -> CompletableFuture.failedStage(new IOException("the bank is down")),
          "future-inside",
          job -> Map.of("receipt", new CompletableFuture<>()),
          "publisher",
          job -> new SubmissionPublisher<>(),
          "no-code",
          job -> {
            throw new BpmnError(null);
          },
          "endless-backoff",
          job -> {
            throw JobFailure.retryAfter(Duration.ofSeconds(Long.MAX_VALUE), new IOException());
          },
          "error",
          job -> {
            throw new StackOverflowError("half \ud83d");
          });

  /** The job type of the process is its variable "type". */
  @BeforeAll
  static void deploy() throws IOException {
    try (var file = JobsTest.class.getResourceAsStream("/order.bpmn")) {
      var model = new String(file.readAllBytes(), StandardCharsets.UTF_8);
      var any = model.replace("\"charge-card\"", "\"=type\"");
      BROKER.client().deploy("any.bpmn", any.getBytes(StandardCharsets.UTF_8));
    }
  }

  private static NewInstance instance(String type) {
    return NewInstance.of("order").variables(Map.of("type", type));
  }

  private static Map<?, ?> run(String type) {
    return BROKER.client().runInstance(instance(type), Map.class);
  }

  private static Worker.Builder worker() {
    return Worker.builder(BROKER.client()).handle("other", job -> null);
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(5);
    }
  }

  static Set<String> failing() {
    return FAILING.keySet();
  }

  @ParameterizedTest
  @MethodSource("failing")
  void aHandlerFailsOnlyItsJob(String type) throws InterruptedException {
    try (var worker = worker().handle(type, FAILING.get(type)).start()) {
      BROKER.client().createInstance(instance(type));
      until(() -> worker.metrics().types().get(type).settled().get("failed") == 1);
      assertEquals(Map.of("type", "other"), run("other"));
    }
  }

  @Test
  void valuesPassThroughAFutureUnchanged() {
    var value =
        List.of("half \ud83d", 9007199254740993L, new BigDecimal("1234567890.123456789012"));
    JobHandler echo =
        job ->
            CompletableFuture.supplyAsync(
                () -> Map.of("copy", job.<Map<?, ?>>variables(Map.class).get("value")));
    try (var ignored = worker().handle("echo", echo).start()) {
      var order = NewInstance.of("order").variables(Map.of("type", "echo", "value", value));
      assertEquals(value, BROKER.client().runInstance(order, Map.class).get("copy"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 32})
  void idleJobTypesTieUpNoCredit(int max) throws InterruptedException {
    var builder = worker().max(max);
    for (var number = 0; number < 13; number++) {
      builder.handle("idle-" + number, job -> null);
    }
    try (var worker = builder.start()) {
      run("idle-12");
      until(() -> worker.metrics().requested() == max);
      worker.metrics().types().forEach((type, one) -> assertEquals(0, one.requested(), type));
      worker.drain();
      until(() -> worker.metrics().requested() == 0);
    }
  }

  @Test
  void aJobTypeKeepsToItsOwnMax() throws InterruptedException {
    var mayEnd = new CountDownLatch(1);
    var begun = new AtomicInteger();
    JobHandler limited =
        job -> {
          begun.incrementAndGet();
          mayEnd.await();
          return null;
        };
    try (var worker = worker().max(8).handle("limited", limited, task -> task.max(2)).start()) {
      for (var count = 0; count < 6; count++) {
        BROKER.client().createInstance(instance("limited"));
      }
      until(() -> begun.get() >= 2);
      run("other");
      assertEquals(2, worker.metrics().types().get("limited").held());
      mayEnd.countDown();
      until(() -> worker.metrics().types().get("limited").settled().get("completed") == 6);
    }
  }

  record Saved(Integer page) {}

  @Test
  void theNextAttemptFindsTheCheckpoint() {
    JobHandler.Typed<Saved> count =
        (job, saved) -> {
          if (job.retries() < 3) {
            return Map.of("found", saved.page());
          }
          assertTrue(job.progress(new Saved(1)) && job.progress(new Saved(2)));
          throw JobFailure.retryAfter(Duration.ZERO, new IOException("the disk is full"));
        };
    try (var ignored = worker().handle("count", Saved.class, count).start()) {
      assertEquals(Map.of("type", "count", "found", 2), run("count"));
    }
  }

  @Test
  void oneTraceHasTheCommandAndTheJob() {
    var tracing = Tracing.of(OTEL.getOpenTelemetry());
    var builder = MillraceClient.builder().address(BROKER.address()).intercept(tracing.commands());
    var narrow =
        Worker.builder(BROKER.client()).handle("other", job -> null, task -> task.variables("a"));
    try (var traced = builder.build();
        var ignored = narrow.intercept(tracing.jobs()).start()) {
      traced.runInstance(instance("other"), Map.class);
      assertThrows(MillraceException.class, () -> traced.createInstance(NewInstance.of("none")));
    }
    var spans = OTEL.getSpans();
    assertEquals("job other", spans.get(0).getName());
    assertEquals(spans.get(1).getSpanId(), spans.get(0).getParentSpanId());
    var expected =
        Attributes.builder()
            .put("rpc.system.name", "grpc")
            .put("rpc.method", "gateway_protocol.Gateway/CreateProcessInstance")
            .put("rpc.response.status_code", "NOT_FOUND")
            .put("error.type", "NOT_FOUND");
    assertEquals(expected.build().asMap(), spans.get(2).getAttributes().asMap());
  }

  @Test
  void jobsThatAreEnqueuedTogetherGetTheTrace() {
    var tracing = Tracing.of(OTEL.getOpenTelemetry());
    var builder = MillraceClient.builder().address(BROKER.address()).intercept(tracing.commands());
    var job = NewJob.of("traced", Map.of());
    try (var traced = builder.build();
        var ignored = worker().handle("traced", Map.class, (any, input) -> input).start()) {
      for (var one : traced.enqueueAll(List.of(job, job))) {
        var result = traced.result(one.run().key(), Map.class, Duration.ofMinutes(1));
        assertEquals(Set.of("_trace"), result.keySet());
      }
    }
  }
}
