package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.millrace.Job;
import dev.millrace.JobDefinition;
import dev.millrace.JobFailure;
import dev.millrace.Message;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.Operand;
import dev.millrace.RunAddress;
import dev.millrace.StepOptions;
import dev.millrace.Worker;
import dev.millrace.api.SendToRunRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The same handlers do the same in memory and on a real broker. */
@Timeout(180)
class MemoryBrokerTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration DAY = Duration.ofDays(1);
  private static final JobDefinition<Box<Long>, List<Box<Long>>> TWICE =
      JobDefinition.of("twice", new TypeReference<>() {}, new TypeReference<>() {});

  record Box<T>(T content) {}

  private final List<Object> seen = new CopyOnWriteArrayList<>();

  private void addHandlers(Worker.Builder worker) {
    worker
        .handle("order", this::order)
        .handle("hold", this::hold)
        .handle("fan-out", this::fanOut)
        .handle(
            TWICE,
            (job, box) -> {
              if (box.content() < 0) {
                throw JobFailure.permanent("it is negative");
              }
              return List.of(box, box);
            });
  }

  private Object order(Job job) throws Exception {
    if (job.variables(new TypeReference<Box<Boolean>>() {}).content()) {
      return "restarted " + job.run().orElseThrow().id();
    }
    job.step("first", step -> seen.add("first"));
    job.sleep("a day", DAY);
    var early = job.waitFor("early", "7", DAY, Map.class);
    var paid = job.waitFor("paid", "7", null, new TypeReference<Box<Long>>() {}).orElseThrow();
    var pair = job.call("one", TWICE.job(paid));
    var many = job.callAll("many", TWICE, List.of(paid, new Box<>(-1L)));
    var winner =
        job.<Object>race(
            List.of(
                Operand.single(() -> job.receive(List.of("note"), null)),
                () -> {
                  job.sleep("limit", DAY);
                  return "limit";
                }));
    job.step("raced", step -> seen.add(winner));
    var note = job.receive(List.of("note"), null).orElseThrow().data(Box.class);
    job.step(
        "last",
        step ->
            seen.addAll(
                List.of(
                    early, pair, many.get(0).error() == null, many.get(1).error() == null, note)));
    return job.restart(new Box<>(true));
  }

  private Object hold(Job job) throws InterruptedException {
    job.step("hold", StepOptions.once(), step -> seen.add("hold"), step -> seen.add("release"));
    job.sleep("long", DAY);
    var text = "attempt " + job.attempt();
    throw job.retries() > 1 ? new IllegalStateException(text) : JobFailure.permanent(text);
  }

  /** The child with the negative input gets an incident, so the fan-out does not end. */
  private Object fanOut(Job job) throws InterruptedException {
    job.call("one", TWICE.job(new Box<>(5L)), null, (step, pair) -> seen.add(pair.size()));
    return job.callAll(
        "many",
        TWICE,
        List.of(new Box<>(1L), new Box<>(-1L), new Box<>(3L)),
        3,
        each -> each.failWhenExhausted(false),
        (step, input, pair) -> seen.add(input.content() + pair.getFirst().content()));
  }

  private void tell(MillraceClient client, Consumer<Duration> advance) {
    var run = client.enqueue(NewJob.of("order", new Box<>(false)).id("A"));
    advance.accept(DAY.multipliedBy(3));
    assertEquals(List.of("first"), seen);
    client.publishMessage(
        Message.of("paid").correlationKey("7").timeToLive(DAY).variables(new Box<>(5)));
    advance.accept(DAY.multipliedBy(2));
    client.runs().send(RunAddress.of("order", "A"), "note", new Box<>("hello"));
    assertEquals("restarted A", client.result(run.key(), String.class, WAIT));
    var pair = List.of(new Box<>(5L), new Box<>(5L));
    assertEquals(
        List.of("first", "limit", Optional.empty(), pair, true, false, new Box<>("hello")), seen);
    assertEquals(pair, client.result(client.enqueue(TWICE.job(new Box<>(5L))), WAIT));

    seen.clear();
    var held = client.enqueue(NewJob.of("hold", null));
    advance.accept(Duration.ZERO);
    assertTrue(client.runs().cancel(RunAddress.of(held.key())));
    advance.accept(Duration.ZERO);
    assertEquals(List.of("hold", "release"), seen);
    assertThrows(NoResult.class, () -> client.result(held, WAIT));

    seen.clear();
    var fanOut = client.enqueue(NewJob.of("fan-out", null));
    advance.accept(DAY);
    assertTrue(client.runs().cancel(RunAddress.of(fanOut.key())));
    advance.accept(Duration.ZERO);
    assertEquals(List.of(6L, 2L, 2), seen);
  }

  @Test
  void inMemory() {
    try (var broker = MemoryBroker.start(this::addHandlers)) {
      tell(broker.client(), broker::advance);
    }
  }

  @Test
  void onARealBroker() {
    var builder = BROKER.worker();
    addHandlers(builder);
    try (var worker = builder.start()) {
      Conditions.until(() -> worker.health().isReady());
      tell(BROKER.client(), BROKER::advanceInSteps);
    }
  }

  @Test
  void aResultSkipsSleepsAndBackoffs() {
    try (var broker = MemoryBroker.start(this::addHandlers)) {
      var run =
          broker
              .client()
              .enqueue(
                  NewJob.of("hold", null).attempts(3).backoff(DAY, DAY).failWhenExhausted(true));
      var end = assertThrows(NoResult.class, () -> broker.client().result(run, WAIT));
      assertTrue(end.getMessage().endsWith("has failed: attempt 3"), end.getMessage());
      assertEquals(List.of("hold", "release"), seen);
      var note = new SendToRunRequest().ref(ref -> ref.key(run.key())).name("");
      assertEquals(run.key(), broker.client().api().sendToRun(note.nameUnderEdition("a")).key());
    }
  }
}
