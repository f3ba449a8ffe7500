package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A system that is out of threads delays the worker, and does not stop it. */
@Timeout(60)
class ThreadsTest {
  @Test
  void aTaskWaitsForAThread() {
    var asked = new AtomicInteger();
    try (var timer = Executors.newSingleThreadScheduledExecutor();
        var pool =
            Executors.newCachedThreadPool(
                task -> {
                  if (asked.incrementAndGet() < 3) {
                    throw new OutOfMemoryError("unable to create native thread");
                  }
                  return new Thread(task);
                })) {
      assertEquals(3, CompletableFuture.supplyAsync(asked::get, new Threads(pool, timer)).join());
    }
  }
}
