package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.BpmnError;
import dev.millrace.ErrorCode;
import dev.millrace.Interceptor;
import dev.millrace.Job;
import dev.millrace.JobFailure;
import dev.millrace.MillraceException;
import dev.millrace.NewInstance;
import dev.millrace.Source;
import dev.millrace.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Workers at a real broker. */
class WorkerTest {
  record Order(double total) {}

  record Receipt(Double charged) {}

  @RegisterExtension static final MillraceBroker broker = MillraceBroker.start();

  @BeforeAll
  static void deploy() throws IOException {
    try (var model = WorkerTest.class.getResourceAsStream("/order.bpmn")) {
      broker.client().deploy("order.bpmn", model.readAllBytes());
    }
  }

  private static Receipt chargeCard(Job job, Order order) {
    if (order.total() > 1000) {
      throw new BpmnError("CARD_REFUSED");
    }
    return new Receipt(order.total());
  }

  private static Receipt order(double total) {
    var order = NewInstance.of("order").variables(new Order(total));
    return broker.client().runInstance(order, Receipt.class);
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "PUSH", "POLL"})
  void completesInstancesFromEachSource(Source source) {
    var worker =
        Worker.builder(broker.client())
            .source(source)
            .handle("charge-card", Order.class, WorkerTest::chargeCard)
            .start();
    assertEquals(new Receipt(12.0), order(12));
    // The error event of the diagram ends the process without a receipt.
    assertEquals(new Receipt(null), order(2000));
    assertEquals(List.of(), worker.drain());
    var settled = worker.metrics().types().get("charge-card").settled();
    assertEquals(1, settled.get("completed"));
    assertEquals(1, settled.get("error-thrown"));
  }

  @Test
  void failsOnlyTheJobWhoseResultIsTooLarge() throws InterruptedException {
    var large = "x".repeat(5_000_000);
    try (var worker =
        Worker.builder(broker.client())
            .handle(
                "charge-card",
                Order.class,
                (job, order) -> {
                  if (order.total() == 2) {
                    throw JobFailure.permanent(new IllegalStateException(large));
                  }
                  return order.total() == 1 ? Map.of("large", large) : new Receipt(order.total());
                })
            .start()) {
      for (var total = 1; total <= 2; total++) {
        broker.client().createInstance(NewInstance.of("order").variables(new Order(total)));
      }
      assertEquals(new Receipt(12.0), order(12));
      Conditions.until(
          () -> worker.metrics().types().get("charge-card").settled().get("failed") == 2);
      var settled = worker.metrics().types().get("charge-card").settled();
      assertEquals(2, settled.get("failed"));
      assertEquals(0, settled.get("refused"));
    }
  }

  @Test
  void comesBackAfterACrashOfTheBroker() {
    try (var worker =
        Worker.builder(broker.client())
            .lease(Duration.ofSeconds(3))
            .handle("charge-card", Order.class, WorkerTest::chargeCard)
            .start()) {
      assertEquals(new Receipt(12.0), order(12));
      broker.restart();
      assertEquals(new Receipt(13.0), order(13));
      assertTrue(worker.metrics().types().get("charge-card").received() >= 2);
    }
  }

  @Test
  void interceptorsWrapHandlers() {
    Interceptor withFee =
        (job, next) -> new Receipt(((Receipt) next.handle(job)).charged() + job.retries());
    try (var worker =
        Worker.builder(broker.client())
            .intercept(withFee)
            .handle("charge-card", Order.class, WorkerTest::chargeCard)
            .start()) {
      assertEquals(new Receipt(15.0), order(12));
    }
  }

  @Test
  void timersFireWhenTheClockMoves() throws InterruptedException {
    var mails = new LinkedBlockingQueue<Long>();
    try (var worker =
        Worker.builder(broker.client())
            .handle("send-mail", job -> mails.add(job.processInstanceKey()) ? null : job)
            .start()) {
      var instance = broker.client().createInstance(NewInstance.of("reminder"));
      broker.advance(Duration.ofDays(2));
      assertEquals(null, mails.poll(200, TimeUnit.MILLISECONDS));
      broker.advance(Duration.ofDays(1));
      assertEquals(instance.key(), mails.poll(30, TimeUnit.SECONDS));
    }
  }

  @Test
  void errorsHaveACode() {
    var problem =
        assertThrows(MillraceException.class, () -> broker.client().cancelInstance(1L << 51 | 7));
    assertEquals(ErrorCode.NOT_FOUND, problem.code());
    assertEquals(false, problem.isRetryable());
  }
}
