package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.ErrorCode;
import dev.millrace.JobHandler;
import dev.millrace.JobRun;
import dev.millrace.MillraceException;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.RunAddress;
import dev.millrace.Worker;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** One run of a job type of its own, and the worker that serves it. */
final class OneRun implements AfterEachCallback {
  static final Duration DAY = Duration.ofDays(1);

  final String type = "type-" + UUID.randomUUID();
  final List<Object> seen = new CopyOnWriteArrayList<>();
  JobRun<Object> run;
  Worker worker;

  private final MillraceBroker broker;

  OneRun(MillraceBroker broker) {
    this.broker = broker;
  }

  /** Replaces the worker. The first one gets the run. */
  void deploy(Worker.Builder builder, JobHandler handler) {
    if (worker != null) {
      worker.close();
    }
    worker = builder.lease(DAY.multipliedBy(10_000)).handle(type, handler).start();
    if (run == null) {
      run = broker.client().enqueue(NewJob.of(type, null).id("id").attempts(3));
    }
  }

  void deploy(JobHandler handler) {
    deploy(Worker.builder(broker.client()), handler);
  }

  RunAddress address() {
    return RunAddress.of(type, "id");
  }

  /** Lets days pass until the run has ended. */
  Object result() {
    while (true) {
      try {
        return broker.client().result(run, Duration.ofMillis(50));
      } catch (MillraceException e) {
        assertEquals(ErrorCode.DEADLINE_EXCEEDED, e.code());
        broker.advance(DAY);
      }
    }
  }

  void assertNoResult(String part) {
    var message = assertThrows(NoResult.class, this::result).getMessage();
    assertTrue(message.contains(part), message);
  }

  /** Lets days pass until the worker has handed the run back, and checks why. */
  void awaitHandBack(String part) {
    Conditions.until(
        () -> {
          broker.advance(DAY);
          var late =
              assertThrows(
                  MillraceException.class,
                  () -> broker.client().result(run, Duration.ofMillis(50)));
          return late.getMessage().contains(part);
        });
  }

  void assertEffects(Object... effects) {
    result();
    assertEquals(List.of(effects), seen);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (worker != null) {
      worker.close();
    }
  }
}
