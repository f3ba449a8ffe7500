package dev.millrace;

import java.util.Optional;

/**
 * Tells a worker whether the application has a database transaction open, so that it can refuse a
 * durable step inside one. The transaction could be rolled back after the step was recorded as
 * done. The Spring Boot starter provides a probe.
 */
@FunctionalInterface
public interface TransactionProbe {
  /** Any value if this thread is in a transaction that may write, and otherwise nothing. */
  Optional<?> current();
}
