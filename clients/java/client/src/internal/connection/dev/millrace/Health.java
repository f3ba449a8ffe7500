package dev.millrace;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Whether the cluster may be called. After a fault one caller tries for all. */
final class Health {
  private static final long NO_LIMIT_MS = Long.MAX_VALUE / 2_000_000;

  private final Consumer<MillraceException> onDown;
  private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private final List<CompletableFuture<Void>> awaitingReturn = new ArrayList<>();
  private final List<CompletableFuture<Void>> awaitingAnswer = new ArrayList<>();

  /** 0 while the cluster answers. */
  private int failures;

  private String lastProblem;
  private boolean isProbing;
  private long probeAt;

  /** It is down because there was no connection. */
  private boolean isUnreached;

  /** Gets the first failure of each outage. */
  Health(Consumer<MillraceException> onDown) {
    this.onDown = onDown;
  }

  /** Why the cluster is down, if it is. */
  synchronized Optional<String> problem() {
    return isDown() ? Optional.of(lastProblem) : Optional.empty();
  }

  synchronized boolean isDown() {
    return failures > 0;
  }

  /**
   * Waits until the cluster may be called. The caller reports the end of the call. Returns false
   * when it stops.
   */
  boolean acquire(Stop stop) {
    while (!stop.isDone()) {
      var changed = new CompletableFuture<Void>();
      long waitMs;
      synchronized (this) {
        if (failures == 0) {
          return true;
        }
        waitMs = isProbing ? NO_LIMIT_MS : (probeAt - System.nanoTime()) / 1_000_000;
        if (waitMs <= 0) {
          isProbing = true;
          return true;
        }
        waiting.add(changed);
      }
      stop.await(changed, waitMs);
      synchronized (this) {
        waiting.remove(changed);
      }
    }
    return false;
  }

  /** Waits until the cluster was down and is back, or it stops. */
  void awaitReturn(Stop stop) {
    var returned = new CompletableFuture<Void>();
    synchronized (this) {
      awaitingReturn.add(returned);
    }
    stop.await(returned, NO_LIMIT_MS);
    synchronized (this) {
      awaitingReturn.remove(returned);
    }
  }

  /** The gateway has answered any call. What waits because there was no connection goes on now. */
  synchronized void reached() {
    if (isUnreached) {
      succeeded();
    } else {
      answered();
    }
  }

  private void answered() {
    List.copyOf(awaitingAnswer).forEach(one -> one.complete(null));
  }

  /** Waits until the gateway answers any call. Returns false when the time is over. */
  boolean awaitAnswer(long ms) throws InterruptedException {
    var answer = new CompletableFuture<Void>();
    synchronized (this) {
      awaitingAnswer.add(answer);
    }
    try {
      answer.get(ms, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException | ExecutionException e) {
      return false;
    } finally {
      synchronized (this) {
        awaitingAnswer.remove(answer);
      }
    }
  }

  /** The cluster has answered a source of jobs. */
  synchronized void succeeded() {
    isUnreached = false;
    answered();
    if (failures > 0) {
      failures = 0;
      isProbing = false;
      List.copyOf(waiting).forEach(one -> one.complete(null));
      List.copyOf(awaitingReturn).forEach(one -> one.complete(null));
    }
  }

  /**
   * A call failed. Returns whether the cluster is down; otherwise the caller has to wait by itself.
   */
  boolean failed(MillraceException failure) {
    if (failure.code().concernsOneCall()) {
      succeeded();
      return false;
    }
    boolean isFirst;
    synchronized (this) {
      isFirst = failures == 0;
      lastProblem = failure.getMessage();
      // Calls that were under way when the cluster went down say nothing new.
      if (isFirst || isProbing) {
        failures++;
        isUnreached = failure.isUnsent();
        probeAt = System.nanoTime() + Backoff.afterMs(failures, isUnreached) * 1_000_000;
        isProbing = false;
      }
      List.copyOf(waiting).forEach(one -> one.complete(null));
    }
    if (isFirst) {
      onDown.accept(failure);
    }
    return true;
  }

  /** The call has ended and said nothing about the cluster. */
  synchronized void abandoned() {
    isProbing = false;
    List.copyOf(waiting).forEach(one -> one.complete(null));
  }
}
