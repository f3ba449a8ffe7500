package dev.millrace;

import java.util.HashMap;
import java.util.Map;

/**
 * Tells bad jobs from a broken service, for the circuit breaker of one job type. It decides which
 * failures count, and which job is the trial that may close the circuit. A job that has failed
 * before may itself be the cause, so only first failures count, and fresh jobs are preferred.
 *
 * <p>A worker cannot look into the broker's queue. To see the jobs further back, it postpones those
 * in front: it gives them back with a delay. A "search" for the trial has two "passes". The first
 * postpones and compares jobs, and the second takes the best one when it returns. Every third
 * search is "deep": it also postpones fresh jobs, to find the newest. See
 * docs/reference/circuit-breaker.md.
 */
final class CircuitTriage {
  /** Failures are remembered for brokers that count no attempts. A full map is cleared. */
  private static final int REMEMBERED_JOBS_MAX = 10_000;

  /** The most fresh jobs that a deep search postpones. The next one becomes the trial. */
  private static final int SKIPPED_JOBS_MAX = 500;

  /** Every third search is deep, because bad jobs may fill the head of the queue. */
  private static final int DEEP_TRIAL_INTERVAL = 3;

  private static final long PASS_MS_MIN = 1_000;

  /** A deep pass lasts this multiple of {@code reachMs}, up to STRETCH_MAX ordinary passes. */
  private static final int REACH_FACTOR = 4;

  private static final int STRETCH_MAX = 10;

  /** After this many failures in a row, retries are postponed so that other jobs get a turn. */
  private static final int STREAK_MIN = 3;

  /** Removes the partition from a job key. The remaining serial number is higher for newer jobs. */
  private static final long SERIAL_MASK = (1L << 51) - 1;

  /**
   * What the first pass of a search has found.
   *
   * @param fewest the lowest number of failures of any job
   * @param found how many jobs have that number
   * @param newest the highest serial number among those jobs
   */
  private record Search(long beganAtMs, int fewest, int found, long newest) {
    static final Search NONE = new Search(0, Integer.MAX_VALUE, 0, 0);

    Search with(int failures, long serial, long nowMs) {
      if (failures == fewest) {
        return new Search(beganAtMs, fewest, found + 1, Math.max(newest, serial));
      }
      return failures < fewest ? new Search(nowMs - elapsedMs(nowMs), failures, 1, serial) : this;
    }

    long elapsedMs(long nowMs) {
      return found == 0 ? 0 : nowMs - beganAtMs;
    }

    boolean isBest(int failures, long serial, boolean isDeep) {
      return failures < fewest || failures == fewest && (!isDeep || serial >= newest);
    }
  }

  private final long openMs;
  private final Map<Long, Integer> failuresByKey = new HashMap<>();
  private int failedTrials;
  private int streak;
  private boolean wasTrialRetry;
  private Search search = Search.NONE;
  private long passMs;

  /** Until this time, trying a fresh job at once also resets the search. */
  private long restartsUntilMs = Long.MAX_VALUE;

  /** The longest time into a first pass at which retries or previously seen jobs still arrived. */
  private long reachMs;

  private long newestKnown;

  /**
   * A successful deep trial suggests that the older jobs which it overtook are bad. For this many
   * further first attempts, failures of jobs with a serial below {@code excusedBelow} do not count.
   */
  private int excuses;

  private long excusedBelow;

  /** A failure was counted, and no retry has been postponed since. */
  private boolean isYieldDue;

  private long yieldsUntilMs = Long.MIN_VALUE;

  CircuitTriage(long openMs) {
    this.openMs = openMs;
  }

  /**
   * How long a closed circuit postpones a job; 0 for not at all. Retries without a backoff could
   * otherwise crowd out the fresh jobs whose failures would reveal an outage.
   */
  long yieldMs(long key, int attempt, long nowMs) {
    if (streak < STREAK_MIN || failuresOf(key, attempt) == 0) {
      return 0;
    }
    if (isYieldDue) {
      isYieldDue = false;
      yieldsUntilMs = nowMs + Math.min(openMs, PASS_MS_MIN);
    }
    return Math.max(yieldsUntilMs, nowMs) - nowMs;
  }

