package dev.millrace;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Keeps the number of running handlers within {@code max}: each needs a slot. Normally credits do
 * that, because each credit lets the broker send one job.
 *
 * <p>The exception is a handler that "stays": it waits in memory for a durable sleep, message or
 * call, to avoid a later replay. It lends its credit and slot to another job, and may want to
 * continue while that one runs. It then waits in line for a slot. Guarded by the session's lock.
 */
final class Slots {
  /**
   * How long a staying handler keeps its slot if no job is in line. Its stays add up, because a
   * loop of short ones would otherwise keep all other jobs out.
   */
  private static final long LEND_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** How long a job waits for a slot before it is given back. */
  private static final long WAIT_MAX_MS = 2_000;

  /** So many handlers of a job type may stay at a time, or its max if that is more. */
  private static final int STAYERS_MIN = 16;

  /** The permission of one job to run its handler. */
  static final class Slot {
    boolean isTaken;
    CompletableFuture<Void> granted;

    /** How long the handler has stayed since it has got the slot. */
    long stayedNanos;

    Stay stay;
  }

  /** One stay. It lasts from the journal write that waits until the handler has a slot again. */
  private static final class Stay {
    final long beganAt = System.nanoTime();
    Future<?> timer;
    boolean isLent;
    boolean isAnswered;
  }

  private final Session session;
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicIntegerArray runningOfTask;
  private final int[] staying;

  /** Jobs that wait for a slot. Those that return from a stay come first. */
  private final List<Held> line = new ArrayList<>();

  Slots(Session session) {
    this.session = session;
    this.runningOfTask = new AtomicIntegerArray(session.tasks.size());
    this.staying = new int[session.tasks.size()];
  }

  /** Whether both the worker and this job type have a free slot. It needs no lock. */
  private boolean hasFree(int task) {
    return running.get() < session.options.max
        && runningOfTask.get(task) < session.credits.maxOf(task);
  }

  private boolean tryToTake(Held job) {
    if (!job.slot.isTaken && hasFree(job.task)) {
      job.slot.isTaken = true;
      job.slot.stayedNanos = 0;
      running.incrementAndGet();
      runningOfTask.incrementAndGet(job.task);
    }
    return job.slot.isTaken;
  }

  /**
   * Waits for a slot, and returns whether the job has got one. It waits at most WAIT_MAX_MS or a
   * tenth of {@code limitMs}, and releases the session's lock meanwhile.
   */
  boolean take(Held job, long limitMs) {
    if (tryToTake(job)) {
      return true;
    }
    var granted = new CompletableFuture<Void>();
    job.slot.granted = granted;
    var stayers = (int) line.stream().filter(other -> other.slot.stay != null).count();
    line.add(job.slot.stay == null ? line.size() : stayers, job);
    session.lock.unlock();
    try {
      session.demand.await(granted, Math.min(WAIT_MAX_MS, limitMs / Staying.PARTS));
    } finally {
      session.lock.lock();
    }
    line.remove(job);
    return job.slot.isTaken;
  }

  /** Frees the slot of a settled job. It takes back a lent credit, for the caller to release. */
  void leave(Held job) {
    endStay(job);
    line.remove(job);
    if (job.slot.isTaken) {
      passOn(job);
    }
  }

  private void passOn(Held job) {
    job.slot.isTaken = false;
    running.decrementAndGet();
    runningOfTask.decrementAndGet(job.task);
    for (var place = 0; place < line.size(); place++) {
      if (tryToTake(line.get(place))) {
        line.remove(place).slot.granted.complete(null);
        return;
      }
    }
  }

  /** Returns whether the handler may stay. */
  boolean beginStay(Held job) {
    if (!job.slot.isTaken
        || session.demand.isDone()
        || !session.intakes.get(job.task).isWanted()
        || staying[job.task] >= Math.max(session.credits.maxOf(job.task), STAYERS_MIN)) {
      return false;
    }
    var stay = new Stay();
    stay.timer =
        session.timer.schedule(
            () -> session.locked(() -> lend(job, stay)),
            line.isEmpty() ? LEND_AFTER_NANOS - job.slot.stayedNanos : 0,
            TimeUnit.NANOSECONDS);
    job.slot.stay = stay;
    staying[job.task]++;
    return true;
  }

  private void lend(Held job, Stay stay) {
    if (!stay.isAnswered) {
      stay.isLent = true;
      passOn(job);
      session.credits.release(job.task);
      session.distribute();
    }
  }

  /** Ends a stay. Returns whether the handler has a slot in which to continue. */
  boolean returnFromStay(Held job, long limitMs) {
    if (job.slot.stay == null) {
      return false;
    }
    stopLending(job);
    var hasSlot = job.slot.isTaken || !session.demand.isDone() && take(job, limitMs);
    endStay(job);
    return hasSlot;
  }

  /** Takes a lent credit back even if none is free, so that the next free one brings no new job. */
  private void stopLending(Held job) {
    var stay = job.slot.stay;
    if (stay.isAnswered) {
      return;
    }
    stay.isAnswered = true;
    stay.timer.cancel(false);
    job.slot.stayedNanos += System.nanoTime() - stay.beganAt;
    if (stay.isLent) {
      session.credits.overdraw(job.task);
    }
  }

  private void endStay(Held job) {
    if (job.slot.stay != null) {
      stopLending(job);
      job.slot.stay = null; // NOPMD - The job does not stay any more.
      staying[job.task]--;
    }
  }
}
