package dev.millrace;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/** Ends polls and push streams. A job that is sent to a cancelled call stays leased to nobody. */
final class OpenCalls {
  /** After the process has stood still, a single wait would end before the sockets are read. */
  private static final long STEP_MS = 10;

  /** A call that stops is cancelled after so many steps without a job. That drops its buffers. */
  private static final int QUIET_STEPS = 10;

  /** It is cancelled after so many steps even if jobs keep coming. */
  private static final int GRACE_STEPS_MAX = 40;

  /** Steps for a cancellation to reach the gateway. */
  private static final int NOTICE_STEPS = 5;

  /** Longest wait of a job for the calls that stop, in steps. */
  private static final int RETURN_STEPS_MAX = 200;

  private final Set<Call> calls = ConcurrentHashMap.newKeySet();
  private final Stop demand;

  OpenCalls(Stop demand) {
    this.demand = demand;
  }

  /** Counts a call as open until the result is closed. */
  Call begin(Stop stop) {
    var call = new Call(stop);
    calls.add(call);
    return call;
  }

  boolean isEmpty() {
    return calls.isEmpty();
  }

  /** Whether a call is about to be cancelled. The gateway would send it a job that returns now. */
  boolean isAnyStopping() {
    return calls.stream().anyMatch(call -> demand.isDone() || call.stop.isDone());
  }

  void awaitStopping() {
    for (var steps = 0; steps < RETURN_STEPS_MAX && isAnyStopping(); steps++) {
      step();
    }
  }

  private static void step() {
    try {
      Thread.sleep(STEP_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** A poll or a push stream. */
  final class Call implements AutoCloseable {
    private final Stop stop;

    private Call(Stop stop) {
      this.stop = stop;
    }

    /** Waits for its end. After the stop it is cancelled when {@code received} no longer grows. */
    <T> T await(CompletableFuture<T> end, IntSupplier received, Runnable cancel) {
      stop.await(end.thenRun(() -> {}), Long.MAX_VALUE);
      var quiet = 0;
      for (var steps = 0; steps < GRACE_STEPS_MAX && quiet < QUIET_STEPS; steps++) {
        if (end.isDone()) {
          return end.join();
        }
        var before = received.getAsInt();
        step();
        quiet = received.getAsInt() == before ? quiet + 1 : 0;
      }
      cancel.run();
      var result = end.join();
      for (var steps = 0; steps < NOTICE_STEPS; steps++) {
        step();
      }
      return result;
    }

    @Override
    public void close() {
      calls.remove(this);
    }
  }
}
