package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** How polls and push streams end. */
class OpenCallsTest {
  @Test
  void cancelsACallThatKeepsBringingJobsAndCountsItUntilThen() {
    var stop = new Stop();
    var calls = new OpenCalls(new Stop());
    var end = new CompletableFuture<Boolean>();
    var jobs = new AtomicInteger();
    try (var call = calls.begin(stop)) {
      assertFalse(calls.isAnyStopping());
      stop.now();
      assertTrue(call.await(end, jobs::incrementAndGet, () -> end.complete(calls.isAnyStopping())));
    }
    assertFalse(calls.isAnyStopping());
  }
}
