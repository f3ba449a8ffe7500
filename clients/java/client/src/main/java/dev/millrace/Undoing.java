package dev.millrace;

import dev.millrace.Execution.End;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Undoes the steps of a run, with the code that a replay of its handler supplies. Callers hold the
 * lock of the journal.
 */
final class Undoing {
  /** In the message of a failed undo. */
  private static final int NAMED_MAX = 10;

  /** The handler has got all that it can, and its thread is to run the undos. */
  boolean isDue;

  private final Execution execution;
  private final Journal journal;

  /** The steps that are not undone yet, the last one at the end. */
  private final List<Journal.Settled> left = new ArrayList<>();

  private final Map<Entries.Id, Tries<?>> supplied = new HashMap<>();

  Undoing(Execution execution) {
    this.execution = execution;
    journal = execution.journal;
    journal.entries().stream()
        .filter(step -> step.entry().getHasUndo() && journal.get(markOf(step)) == null)
        .forEach(left::add);
  }

  private static Entries.Id markOf(Journal.Settled step) {
    return EntryNames.undo(step.entry().getName(), step.position());
  }

  /** A step is noted when it is asked for, since the loser of a race never gets its result. */
  void note(Entries.Id id, Tries<?> step) {
    supplied.put(id, step);
  }

  private List<Entries.Id> missing() {
    return left.stream()
        .map(step -> Entries.Id.of(step.entry()))
        .filter(id -> !supplied.containsKey(id))
        .toList();
  }

  boolean isReady() {
    return missing().isEmpty();
  }

  /** For a handler that gets no further before it is ready. */
  JobFailure refusal() {
    return JobFailure.refused(
        "to end the run",
        "The handler does not reach "
            + missing().get(0).label()
            + " with its undo. Deploy code that does. If the run has an incident, retry it,"
            + " or cancel it again to end it without undo");
  }

  /** Ends the execution. */
  void run() throws InterruptedException {
    execution.isCaughtUp = true;
    while (!left.isEmpty() && execution.end == null && !journal.session.demand.isDone()) {
      undo(left.get(left.size() - 1));
    }
    if (left.isEmpty() && execution.end == null) {
      write(EntryNames.UNDONE.named(Entries.undo(true)));
    }
    execution.endWith(End.GIVEN_BACK, null);
  }

  private void undo(Journal.Settled step) throws InterruptedException {
    var entry = step.entry();
    var tries = supplied.get(Entries.Id.of(entry));
    var type = StepResults.typeOf(journal, entry, tries.call.type());
    var thrown = execution.inStep(execution.strands.root, () -> tries.undo(entry, type));
    if (execution.end != null) {
      return;
    }
    if (thrown != null) {
      afterFailure(entry, tries.call.options(), thrown);
    } else if (write(markOf(step).named(Entries.step("")))) {
      left.remove(left.size() - 1);
    }
  }

  /** The journal counts the tries of a step with its own attempts. Any other uses the job's. */
  private void afterFailure(JournalEntry entry, StepOptions options, Throwable thrown)
      throws InterruptedException {
    var count = journal.retriesAtEnd() + 1;
    var isRetried = count < options.tries;
    var step = Entries.failure(journal.json, thrown, !isRetried);
    var isFinal = Entries.endsTries(step.getFailure());
    var message = describe(entry, thrown);
    if (isFinal || !options.hasOwnTries) {
      execution.endWith(End.REFUSED, JobFailure.ofUndo(message, thrown, isFinal));
      return;
    }
    var id = EntryNames.failedUndo(entry.getName(), journal.size());
    write(id.named(NewEntry.newBuilder().setStep(step)));
    if (isRetried) {
      journal.job.postponedMs = options.pauseAfter(count, thrown).toMillis();
      execution.endWith(End.GIVEN_BACK, null);
    } else {
      execution.endWith(End.REFUSED, JobFailure.ofUndo(message, thrown, true));
    }
  }

  private String describe(JournalEntry entry, Throwable thrown) {
    var named = new ArrayList<>(left.subList(Math.max(0, left.size() - NAMED_MAX), left.size()));
    Collections.reverse(named);
    var names =
        named.stream()
            .map(one -> "'" + one.entry().getName() + "'")
            .collect(Collectors.joining(", "));
    var more = left.size() > NAMED_MAX ? ", " + (left.size() - NAMED_MAX) + " more" : "";
    return "the undo of '%s' failed: %s. Fix the cause and retry the run. Canceling it now ends it without the undo of %s"
        .formatted(entry.getName(), JobFailure.textOf(thrown), names + more);
  }

  private boolean write(NewEntry entry) throws InterruptedException {
    execution.outgoing.entries.add(entry);
    return execution.driver.write(false);
  }
}
