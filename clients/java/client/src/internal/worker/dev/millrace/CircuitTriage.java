package dev.millrace;

import java.util.HashMap;
import java.util.Map;

/**
 * Tells bad jobs from a broken service: which failures a circuit counts, and which job is its
 * trial. The rule is in docs/reference/circuit-breaker.md.
 */
final class CircuitTriage {
  /** Failed jobs, for brokers that count no attempts. One more, and all are forgotten. */
  private static final int REMEMBERED_JOBS_MAX = 10_000;

  /** Jobs without a failure that a search postpones. The next one is the trial. */
  private static final int SKIPPED_JOBS_MAX = 500;

  /** One trial in so many is the newest job, because bad ones may fill the head of the queue. */
  private static final int DEEP_TRIAL_INTERVAL = 3;

  private static final long PASS_MS_MIN = 1_000;

  /** A deep pass takes so many times the reach, up to {@link #STRETCH_MAX} short passes. */
  private static final int REACH_FACTOR = 4;

  private static final int STRETCH_MAX = 10;

  /** Failures in a row after which retries yield to other jobs. */
  private static final int STREAK_MIN = 3;

  /** A key without its partition rises with each new job of that partition. */
  private static final long SERIAL_MASK = (1L << 51) - 1;

  /**
   * Its first pass postpones jobs to compare them. The second takes the best when it returns.
   *
   * @param found the jobs with the fewest failures
   * @param newest their highest serial number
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

  /** Until then, a job that has never failed restarts the search. */
  private long restartsUntilMs = Long.MAX_VALUE;

  /** The longest time that a first pass has needed for retries and known jobs. */
  private long reachMs;

  private long newestKnown;

  /** Jobs that a successful trial has overtaken are excused during so many first attempts. */
  private int excuses;

  private long excusedBelow;

  /** A failure was counted, and no retry has yielded since. */
  private boolean isYieldDue;

  private long yieldsUntilMs = Long.MIN_VALUE;

  CircuitTriage(long openMs) {
    this.openMs = openMs;
  }

  /** How long a closed circuit postpones a job, so that others can show an outage. */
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

  /** How long a half-open circuit postpones a job. 0: it is the trial. */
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
    // After the second pass, another worker must have taken the best.
    return passesDone > 1 || search.isBest(failures, key & SERIAL_MASK, isDeep) ? 0 : passMs;
  }

  /** A trial may decide nothing, and must not use up the pass that looks for the jobs behind it. */
  private void restartSearch(long nowMs) {
    restartsUntilMs = Math.min(restartsUntilMs, nowMs + STRETCH_MAX * nextPassMs(false));
    if (nowMs < restartsUntilMs) {
      search = Search.NONE;
    }
  }

  private long nextPassMs(boolean isDeep) {
    var shortMs = Math.min(openMs, Math.max(PASS_MS_MIN, openMs / 10));
    // A slow worker needs more time to get past the jobs that it knows.
    var deepMs = Math.min(STRETCH_MAX * shortMs, Math.max(shortMs, REACH_FACTOR * reachMs));
    return isDeep ? deepMs : shortMs;
  }

  private void compare(int failures, long serial, long nowMs) {
    if (failures > 0 || serial <= newestKnown) {
      reachMs = Math.max(reachMs, search.elapsedMs(nowMs));
    }
    search = search.with(failures, serial, nowMs);
  }

  /** Notes the end of a job that is no trial. Returns whether it belongs into the window. */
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

  /** Returns the failures of the job before this attempt. */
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
