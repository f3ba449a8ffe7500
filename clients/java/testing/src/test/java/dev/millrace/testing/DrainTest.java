package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.JobHandler;
import dev.millrace.NewInstance;
import dev.millrace.Source;
import dev.millrace.Worker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A worker that stops leaves its jobs to the next one. */
class DrainTest {
  /** More than are given back at a time. */
  private static final int JOBS = 40;

  @RegisterExtension static final MillraceBroker broker = MillraceBroker.start();

  private static void until(String what, BooleanSupplier condition) throws InterruptedException {
    for (var waits = 0; !condition.getAsBoolean(); waits++) {
      assertTrue(waits < 3_000, "expected " + what);
      Thread.sleep(10);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"JOB_STREAM", "PUSH", "POLL"})
  void strandsNoJob(Source source) throws Exception {
    try (var model = DrainTest.class.getResourceAsStream("/order.bpmn")) {
      broker.client().deploy("order.bpmn", model.readAllBytes());
    }
    var begun = ConcurrentHashMap.<Long>newKeySet();
    var stopped = new CountDownLatch(1);
    JobHandler handler =
        job -> {
          begun.add(job.key());
          stopped.await();
          return null;
        };
    try (var first =
        Worker.builder(broker.client())
            .source(source)
            .max(1)
            .lease(Duration.ofHours(1))
            .backlogPoll(Duration.ofSeconds(1))
            .drainTimeout(Duration.ofMinutes(1))
            .handle("charge-card", handler)
            .start()) {
      // The worker is full, so a push stream has the further jobs in its buffers.
      for (var index = 0; index < JOBS; index++) {
        broker.client().createInstance(NewInstance.of("order"));
        until("a full worker", () -> begun.size() == 1);
      }
      var drain = new Thread(first::drain);
      drain.start();
      until("a drain that waits", () -> drain.getState() == Thread.State.TIMED_WAITING);
      stopped.countDown();
      assertEquals(List.of(), first.drain());
    }
    try (var second = Worker.builder(broker.client()).handle("charge-card", handler).start()) {
      until("the next worker to get all other jobs", () -> begun.size() == JOBS);
      assertEquals(List.of(), second.drain());
    }
  }
}
