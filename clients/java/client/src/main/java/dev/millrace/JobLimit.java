package dev.millrace;

import java.time.Duration;

/**
 * How many jobs of a type may run, and how fast they may start, over all workers and tenants of the
 * cluster. It needs at least one of concurrency, rate and {@code by}.
 *
 * <pre>{@code
 * client.limits().set(JobLimit.of("charge-card").withConcurrency(2).withBy("=customer"));
 * }</pre>
 *
 * @param type the job type, which need not be deployed yet
 * @param concurrency most jobs that are activated at the same time; 0 for any number
 * @param rateCount most activations in {@code ratePeriod}; 0 for any number
 * @param ratePeriod zero without a rate
 * @param by a FEEL expression; empty if the limit counts for the whole type
 */
public record JobLimit(
    String type, int concurrency, int rateCount, Duration ratePeriod, String by) {

  /** A limit of this job type that limits nothing yet. */
  public static JobLimit of(String type) {
    return new JobLimit(type, 0, 0, Duration.ZERO, "");
  }

  /** A copy that allows so many activated jobs at the same time, up to 1,000,000. */
  public JobLimit withConcurrency(int jobs) {
    return new JobLimit(type, jobs, rateCount, ratePeriod, by);
  }

  /**
   * A copy that allows so many activations in a period, evenly spaced: up to 10,000 a second, with
   * a period of whole milliseconds up to 24 hours.
   */
  public JobLimit withRate(int jobs, Duration period) {
    return new JobLimit(type, concurrency, jobs, period, by);
  }

  /**
   * A copy that counts for each value of a FEEL expression over the variables of a job, such as
   * {@code =customer}. The values are served in turn.
   */
  public JobLimit withBy(String expression) {
    return new JobLimit(type, concurrency, rateCount, ratePeriod, expression);
  }
}
