package dev.millrace;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Tells a worker about the transactions of the application. One that is open around a step can be
 * rolled back after the journal has the step as done. The starter for Spring has a probe.
 */
@FunctionalInterface
public interface TransactionProbe {
  /**
   * Nothing unless this thread is in a transaction that may write. The future completes at its end:
   * true for a commit.
   */
  Optional<CompletableFuture<Boolean>> current();
}
