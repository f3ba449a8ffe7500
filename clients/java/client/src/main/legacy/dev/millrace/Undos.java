package dev.millrace;

import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;

/**
 * Finds the undos of a run by replaying its handler, and runs them. Callers hold the lock of the
 * journal.
 */
final class Undos {
  boolean isRunning;

  private record Noted(StepCall<?> call, String key, JournalEntry entry) {}

  private final Replay replay;
  private final Journal journal;

  /** Both are by position. */
  private final NavigableMap<Integer, Entries.Id> missing = new TreeMap<>();

  private final NavigableMap<Integer, Noted> noted = new TreeMap<>();
  private boolean isAnnounced;

  Undos(Replay replay) {
    this.replay = replay;
    this.journal = replay.journal;
  }

  /**
   * The broker must know before the first such step begins, or a cancellation would end the run at
   * once.
   */
  void announce() {
    if (!isAnnounced && journal.get(EntryNames.UNDO) == null) {
      replay.writer.add(EntryNames.UNDO.named(Entries.undo(false)));
    }
    isAnnounced = true;
  }

  void begin() {
    for (var settled : journal.entries()) {
      if (settled.entry().getHasUndo()) {
        missing.put(settled.position(), Entries.Id.of(settled.entry()));
      }
    }
    if (missing.isEmpty() && journal.isUndoing) {
      finish();
    }
  }

  /** A step is noted when it is asked for, since the loser of a race never gets its result. */
  void note(Replay.Use use, StepCall<?> call, String key) {
    var settled = journal.get(use.id);
    if (settled == null || call.undo() == null || missing.remove(settled.position()) == null) {
      return;
    }
    noted.put(settled.position(), new Noted(call, key, settled.entry()));
  }

  Optional<Entries.Id> firstMissing() {
    return missing.values().stream().findFirst();
  }

  /**
   * Runs the undos, or stops if one is missing. The handler has got its results, which an undo may
   * use.
   */
  RunEnded runAll() throws InterruptedException {
    if (!missing.isEmpty()) {
      return stopAtMissing();
    }
    var use = replay.open(EntryNames.UNDONE);
    isRunning = true;
    try {
      for (var one : noted.descendingMap().entrySet()) {
        var id = EntryNames.undo(one.getValue().entry().getName(), one.getKey());
        if (journal.get(id) == null) {
          run(use, id, one.getValue());
        }
      }
      finish();
    } finally {
      isRunning = false;
      replay.leave(use);
    }
    return replay.ended();
  }

  private void run(Replay.Use use, Entries.Id id, Noted one) throws InterruptedException {
    if (journal.session.demand.isDone()) {
      throw replay.giveBack();
    }
    if (journal.session.options.transactions.current().isPresent()) {
      throw replay.checks.stop(
          id.label(), "It is inside an open transaction. " + UncommittedSteps.CURE);
    }
    var type = StepResults.typeOf(journal, one.entry(), one.call().type());
    replay.isCaughtUp = true;
    try {
      StepCode.run(
          replay,
          use,
          one.call().options().timeout,
          () -> {
            StepCode.undo(
                one.call().undo(),
                new Step(one.key() + ":undo"),
                Entries.valueOf(journal.json, one.entry(), type, Edition.NONE));
            return null;
          });
    } catch (Exception
        | Error e) { // NOPMD - The handler must not take it for a failure of the step.
      throw afterFailure(one, failureOf(id, e), e);
    }
    replay.writer.add(id.named(Entries.step("")));
    while (replay.writer.isActive) {
      journal.changed.await();
    }
    replay.check();
  }

  /** The journal counts the tries of a step with several. Those of the job follow them. */
  private RunEnded afterFailure(Noted one, Exception failure, Throwable thrown) {
    var options = one.call().options();
    var count = journal.retriesAtEnd() + 1;
    var step = Entries.failure(journal.json, thrown, false);
    if (count >= options.tries || Entries.endsTries(step.getFailure()) || replay.end != null) {
      return replay.fail(failure);
    }
    var id = EntryNames.failedUndo(one.entry().getName(), journal.size());
    replay.writer.add(id.named(NewEntry.newBuilder().setStep(step)));
    journal.job.postponedMs = options.pauseAfter(count, thrown).toMillis();
    return replay.giveBack();
  }

  private static Exception failureOf(Entries.Id id, Throwable thrown) {
    var inner = thrown instanceof Exception exception ? Futures.unwrapped(exception) : thrown;
    return inner instanceof JobFailure known
        ? known
        : new ExecutionException(id.label() + " has failed", inner);
  }

  private void finish() {
    replay.writer.add(EntryNames.UNDONE.named(Entries.undo(true)));
    replay.endWith(Replay.End.TAKEN);
  }

  /** A new use neither begins nor returns. The undos run when no other branch gets any further. */
  RunEnded standStill() throws InterruptedException {
    replay.awaitRest(missing.isEmpty() ? 0 : Replay.OWN_THREADS_MS, () -> false, () -> false);
    return runAll();
  }

  private RunEnded stopAtMissing() {
    return replay.checks.stop(
        "to undo the run",
        "The handler has not reached "
            + missing.firstEntry().getValue().label()
            + " with its undo. Restore that code and retry the run, or cancel it to end it without undo");
  }
}
