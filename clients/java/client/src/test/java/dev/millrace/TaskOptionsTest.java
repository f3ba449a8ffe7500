package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Leases are renewed for as long as the timeout allows a handler. */
class TaskOptionsTest {
  @Test
  void timeoutAddsToTheDefaultLifetimeOnly() {
    var timeout = Duration.ofHours(6);
    assertEquals(Duration.ofHours(7), new TaskOptions().timeout(timeout).maxLifetime);
    var bounded = new TaskOptions().maxLifetime(Duration.ZERO).timeout(timeout);
    assertEquals(Duration.ZERO, bounded.maxLifetime);
  }
}
