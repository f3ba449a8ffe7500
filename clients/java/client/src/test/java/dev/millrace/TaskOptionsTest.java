package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.FailOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** How long a job is held, and how long it waits after a failure. */
class TaskOptionsTest {
  private static final ActivatedJob JOB = ActivatedJob.newBuilder().setRetries(3).build();
  private static final IOException DOWN = new IOException("the bank is down");

  private static boolean isRenewedAfter(Duration time, TaskOptions task) {
    return new Held(JOB, 0, 0, Duration.ofMinutes(1), task.maxLifetime).mayRenew(time.toNanos());
  }

  @Test
  void onlyAnExplicitLifetimeEndsRenewals() {
    var hour = Duration.ofHours(1);
    assertTrue(isRenewedAfter(Duration.ofDays(1_000), new TaskOptions()));
    assertTrue(isRenewedAfter(Duration.ofDays(1_000), new TaskOptions().timeout(hour)));
    assertFalse(isRenewedAfter(hour, new TaskOptions().maxLifetime(hour)));
  }

  private static FailOutcome failure(TaskOptions task, Throwable thrown) {
    return Outcomes.failed(JOB, task, thrown).outcome().getFail();
  }

  @Test
  void anUnusableBackoffGivesWayToTheDefault() {
    var usual = new TaskOptions();
    var negative = Duration.ofSeconds(-1);
    assertEquals(10_000, failure(usual, JobFailure.retryAfter(negative, DOWN)).getBackoffMs());
    assertEquals(10_000, failure(new TaskOptions().backoff(_ -> null), DOWN).getBackoffMs());
    var throwing = new TaskOptions().backoff(left -> Duration.ofSeconds(1 / (left - 2)));
    assertEquals(10_000, failure(throwing, DOWN).getBackoffMs());
    var endless = JobFailure.retryAfter(ChronoUnit.FOREVER.getDuration(), null);
    assertEquals(Duration.ofDays(3_650).toMillis(), failure(usual, endless).getBackoffMs());
  }

  @Test
  void aPermanentFailureWinsInAnyOrder() {
    var usual = new TaskOptions();
    var wait = Duration.ofSeconds(1);
    var inner = new CompletionException(JobFailure.permanent(DOWN));
    assertEquals(0, failure(usual, JobFailure.retryAfter(wait, inner)).getRetries());
    var outer = JobFailure.permanent(JobFailure.retryAfter(wait, DOWN));
    assertEquals(0, failure(usual, outer).getRetries());
    assertEquals(0, failure(usual, JobFailure.permanent((Throwable) null)).getRetries());
  }
}
