package dev.millrace;

import dev.millrace.Execution.End;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.WriteJournalRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * Drives an {@link Execution}: one call of a handler over its job's journal, the broker's record of
 * the handler's steps, sleeps, waits and calls. An entry "settles" when its result is known.
 *
 * <p>Whenever the handler is idle, the driver takes one action: it gives a branch (a thread of the
 * handler) its result, lets steps start, writes to the journal, or "parks" the job, which ends the
 * lease until an entry settles. It has a thread of its own, which no interrupt of the handler
 * reaches, and holds the lock of the journal.
 *
 * <p>An "undo" is the compensation of a step. A "patch" guards a change of the handler's code.
 */
final class Driver {
  private final Execution execution;
  private final Journal journal;
  private final Session session;
  private final Outgoing outgoing;

  /**
   * Steps with an undo that are about to start. The broker must first confirm a "start mark" for
   * each, so that it knows of a possible effect even if no result ever arrives.
   */
  private final List<Request> marked = new ArrayList<>();

  /** A write has failed, so no other is tried. */
  private boolean isBroken;

  Driver(Execution execution) {
    this.execution = execution;
    journal = execution.journal;
    session = journal.session;
    outgoing = execution.outgoing;
  }

  void run() {
    journal.lock.lock();
    try {
      while (!execution.hasEnded) {
        advance();
      }
    } catch (InterruptedException e) {
      execution.stop();
    } finally {
      execution.close();
      journal.lock.unlock();
    }
  }

  private void advance() throws InterruptedException {
    if (journal.isWriting || execution.end == null && !execution.branches.isIdle()) {
      journal.changed.await();
      return;
    }
    execution.takeSettled();
    if (!marked.isEmpty()) {
      if (!isBroken && !journal.isRunOver() && !journal.hasOtherFormat && !journal.job.isParked) {
        // Another worker may have finished one meanwhile.
        marked.stream().filter(step -> journal.get(step.id) == null).forEach(execution::start);
      }
      marked.clear();
    } else if (execution.end != null) {
      windDown();
    } else if (!execution.handOver()) {
      afterReplay();
    }
  }

  private void afterReplay() throws InterruptedException {
    if (execution.undoing != null && execution.undoing.isReady()) {
      execution.undoing.isDue = true;
      execution.branches.give(execution.branches.root);
    } else if (execution.undoing != null) {
      execution.endWith(End.UNFIT, execution.undoing.refusal());
    } else if (execution.isMismatch()) {
      execution.endWith(End.UNFIT, JobFailure.refused("the run", execution.describeUnread()));
    } else if (session.options.isDry) {
      execution.endWith(End.GIVEN_BACK, null);
    } else {
      begin();
    }
  }

  /**
   * Writes new sleeps, waits, calls and patches, and only then starts new steps: a step may cause
   * the message of a wait, or depend on the answer of a patch.
   */
  private void begin() throws InterruptedException {
    var fresh = execution.fresh;
    if (fresh.stream().anyMatch(Request::isStep) && mustStopBeforeStep()) {
      execution.endWith(End.GIVEN_BACK, null);
      return;
    }
    // A restart waits for running steps with an undo: a cancellation may still come, and would need
    // their results.
    if (fresh.stream().anyMatch(Request::isRestart)
        && execution.running.stream().anyMatch(step -> step.hasUndo)) {
      writeOrWait();
      return;
    }
    for (var request : fresh) {
      request.parts.forEach(part -> outgoing.entries.add(request.stamped(request.id.named(part))));
      outgoing.holdsSteps |= !request.isStep();
    }
    fresh.removeIf(request -> !request.isStep());
    if (fresh.isEmpty()) {
      writeOrWait();
    } else if (outgoing.holdsSteps) {
      write(false);
    } else {
      startSteps(fresh);
    }
  }

