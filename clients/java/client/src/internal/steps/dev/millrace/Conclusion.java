package dev.millrace;

import dev.millrace.Execution.End;
import java.util.Map;

/**
 * Winds down an execution (one call of a handler with durable steps) after the handler has returned
 * or thrown, and decides the job's outcome.
 *
 * <p>The handler's own outcome counts, with two exceptions. The worker may have stopped the handler
 * for a mistake. Or the handler has not asked for every entry of its journal, the broker's record
 * of its earlier steps: its code is then "unfit", and the run goes to another worker. An "undo" is
 * the compensation of a step.
 */
final class Conclusion {
  /** How far a chain of causes is followed. It can be a cycle. */
  private static final int CAUSES_MAX = 16;

  private final Execution execution;
  private final Journal journal;

  /** For each error that the handler has received, the entry that it came from. */
  private final Map<Throwable, Entries.Id> failures;

  Conclusion(Execution execution, Map<Throwable, Entries.Id> failures) {
    this.execution = execution;
    this.journal = execution.journal;
    this.failures = failures;
  }

  /** Throws if the outcome is not the handler's own. {@code thrown} is null after a return. */
  void finish(Throwable thrown) throws Exception {
    journal.lock.lock();
    try {
      execution.open();
      if (execution.end == End.PARKED && thrown == null) {
        journal.session.warnOfCaughtPark(journal.job);
      } else if (execution.end == null && execution.undoing == null) {
        endWithHandler(thrown);
      }
      awaitEnd();
    } finally {
      journal.lock.unlock();
    }
    if (execution.refusal != null) {
      throw execution.refusal;
    }
    if (execution.isPaused()) {
      journal.session.locked(() -> journal.job.abort(Lost.CLOSING));
    } else if (thrown instanceof StepFailed failed) {
      var ofAttempt = execution.old == null ? null : execution.old.attemptFailure(failed);
      if (ofAttempt != null) {
        throw ofAttempt;
      }
      var text = "the step or call '%s' failed: %s";
      throw JobFailure.ofStep(failed, text.formatted(failed.getStep(), failed.getMessage()));
    }
  }

  private void endWithHandler(Throwable thrown) {
    if (!execution.unread.isEmpty()) {
      endUnread(thrown);
      return;
    }
    if (thrown == null) {
      // A cancellation may still come, and needs the results of the steps with an undo.
      execution.drop(step -> !step.hasUndo);
      execution.outgoing.entries.removeIf(entry -> entry.getName().startsWith(EntryNames.PATCH));
    } else if (execution.old != null) {
      execution.old.markReruns(thrown, execution.outgoing);
    }
    // Tell the broker which step's failure ends the run. A manual retry repeats that step if
    // nothing began after it.
    var cause = thrown instanceof BpmnError ? null : thrown;
    for (var depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
      if (failures.containsKey(cause)) {
        execution.outgoing.marks.addFailed(failures.get(cause).mark());
        break;
      }
      cause = cause.getCause();
    }
    execution.endWith(End.HANDLER, null);
  }

  private void endUnread(Throwable thrown) {
    var isFinal =
        thrown == null
            || thrown instanceof BpmnError
            || thrown instanceof StepFailed
            || JobFailure.isPermanent(thrown)
            || JobFailure.lacksCodec(thrown);
    execution.needsIncident = true;
    if (isFinal || execution.unread.hasPatch() || journal.session.options.isDry) {
      var more = thrown == null ? "" : ". The handler has failed: " + JobFailure.textOf(thrown);
      execution.endWith(
          End.UNFIT, JobFailure.refused("the run", execution.describeUnread() + more));
    } else {
      // The error may be transient, so it only uses an attempt.
      execution.endWith(End.HANDLER, null);
    }
  }

  /** Waits for running steps and writes. If the run is being undone, this thread runs the undos. */
  private void awaitEnd() {
    try {
      execution.awaitTurn(execution.branches.root, null);
    } catch (RunEnded | InterruptedException ignored) {
      // The execution has its end, and no handler is left to unwind.
    }
    // The next attempt should not run beside code of this one. The worker limits this wait.
    while (execution.end == End.STOPPED && !execution.running.isEmpty()) {
      journal.changed.awaitUninterruptibly();
    }
  }
}
