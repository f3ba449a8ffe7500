package dev.millrace.testing;

import dev.millrace.ErrorCode;
import dev.millrace.LocalWorkers;
import dev.millrace.MillraceException;
import dev.millrace.api.IdleWait;
import dev.millrace.api.MillraceApi;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Advances the test broker's clock, and waits for the workers to be idle before and after. {@link
 * #jump} moves it at once, and does not wait for handlers that the test blocks on purpose. {@link
 * #inSteps} stops at each due time, and waits for all handlers.
 */
final class Advance {
  /** Limits each wait of {@link #inSteps}. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

  /**
   * The length of one wait. A handler blocked before and after it counts as blocked by the test.
   */
  private static final Duration LOOK = Duration.ofMillis(200);

  /**
   * Limits each wait of {@link #jump}, since a test can also block a handler in ways that look like
   * work.
   */
  private static final int LOOKS_MAX = 25;

  private final MillraceApi api;
  private final LocalWorkers workers;
  private final Set<String> blocked = new HashSet<>();

  Advance(MillraceApi api, String address) {
    this.api = api;
    this.workers = new LocalWorkers(address);
  }

  void jump(Duration duration) {
    // The test may want a boundary timer to overtake a slow handler.
    var wasIdle = awaitIdle(true);
    api.advanceClock(call -> call.duration(duration));
    if (wasIdle) {
      awaitIdle(false);
    }
  }

  void inSteps(Duration duration) {
    whenIdle(duration, IDLE_TIMEOUT);
  }

  private void whenIdle(Duration duration, Duration limit) {
    var idle =
        new IdleWait()
            .timeout(limit)
            .awaitedJobTypes(workers.wantedTypes())
            .ignoredJobTypes(blocked);
    api.advanceClock(call -> call.duration(duration).whenIdle(idle));
  }

  private boolean awaitIdle(boolean countsSlow) {
    for (var looks = 0; looks < LOOKS_MAX; looks++) {
      var before = workers.blockedTypes(countsSlow);
      try {
        whenIdle(Duration.ZERO, LOOK);
        return true;
      } catch (MillraceException e) {
        if (e.code() != ErrorCode.FAILED_PRECONDITION) {
          throw e;
        }
      }
      workers.blockedTypes(countsSlow).stream().filter(before::contains).forEach(blocked::add);
    }
    return false;
  }
}
