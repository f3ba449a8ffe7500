package dev.millrace;

import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** Ends a run with steps after its handler, and decides its outcome. */
final class HandlerEnd {
  /**
   * How long a thread gets to leave a wait that the handler has cancelled just before its return.
   */
  private static final Duration LEAVE_TIMEOUT = Duration.ofMillis(500);

  private final Replay replay;
  private final Journal journal;

  /** Null if the handler has returned. */
  private final Throwable thrown;

  HandlerEnd(Replay replay, Throwable thrown) {
    this.replay = replay;
    this.journal = replay.journal;
    this.thrown = thrown;
  }

  /** Throws what the outcome is, if that is not the handler's. */
  void finish() throws Exception {
    boolean runsAgain;
    journal.lock.lock();
    try {
      settle();
      runsAgain =
          replay.end == Replay.End.THREW
              && !journal.session.options.isDry
              && !journal.isUndoing
              && replay.reruns.mark(thrown);
      if (replay.end == Replay.End.THREW || replay.end == Replay.End.GIVEN_BACK) {
        replay.writer.markFailures();
      }
      replay.hasThrownEarly = !(thrown instanceof StepFailed) && replay.past.next().isPresent();
      awaitWhile(() -> replay.writer.isActive);
    } finally {
      replay.moveTo(StepState.ENDED);
      journal.lock.unlock();
    }
    if (replay.end == Replay.End.REFUSED) {
      throw replay.refusal;
    }
    if (thrown != null && !(thrown instanceof BpmnError)) {
      replay.uncommitted.throwIfLost();
    }
    if (replay.isPaused()) {
      journal.session.locked(() -> journal.job.abort(Lost.CLOSING));
    } else if (thrown instanceof StepFailed failed) {
      throw outcomeOf(failed, runsAgain);
    }
  }

  private Exception outcomeOf(StepFailed failed, boolean runsAgain) {
    // Other handlers may have undone their earlier steps, and rely on the incident.
    if (!failed.isFinal || runsAgain && replay.checks.isStrict) {
      return Objects.requireNonNullElse(failed.origin.thrown(), failed);
    }
    var cure =
        runsAgain
            ? "A retry runs the step again, and strict steps do so by themselves"
            : "Catch it, or retry the run from that step";
    return JobFailure.ofStep(
        failed,
        "step '"
            + failed.getStep()
            + "' has failed for good: "
            + failed.getMessage()
            + ". The failure is in the journal. "
            + cure);
  }

  private void settle() throws InterruptedException {
    // The job must not be parked meanwhile.
    replay.holds++;
    var left = LEAVE_TIMEOUT.toNanos();
    while (thrown == null && left > 0 && replay.parking.openUses().findAny().isPresent()) {
      left = journal.changed.awaitNanos(left);
    }
    replay.holds--;
    awaitWhile(() -> replay.state() == StepState.WAITING || replay.undos.isRunning);
    if (replay.past == null) {
      replay.readJournal();
    }
    if (replay.end == null) {
      check();
    }
    var dropsSteps =
        thrown == null && replay.end != Replay.End.GIVEN_BACK && replay.end != Replay.End.TAKEN;
    if (dropsSteps) {
      if (replay.end == Replay.End.PARKED) {
        replay.goOn();
      }
      replay.endWith(Replay.End.RETURNED);
      replay.stop();
    }
    replay.endWith(Replay.End.THREW);
    awaitWhile(() -> replay.writer.isActive || !dropsSteps && replay.hasRunningStep());
  }

  private void check() throws InterruptedException {
    try {
      if (replay.state() == StepState.UNDOING) {
        undo();
      } else {
        checkUses();
      }
    } catch (RunEnded ignored) {
      // The replay has the refusal, and no handler is left to unwind.
    }
  }

  /** An ordinary error before the last undo is known only fails the attempt. */
  private void undo() throws InterruptedException {
    if (thrown == null
        || thrown instanceof BpmnError
        || thrown instanceof StepFailed
        || replay.undos.firstMissing().isEmpty()) {
      replay.undos.runAll();
    }
  }

  private void checkUses() {
    var forgotten = replay.uses.stream().filter(use -> Branch.isLive(use.branch)).findFirst();
    if (thrown == null && forgotten.isPresent()) {
      replay.refuse(
          "expected the handler to wait for '"
              + forgotten.get().id.name()
              + "', but it has returned. Join its thread, or use job.race or a timeout of its own");
      return;
    }
    replay.checks.checkEnd(thrown);
  }

  private void awaitWhile(BooleanSupplier condition) throws InterruptedException {
    while (condition.getAsBoolean()) {
      journal.changed.await();
    }
  }
}
