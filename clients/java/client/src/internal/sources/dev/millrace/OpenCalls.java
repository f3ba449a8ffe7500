package dev.millrace;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/**
 * Tracks a worker's open polls and push streams, and cancels them gently when they must stop. A job
 * that the gateway sends to a cancelled call stays leased although no worker has it. So a call is
 * first given time to deliver the jobs in flight.
 */
final class OpenCalls {
  /**
   * Waits are counted in steps of this length. After a pause of the process, a single long wait
   * would expire before the sockets have been read.
   */
  private static final long STEP_MS = 10;

  /** A stopping call is cancelled after this many steps without a job. Buffered jobs are lost. */
  private static final int QUIET_STEPS = 10;

  /** It is cancelled after so many steps even if jobs keep coming. */
  private static final int GRACE_STEPS_MAX = 40;

  /** Steps for a cancellation to reach the gateway. */
  private static final int NOTICE_STEPS = 5;

  /** The most steps for which giving a job back waits for the stopping calls to end. */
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

  /**
   * Whether a call is about to be cancelled. A job that is given back now could be sent to that
   * call, and be lost until its lease ends.
   */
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

    /**
     * Waits for the end of the call. Once {@code stop} has fired, it cancels the call as soon as
     * the count of received jobs stops growing.
     */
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
