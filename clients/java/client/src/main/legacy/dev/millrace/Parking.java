package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Decides when a waiting handler is parked, and how long it may stay in the worker before that. */
final class Parking {
  /** How long a timeout of the handler's own, as in {@code Future.get}, puts parking off. */
  private static final long TIMED_WAIT_MAX_MS = 15_000;

  /** No signal tells when the state of a thread changes. */
  private static final long THREAD_POLL_MS = 10;

  /** How long a new thread gets for its first step, while the worker has a free slot. */
  private static final long UNSEEN_THREAD_MS = 5_000;

  private static final String UNSURE_CODE = "worker-park-unsure";
  private static final String MESSAGE_CODE = "worker-parked-for-message";
  private static final String UNWINDS =
      "Parking unwinds the handler, and what its finally blocks cancel cannot ask for the message. "
          + "Ask in a step of the handler or of job.all, or give the wait a timeout";

  private static final String CODE = "worker-wait-in-thread";
  private static final String NOT_DURABLE =
      "The handler waits for it through a thread of its own, and a timeout around that stands still while the job is parked. "
          + "Use the timeout of the wait or call, job.race or job.all";

  private final Replay replay;
  private final Journal journal;
  private final Task task;
  private boolean hasWaitedInVain;
  private boolean hasExplainedWait;

  Parking(Replay replay) {
    this.replay = replay;
    this.journal = replay.journal;
    this.task = journal.session.tasks.get(journal.job.task);
  }

  Stream<Replay.Use> openUses() {
    return replay.uses.stream()
        .filter(use -> use.isOpen && journal.get(use.id) == null && Branch.isLive(use.branch));
  }

  /** {@code Long.MAX_VALUE} while the handler can do more than wait. */
  long nanosLeft() {
    if (replay.state() != StepState.RUNNING
        || !replay.isIdle()
        || replay.uses.stream()
            .anyMatch(use -> use.isRunning || !use.isOpen && Branch.isLive(use.branch))
        || openUses().findAny().isEmpty()
        || replay.firstSettled() != null) {
      return Long.MAX_VALUE;
    }
    var timedMs = hasOwnTimeout() && !replay.checks.isStrict ? timedWaitMs() : 0;
    return replay.nanosToRest(Math.max(journal.parkDelayMs, Math.max(timedMs, unseenThreadMs())));
  }

  private boolean needsMessage() {
    return openUses().allMatch(use -> use.needsMessage);
  }

  private long unseenThreadMs() {
    var session = journal.session;
    var isWorthIt =
        replay.started.hasUnseen()
            && needsMessage()
            && session.slots.hasFree(journal.job.task)
            && !session.demand.isDone();
    return isWorthIt
        ? Math.min(UNSEEN_THREAD_MS, limitMs() / Staying.PARTS - journal.job.ageMs())
        : 0;
  }

  private long timedWaitMs() {
    return Math.min(TIMED_WAIT_MAX_MS, limitMs() / 2 - journal.job.ageMs());
  }

  /**
   * Holds back a result that came after the handler had gone on, so that a {@code Future.get}
   * around it times out again.
   */
  void replayOwnTimeout(Replay.Use use) throws InterruptedException {
    var settled = journal.get(use.id);
    if (settled == null || !replay.isInOwnThread()) {
      return;
    }
    var endsAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timedWaitMs());
    while (!hasWaitedInVain
        && replay.past.lacksBetween(use.place, settled.position())
        && replay.handler.thread().getState() != Thread.State.WAITING) {
      journal.changed.await(THREAD_POLL_MS, TimeUnit.MILLISECONDS);
      replay.check();
      hasWaitedInVain |= System.nanoTime() - endsAt >= 0;
    }
  }

  private boolean waitsForOwnThreads() {
    return replay.hasOwnThreads
        && replay.branches.isEmpty()
        && replay.uses.stream().noneMatch(use -> use.thread.equals(replay.handler.thread()));
  }

  private boolean hasOwnTimeout() {
    return waitsForOwnThreads() && replay.handler.thread().getState() == Thread.State.TIMED_WAITING;
  }

  /**
   * Stops, or warns of, a timeout around a wait or call. A replay would not see that it has passed.
   */
  void checkOwnTimeout() {
    if (!hasOwnTimeout()) {
      return;
    }
    endlessUse()
        .ifPresent(
            label -> {
              if (replay.checks.isStrict) {
                replay.checks.stop(label, NOT_DURABLE);
              } else {
                replay.checks.warnOnce(CODE, "check " + label + ". " + NOT_DURABLE);
              }
            });
  }

  /**
   * Not every timeout shows in the state of a thread, so each job that might never wake says so in
   * its own log.
   */
  void warnBeforePark() {
    replay.checks.warnOfDepartures();
    if (waitsForOwnThreads()) {
      endlessUse()
          .map(label -> "parked at " + label + ". " + NOT_DURABLE)
          .filter(text -> !replay.checks.warnOnce(CODE, text))
          .ifPresent(replay.handler.warn());
    } else if (needsMessage()) {
      openUses().findFirst().ifPresent(this::explainWait);
    }
  }

  /**
   * Work in a thread that has existed before gives no sign, so each job gets a line at the first
   * wait of a name. The worker's log gets it once for each job type.
   */
  private void explainWait(Replay.Use use) {
    var session = journal.session;
    var text = "only a message ends " + use.id.label() + ". " + UNWINDS;
    var hasWarned =
        replay.started.hasUnseen()
            && replay.checks.warnOnce(
                UNSURE_CODE, "the handler has started a thread that has made no step, and " + text);
    if (!hasWarned && task.warned().add(MESSAGE_CODE)) {
      session.about(journal.job, session.info(MESSAGE_CODE)).log(journal.json.redact(text));
    }
    if (!hasWarned && !hasExplainedWait && use.id.occurrence() == 1) {
      replay.handler.inform().accept(text + " code=" + MESSAGE_CODE);
    }
    hasExplainedWait = true;
  }

  private Optional<String> endlessUse() {
    return openUses()
        .filter(use -> use.id.kind() != EntryKind.ENTRY_KIND_SLEEP)
        .map(use -> use.id.label())
        .findFirst();
  }

  /** 0 if the handler may not stay. It is called without the lock of the journal. */
  int beginStay(int settled) {
    // A timeout or an interceptor would notice that the run takes longer.
    var isNoticed =
        !journal.isOfRun || task.options().timeout != null || !task.interceptors().isEmpty();
    return isNoticed && !replay.checks.isStrict
        ? 0
        : Staying.begin(journal.session, journal.job, settled);
  }

  /**
   * False if the handler needs a slot and gets none. It is called without the lock of the journal.
   */
  boolean returnFromStay() {
    var hasSlot = Staying.end(journal.session, journal.job);
    if (!hasSlot && replay.end != null) {
      // An interceptor must not call the handler again.
      journal.session.locked(() -> journal.job.abort(Lost.CLOSING));
    }
    return hasSlot;
  }

  private long limitMs() {
    return Staying.limitMs(journal.session, journal.job);
  }
}
