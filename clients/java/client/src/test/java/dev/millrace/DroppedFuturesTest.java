package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class DroppedFuturesTest {
  private final List<Object> sent = new ArrayList<>();

  private CompletionStage<Void> send(Object mail) {
    sent.add(mail);
    return CompletableFuture.failedFuture(new IOException("it is down"));
  }

  private static StepCall<Void> callOf(Step.Action action) {
    return StepCall.ofAction("send", null, StepOptions.once(), action, null);
  }

  @Test
  void theFailureOfAFutureIsThatOfItsStep() {
    long number = sent.size();
    List<Step.Action> actions =
        List.of(
            step -> send(step.id() + number),
            this::send,
            step -> send(number == 0 ? "a" : "b").thenRun(() -> sent.add("never")),
            step -> CompletableFuture.failedFuture(new IOException("it is down")));
    for (var action : actions) {
      assertThrows(IOException.class, () -> StepCode.call(callOf(action), new Step("id")));
    }
    assertEquals(List.of("id0", new Step("id"), "a"), sent);
  }

  @Test
  void oneThatCannotBeAwaitedIsReported() {
    Step.Action withSeveralEnds =
        step -> {
          if (sent.isEmpty()) {
            send("a");
          }
        };
    assertTrue(StepCode.dropsFuture(callOf(withSeveralEnds)));
    assertFalse(StepCode.dropsFuture(callOf(step -> send("a").toCompletableFuture().join())));
  }
}
