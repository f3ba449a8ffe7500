package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One signal drains all workers of a process. */
class ShutdownTest {
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void drainsSideBySideAndWaitsForAll() {
    var shutdown = new Shutdown();
    var begun = new Phaser(3);
    var ended = new AtomicInteger();
    for (var isClean : List.of(true, false, true)) {
      shutdown.add(
          () -> {
            begun.arriveAndAwaitAdvance();
            ended.incrementAndGet();
            return isClean;
          });
    }
    assertFalse(shutdown.drainAll());
    assertEquals(3, ended.get());
  }
}