  /** Whether to give the job back first. A draining worker does, so that no step is cut off. */
  private boolean mustStopBeforeStep() {
    return session.demand.isDone()
        || execution.needsReplay
        || session.options.replaysEachStep
            && execution.running.isEmpty()
            && execution.hasNewResult();
  }

  private void startSteps(List<Request> steps) throws InterruptedException {
    steps.stream().filter(step -> step.hasUndo).forEach(marked::add);
    if (marked.isEmpty()) {
      steps.forEach(execution::start);
      steps.clear();
      return;
    }
    steps.removeIf(step -> step.hasUndo);
    if (!journal.mayUndo()) {
      outgoing.entries.add(EntryNames.UNDO.named(Entries.undo(false)));
    }
    marked.forEach(step -> outgoing.marks.addStarted(step.id.mark()));
    write(false);
  }

  private void writeOrWait() throws InterruptedException {
    var isWaiting = execution.waiting.values().stream().anyMatch(request -> !request.isStep());
    var hasResults = outgoing.entries.stream().anyMatch(NewEntry::hasStep);
    var parks = isWaiting && execution.running.isEmpty() && !hasResults;
    if (parks || !outgoing.isEmpty()) {
      write(parks);
    } else {
      awaitChange(isWaiting);
    }
  }

  /**
   * Waits for a change. The worker learns of settled entries, and of a cancellation that waits for
   * undos, only from the answer to a write, so it polls if it expects either.
   */
  private void awaitChange(boolean isWaiting) throws InterruptedException {
    var left = outgoing.pollAt - System.nanoTime();
    if (isBroken || !isWaiting && (!journal.mayUndo() || journal.isRunOver())) {
      journal.changed.await();
    } else if (left > 0) {
      journal.changed.awaitNanos(left);
    } else {
      write(false);
    }
  }

  private void windDown() throws InterruptedException {
    var isOver = journal.job.isParked;
    if (!outgoing.isEmpty() && !isBroken && !isOver && !session.options.isDry) {
      write(false);
    } else if (!execution.running.isEmpty() && !isOver) {
      awaitChange(false);
    } else {
      if (execution.end == End.UNFIT) {
        handBack();
      }
      execution.close();
    }
  }

  /**
   * Leaves the run to a worker whose code matches its journal. Any code matches an empty journal,
   * so the refusal then stays an incident.
   */
  private void handBack() throws InterruptedException {
    if (isBroken || session.options.isDry || journal.size() + journal.open.size() == 0) {
      return;
    }
    var problem = Outcomes.shortened(JobFailure.textOf(execution.refusal));
    var concealed = journal.json.conceal(problem, SealedTexts.MESSAGE_BYTES_MAX);
    if (send(WriteJournalRequest.newBuilder().setHandBack(concealed))) {
      execution.refusal = null;
      session
          .about(journal.job, session.warn("worker-run-handed-back"))
          .addKeyValue("problem", journal.json.redact(problem))
          .log("run handed back");
    }
  }

  /** Returns whether the broker has taken the write. */
  boolean write(boolean parks) throws InterruptedException {
    return send(WriteJournalRequest.newBuilder().setPark(parks));
  }

  private boolean send(WriteJournalRequest.Builder request) throws InterruptedException {
    try {
      var answer = outgoing.write(request);
      if (answer == null) {
        execution.stop();
      } else if (answer.getParked()) {
        execution.abort(step -> true);
        execution.endWith(End.PARKED, null);
      } else if (outgoing.lacksSlot) {
        execution.endWith(End.GIVEN_BACK, null);
      }
      return answer != null;
    } catch (JobFailure e) {
      breakWith(e);
    } catch (RuntimeException e) {
      // Codecs, authentication and interceptors of calls are user code, which may throw anything.
      breakWith(JobFailure.refused("a write", e));
    }
    return false;
  }

  private void breakWith(Exception failure) {
    isBroken = true;
    execution.endWith(End.REFUSED, failure);
  }
}