  /** How long a half-open circuit postpones a job. 0 means that the job is the trial. */
  long searchMs(long key, int attempt, long nowMs) {
    var failures = failuresOf(key, attempt);
    var isDeep = (failedTrials + 1) % DEEP_TRIAL_INTERVAL == 0;
    if (failures == 0 && (!isDeep || wasTrialRetry)) {
      restartSearch(nowMs);
      return 0;
    }
    if (search.found() == 0) {
      passMs = nextPassMs(isDeep);
    }
    var passesDone = search.elapsedMs(nowMs) / passMs;
    if (passesDone == 0) {
      compare(failures, key & SERIAL_MASK, nowMs);
      return failures == 0 && search.found() > SKIPPED_JOBS_MAX ? 0 : passMs;
    }
    // If the best job has not returned in the second pass, another worker has it: take any.
    return passesDone > 1 || search.isBest(failures, key & SERIAL_MASK, isDeep) ? 0 : passMs;
  }

  /**
   * Resets the search, for a limited time. A trial may end without deciding anything, and must not
   * use up the pass that looks for the jobs behind it.
   */
  private void restartSearch(long nowMs) {
    restartsUntilMs = Math.min(restartsUntilMs, nowMs + STRETCH_MAX * nextPassMs(false));
    if (nowMs < restartsUntilMs) {
      search = Search.NONE;
    }
  }

  private long nextPassMs(boolean isDeep) {
    var shortMs = Math.min(openMs, Math.max(PASS_MS_MIN, openMs / 10));
    // A slow worker needs more time to get past the jobs that it has seen before.
    var deepMs = Math.min(STRETCH_MAX * shortMs, Math.max(shortMs, REACH_FACTOR * reachMs));
    return isDeep ? deepMs : shortMs;
  }

  private void compare(int failures, long serial, long nowMs) {
    if (failures > 0 || serial <= newestKnown) {
      reachMs = Math.max(reachMs, search.elapsedMs(nowMs));
    }
    search = search.with(failures, serial, nowMs);
  }

  /** Records the outcome of a job that is no trial. Returns whether the circuit counts it. */
  boolean record(long key, int attempt, boolean hasFailed) {
    var isFirst = remember(key, attempt, hasFailed) == 0;
    var isExcused = excuses > 0 && (key & SERIAL_MASK) < excusedBelow;
    if (isFirst && excuses > 0) {
      excuses--;
    }
    var counts = !hasFailed || isFirst && !isExcused;
    if (counts) {
      isYieldDue = hasFailed;
      yieldsUntilMs = Long.MIN_VALUE;
    }
    return counts;
  }

  void recordTrial(long key, int attempt, boolean hasFailed) {
    wasTrialRetry = remember(key, attempt, hasFailed) > 0;
    failedTrials = hasFailed ? failedTrials + 1 : 0;
    excuses = !hasFailed && search.fewest() == 0 ? SKIPPED_JOBS_MAX : 0;
    excusedBelow = key & SERIAL_MASK;
    restartsUntilMs = Long.MAX_VALUE;
    newestKnown = Math.max(newestKnown, search.newest());
    reachMs = hasFailed ? reachMs : 0;
    search = Search.NONE;
  }

  private int failuresOf(long key, int attempt) {
    return Math.max(attempt - 1, failuresByKey.getOrDefault(key, 0));
  }

  /** Records an outcome, and returns how often the job had failed before this attempt. */
  private int remember(long key, int attempt, boolean hasFailed) {
    var failures = failuresOf(key, attempt);
    streak = hasFailed ? Math.min(streak + 1, STREAK_MIN) : 0;
    failuresByKey.remove(key);
    if (hasFailed) {
      if (failuresByKey.size() >= REMEMBERED_JOBS_MAX) {
        failuresByKey.clear();
      }
      failuresByKey.put(key, failures + 1);
    }
    return failures;
  }
}
