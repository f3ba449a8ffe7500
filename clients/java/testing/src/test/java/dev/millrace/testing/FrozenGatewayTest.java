package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.ErrorCode;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.NewJob;
import dev.millrace.Source;
import dev.millrace.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Deadlines and keepalive take longer than this test may, so only probes can end its calls. */
@Timeout(55)
class FrozenGatewayTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofMinutes(5);
  private static final List<Source> SOURCES = List.of(Source.JOB_STREAM, Source.POLL, Source.PUSH);

  private static MillraceClient clientOf(Relay first, Relay second) {
    return MillraceClient.builder()
        .address(first.address())
        .address(second.address())
        .timeout(WAIT)
        .build();
  }

  @Test
  void workersGoOnAtAnotherGateway() throws IOException {
    var workers = new ArrayList<Worker>();
    // The same broker behind both addresses would go on giving jobs to the frozen streams.
    try (var other = MillraceBroker.start();
        var first = new Relay(other.address());
        var second = new Relay(BROKER.address());
        var client = clientOf(first, second)) {
      second.isFrozen = true;
      for (var source : SOURCES) {
        var builder = Worker.builder(client).source(source).longPoll(WAIT);
        workers.add(builder.handle(source.name(), job -> source.name()).start());
      }
      assertServed(other.client());
      first.isFrozen = true;
      second.isFrozen = false;
      assertServed(BROKER.client());
      workers.forEach(Worker::close);
    }
  }

  private static void assertServed(MillraceClient client) {
    for (var source : SOURCES) {
      var run = client.enqueue(NewJob.of(source.name(), null));
      assertEquals(source.name(), client.result(run, WAIT));
    }
  }

  @Test
  void callsOfAllKindsGoOnAtAnotherGateway() throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var first = new Relay(BROKER.address());
        var second = new Relay(BROKER.address());
        var client = clientOf(first, second)) {
      // So all calls begin at the first gateway.
      second.isFrozen = true;
      var run = client.enqueue(NewJob.of("late", null));
      var result = threads.submit(() -> client.result(run, WAIT));
      var isFollowing = new CountDownLatch(1);
      var events =
          threads.submit(
              () -> {
                try (var all = client.api().followRun(it -> it.ref(ref -> ref.key(run.key())))) {
                  all.forEach(event -> isFollowing.countDown());
                }
              });
      isFollowing.await();

      first.isFrozen = true;
      var unsafe = threads.submit(() -> failureOf(() -> client.broadcastSignal("once", null)));
      var repeatable = threads.submit(() -> client.enqueue(NewJob.of("late", null)));
      // The calls above must have chosen their gateway.
      Thread.sleep(1_000);
      second.isFrozen = false;

      var unknown = unsafe.get();
      assertEquals(ErrorCode.UNAVAILABLE, unknown.code());
      assertTrue(unknown.getMessage().contains("fallen silent"), unknown.getMessage());
      assertFalse(unknown.isRetryable() || unknown.isUnsent());
      try (var ignored = BROKER.worker().handle("late", job -> "done").start()) {
        assertEquals("done", client.result(repeatable.get(), WAIT));
        assertEquals("done", result.get());
        events.get();
      }
    }
  }

  private static MillraceException failureOf(Runnable call) {
    return assertThrows(MillraceException.class, call::run);
  }

  @Test
  void callsStayWhileNoOtherGatewayAnswers() throws IOException, InterruptedException {
    try (var first = new Relay(BROKER.address());
        var second = new Relay(BROKER.address());
        var client = clientOf(first, second)) {
      second.isFrozen = true;
      client.topology();
      first.isFrozen = true;
      var thaw =
          Thread.startVirtualThread(
              () -> {
                LockSupport.parkNanos(Duration.ofSeconds(4).toNanos());
                first.isFrozen = false;
              });
      assertTrue(client.broadcastSignal("once", null) > 0);
      thaw.join();
    }
  }
}
