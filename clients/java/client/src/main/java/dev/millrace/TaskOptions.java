package dev.millrace;

import dev.millrace.contract.v1.JobOptions;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Settings of one job type.
 *
 * <pre>{@code
 * builder.handle("render", Template.class, this::render, task -> task.max(2).lease(Duration.ofMinutes(5)));
 * }</pre>
 */
public final class TaskOptions {
  private static final Duration LIFETIME = Duration.ofHours(1);

  /** A lifetime is counted in nanoseconds. */
  private static final Duration ADDED_MAX = Duration.ofNanos(Long.MAX_VALUE).minus(LIFETIME);

  JobOptions definition;
  Integer max;
  Integer maxLostLeases;
  Duration lease;
  Duration maxLifetime = LIFETIME;
  Duration timeout;
  List<String> variables = List.of();
  IntFunction<Duration> backoff = TaskOptions::defaultBackoff;

  boolean hasOwnBackoff;
  private boolean hasOwnLifetime;

  TaskOptions() {}

  /** The jobs of this type that the worker holds at a time. Default: as many as it may hold. */
  public TaskOptions max(int max) {
    this.max = max;
    return this;
  }

  /** The lease of this job type. Default: that of the worker. */
  public TaskOptions lease(Duration lease) {
    this.lease = lease;
    return this;
  }

  /**
   * The same as {@link Worker.Builder#maxLostLeases} for this job type. Default: that of the
   * worker.
   */
  public TaskOptions maxLostLeases(int leases) {
    this.maxLostLeases = checkedLostLeases(leases);
    return this;
  }

  static int checkedLostLeases(int leases) {
    if (leases < 0) {
      throw new IllegalArgumentException(
          "expected maxLostLeases of at least 1, or 0 for no limit, but got " + leases);
    }
    return leases;
  }

  /**
   * Leases are not renewed any more after this time; with zero they are never renewed. Default: 1
   * hour plus the {@link #timeout(Duration) timeout}.
   */
  public TaskOptions maxLifetime(Duration maxLifetime) {
    this.maxLifetime = maxLifetime;
    this.hasOwnLifetime = true;
    return this;
  }

  /**
   * The longest time of each call of the handler, without the time in interceptors. Then its thread
   * is interrupted, {@link Job#lost()} is set, and the attempt fails, unless the handler throws a
   * {@link BpmnError} within 0.8 s. Default: none.
   */
  public TaskOptions timeout(Duration timeout) {
    this.timeout = timeout;
    if (!hasOwnLifetime) {
      var added = timeout == null ? Duration.ZERO : timeout;
      maxLifetime = LIFETIME.plus(added.compareTo(ADDED_MAX) < 0 ? added : ADDED_MAX);
    }
    return this;
  }

  /** The names of the variables to send. Default: all that the element sees. */
  public TaskOptions variables(String... names) {
    this.variables = List.of(names);
    return this;
  }

  /**
   * The wait after a failure. The function gets the retries that are left. Default: 1 s, then 10 s,
   * and 2 minutes before the last attempt. A job with a stored backoff waits for that, or for this
   * one if it is set and longer.
   */
  public TaskOptions backoff(IntFunction<Duration> backoff) {
    this.backoff = backoff;
    this.hasOwnBackoff = true;
    return this;
  }

  /** A service that is down for two minutes costs no job its last retry. */
  private static Duration defaultBackoff(int retriesLeft) {
    return switch (retriesLeft) {
      case 1 -> Duration.ofMinutes(2);
      case 2 -> Duration.ofSeconds(10);
      default -> Duration.ofSeconds(1);
    };
  }
}
