package dev.millrace;

import java.util.Optional;

/**
 * Tells a worker about the transactions of the application. One that is open around a step can be
 * rolled back after the journal has the step as done. The starter for Spring has a probe.
 */
@FunctionalInterface
public interface TransactionProbe {
  /** Any value if this thread is in a transaction that may write, and otherwise nothing. */
  Optional<?> current();
}
