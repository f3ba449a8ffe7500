package dev.millrace;

import dev.millrace.contract.v1.JobOptions;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Settings of one job type.
 *
 * <pre>{@code
 * builder.handle("render", Template.class, this::render, task -> task.max(2).lease(Duration.ofMinutes(5)));
 * }</pre>
 */
public final class TaskOptions {
  /** No limit: the most that can be counted in nanoseconds. */
  private static final Duration ENDLESS = Duration.ofNanos(Long.MAX_VALUE);

  JobOptions definition;
  Integer max;
  Integer maxLostLeases;
  Duration lease;
  Duration maxLifetime = ENDLESS;
  Duration timeout;
  List<String> variables = List.of();
  IntFunction<Duration> backoff = TaskOptions::defaultBackoff;

  boolean hasOwnBackoff;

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
   * Leases are not renewed any more after this time; with zero they are never renewed. Default:
   * none, so they are renewed for as long as the handler runs.
   */
  public TaskOptions maxLifetime(Duration maxLifetime) {
    this.maxLifetime = maxLifetime.compareTo(ENDLESS) < 0 ? maxLifetime : ENDLESS;
    return this;
  }

  /**
   * The longest time of each call of the handler, without the time in interceptors. Then its thread
   * is interrupted, {@link Job#lost()} is set, and the attempt fails, unless the handler throws a
   * {@link BpmnError} within 0.8 s. The stores of a codec count towards it, and get the same time
   * again for the result. Default: none.
   */
  public TaskOptions timeout(Duration timeout) {
    this.timeout = timeout;
    return this;
  }

  /** Whether nothing ends a handler that hangs. */
  boolean isUnlimited() {
    return timeout == null && ENDLESS.equals(maxLifetime);
  }

  /** The names of the variables to send. Default: all that the element sees. */
  public TaskOptions variables(String... names) {
    this.variables = List.of(names);
    return this;
  }

  /** Adds the variables that interceptors read, unless all are sent anyway. */
  void addVariablesOf(List<Interceptor> interceptors) {
    for (var interceptor : interceptors) {
      if (interceptor instanceof VariableReader reader && !variables.isEmpty()) {
        variables =
            Stream.concat(variables.stream(), Stream.of(reader.variable())).distinct().toList();
      }
    }
  }

  /**
   * The wait after a failure. The function gets the retries that are left. Default: 1 s, then 10 s,
   * and 2 minutes before the last attempt. A job with a stored backoff waits for that, or for this
   * one if it is set and longer. If the function throws, or returns null or a negative time, the
   * default applies.
   */
  public TaskOptions backoff(IntFunction<Duration> backoff) {
    this.backoff = retriesLeft -> chosen(backoff, retriesLeft);
    this.hasOwnBackoff = true;
    return this;
  }

  private static Duration chosen(IntFunction<Duration> backoff, int retriesLeft) {
    Duration wait = null;
    try {
      wait = Backoff.usable(backoff.apply(retriesLeft));
    } catch (RuntimeException | Error e) { // NOPMD - The job must keep its own failure.
      Backoff.warnOfIgnored(e.getClass().getName());
    }
    return wait == null ? defaultBackoff(retriesLeft) : wait;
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
