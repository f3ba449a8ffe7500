package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DiscardedFuturesTest {
  private CompletionStage<Object> send(Object mail) {
    return CompletableFuture.completedFuture(mail);
  }

  private static void assertFindings(boolean expected, Step.Action... actions) {
    var findings = List.of(actions).stream().map(DiscardedFutures::endsWithOne).toList();
    assertEquals(Collections.nCopies(actions.length, expected), findings);
  }

  @Test
  void findsAFutureAtAnyEnd() {
    assertFindings(
        true,
        step -> send(step.id()),
        this::send,
        CompletableFuture::completedFuture,
        step -> send("a").thenRun(step::id),
        step -> ForkJoinPool.commonPool().submit(step::id),
        step -> {
          if (step.id().isEmpty()) {
            send("a");
          } else {
            send("b").toCompletableFuture().join();
          }
        });
  }

  @Test
  void leavesOtherCodeAlone() {
    assertFindings(
        false,
        step -> {},
        Step::id,
        step -> send("a").toCompletableFuture().join(),
        step -> ForkJoinPool.commonPool().schedule(step::id, 1, TimeUnit.DAYS),
        step -> {
          var _ = send("a");
        },
        step -> {
          var sent = send("a").toCompletableFuture();
          sent.thenRun(step::id);
          sent.join();
        });
  }
}
