package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.JobHandler;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.ObjectStore;
import dev.millrace.VariableCodec;
import dev.millrace.Worker;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Whatever happens to its result, a handler that has succeeded does not run again. */
@Timeout(120)
class FinishedWorkTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration MOMENT = Duration.ofMillis(1);
  private static final String LARGE = "x".repeat(2_000);

  private final AtomicInteger calls = new AtomicInteger();
  private final Store store = new Store();

  private static final class Store implements ObjectStore {
    final AtomicInteger failures = new AtomicInteger();
    final Semaphore answers = new Semaphore(Integer.MAX_VALUE);
    private final Map<String, byte[]> objects = new ConcurrentHashMap<>();

    @Override
    public void put(String id, byte[] content) throws IOException {
      answers.acquireUninterruptibly();
      if (failures.getAndDecrement() > 0) {
        throw new IOException("the store is down");
      }
      objects.put(id, content);
    }

    @Override
    public Optional<byte[]> get(String id) {
      return Optional.ofNullable(objects.get(id));
    }
  }

  private MillraceClient client() {
    var codec = VariableCodec.create().offload(store, 1_000);
    return MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec).build();
  }

  private Object work() {
    calls.incrementAndGet();
    // An iterator gives its items only once.
    return Map.of("pages", List.of(LARGE).iterator());
  }

  private static NewJob<Object> job(String type) {
    return NewJob.of(type, null).backoff(MOMENT, MOMENT);
  }

  private void assertIncident(MillraceClient client, long key, String part) {
    var end = assertThrows(NoResult.class, () -> client.result(key, Map.class, WAIT));
    assertTrue(end.getIncidentKey() > 0 && end.getMessage().contains(part), end.getMessage());
    assertEquals(1, calls.getAndSet(0));
  }

  @Test
  void onlyTheStoreIsAskedAgain() {
    store.failures.set(2);
    try (var client = client();
        var ignored = Worker.builder(client).handle("again", job -> work()).start()) {
      assertEquals(
          Map.of("pages", List.of(LARGE)), client.result(client.enqueue(job("again")), WAIT));
      assertEquals(1, calls.get());
    }
  }

  @Test
  void aStoreThatFailsOrHangsUntilTheTimeoutRaisesAnIncident() {
    JobHandler inStep =
        job -> job.step("work", String.class, step -> calls.incrementAndGet() + LARGE);
    var timeout = Duration.ofSeconds(3);
    try (var client = client();
        var ignored =
            Worker.builder(client)
                .handle("plain", job -> work(), task -> task.timeout(timeout))
                .handle("step", inStep, task -> task.timeout(timeout))
                .start()) {
      store.failures.set(Integer.MAX_VALUE);
      assertIncident(client, client.enqueue(job("plain")).key(), "The handler has succeeded");
      assertIncident(client, client.enqueue(job("step")).key(), "The step has succeeded");
      store.answers.drainPermits();
      assertIncident(client, client.enqueue(job("plain")).key(), "within the timeout");
      store.answers.release();
    }
  }

  @Test
  void aDrainDoesNotGiveFinishedWorkBack() {
    store.failures.set(Integer.MAX_VALUE);
    try (var client = client()) {
      var run = client.enqueue(job("drained"));
      var builder = Worker.builder(client).drainTimeout(MOMENT);
      try (var ignored = builder.handle("drained", job -> work()).start()) {
        Conditions.until(() -> store.failures.get() < Integer.MAX_VALUE);
      }
      assertIncident(client, run.key(), "The handler has succeeded");
    }
  }

  @Test
  void theBrokerInMemoryRefusesWhatARealOneRefuses() {
    var results =
        Map.<String, Object>of(
            "no number NaN", Double.NaN,
            "64 bits", BigInteger.TWO.pow(64),
            "refused the outcome", "x".repeat(5_000_000));
    results.forEach(
        (part, value) -> {
          JobHandler handler = job -> Map.of("value", value, "call", calls.incrementAndGet());
          try (var memory = MemoryBroker.start(worker -> worker.handle("unfit", handler));
              var ignored = BROKER.worker().handle("unfit", handler).start()) {
            for (var client : List.of(memory.client(), BROKER.client())) { // NOPMD - Not ours.
              var run = client.enqueue(job("unfit"));
              var end = assertThrows(NoResult.class, () -> client.result(run, WAIT));
              assertTrue(end.getMessage().contains(part), end.getMessage());
              assertEquals(1, calls.getAndSet(0));
            }
          }
        });
  }
}
