package dev.millrace.testing;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Assertions;

/** Waits for tests. To share this from a test class would start the broker of that class. */
final class Conditions {
  private static final Duration WAIT = Duration.ofSeconds(60);

  private Conditions() {}

  static void until(BooleanSupplier condition) {
    Assertions.assertTimeoutPreemptively(
        WAIT,
        () -> {
          while (!condition.getAsBoolean()) {
            Thread.sleep(10);
          }
        });
  }
}
