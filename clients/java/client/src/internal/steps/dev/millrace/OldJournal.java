package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;
import dev.millrace.contract.v1.JournalEntry;
import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The rules for continuing an "old journal": one of format 0, which an earlier SDK release has
 * begun. A journal is the broker's record of a handler's durable steps, sleeps, waits and calls,
 * from which a replay of the handler gets their results. One instance serves one call of the
 * handler. Callers hold the lock of the journal.
 *
 * <p>In format 0, names may repeat, as in the rounds of a loop. Each call of a patch (a guarded
 * change of the code) has its own entry, and a race has none. The job's next attempt repeats a
 * failed step. A recorded failure cannot be deleted, so a mark is added, and the step runs again
 * under another name, as a "rerun". See "Old journals" in docs/reference/steps.md.
 */
final class OldJournal {
  static final String CHECKPOINT =
      "It is outside of a step, and the run may depend on it. Remove this job.progress, and let its loop "
          + "begin at the first item: finished steps return at once";
  static final String SKIPPED_ITEMS =
      ". If a loop begins at a checkpoint, let it begin at its first item";
  static final String FEWER_ATTEMPTS =
      "Its last round had more tries than its attempts allow. Restore them until this run has ended";

  /** The last try of a step. {@code original} is what its code threw, or null in a replay. */
  private record Failure(String name, int position, Throwable original, boolean isOnlyTry) {}

  private final Journal journal;
  private final UnreadEntries unread;

  /** The failures of steps, by the error that the handler got. */
  private final Map<Throwable, Failure> failures = new IdentityHashMap<>();

  /** The failures after which the handler has made no further operation. */
  private final List<Failure> latestFailures = new ArrayList<>();

  /** How many entries the handler has passed. It need not ask for those any more. */
  private int passed;

  /** After a patch has answered false, the handler runs code that no new run reaches. */
  private boolean hasTakenOldWay;

  private JobFailure refusalOfNewRun;

  OldJournal(Journal journal, UnreadEntries unread) {
    this.journal = journal;
    this.unread = unread;
  }

  /** Records a mistake that only this format allows, so that a replay check can warn of it. */
  void tolerate(String label, String problem) {
    if (refusalOfNewRun == null && !hasTakenOldWay) {
      refusalOfNewRun =
          JobFailure.stopped(
              "this run continues, but the worker would refuse %s in a new one. %s"
                  .formatted(label, problem));
    }
  }

  /** The first tolerated mistake, or null. */
  JobFailure refusalOfNewRun() {
    return refusalOfNewRun;
  }

  /** The handler gets the entry at this position. Earlier ones may belong to removed steps. */
  void pass(int position) {
    var entries = journal.entries();
    for (; passed < entries.size() && entries.get(passed).position() <= position; passed++) {
      var entry = entries.get(passed).entry();
      // A replay check still reports a removed step that has an undo (a compensation), since a
      // cancellation would need it.
      if (!entry.getHasUndo() || !journal.session.options.isDry) {
        unread.skip(Entries.Id.of(entry));
      }
    }
  }

  /**
   * The handler has gone back to this position, as a loop in another order may. The later entries
   * become required again.
   */
  void returnTo(int position) {
    var entries = journal.entries();
    for (; passed > 0 && entries.get(passed - 1).position() > position; passed--) {
      unread.add(entries.get(passed - 1).entry());
    }
  }

  /**
   * Whether an entry is a new item of a loop that the journal already has. It may start although
   * entries of other items are unread, because the loop may visit its items in another order.
   */
  boolean isFurtherItem(Entries.Id id) {
    var base = EntryNames.baseOf(id.name());
    var item = EntryNames.itemOf(id.name());
    var settled = journal.entries().stream().map(one -> Entries.Id.of(one.entry()));
    return !item.isEmpty()
        && !unread.hasPatch()
        && !unread.hasName(name -> name.equals(base) || item.equals(EntryNames.itemOf(name)))
        && Stream.concat(settled, journal.open.stream())
            .anyMatch(known -> base.equals(EntryNames.baseOf(known.name())));
  }

  /**
   * The answer of a patch. False is not recorded: it follows from unread entries that lie ahead,
   * with which the old code went on.
   */
  boolean takesPatch(Entries.Id marker) {
    var takes = journal.get(marker) != null || unread.isEmpty() && !hasUnaskedEntryAhead();
    hasTakenOldWay |= !takes;
    return takes;
  }

  /**
   * Unlike {@code unread}, this also counts deprecated patches, which a handler need not ask for.
   */
  private boolean hasUnaskedEntryAhead() {
    var entries = journal.entries();
    return entries.subList(passed, entries.size()).stream()
        .map(settled -> Entries.Id.of(settled.entry()))
        .anyMatch(id -> !EntryNames.isOptional(id) && !unread.isAsked(id));
  }

  /** The entry that has the result of a try: its own, or that of its latest rerun. */
  Entries.Id latestOf(Entries.Id step) {
    var latest = step;
    while (hasFailed(latest)) {
      var failedAt = positionOf(latest);
      var markAt = positionOf(EntryNames.rerunMark(failedAt));
      var rerun = EntryNames.rerun(step.name(), failedAt);
      // A run that is being undone starts no rerun. Its replay needs the recorded failure to reach
      // the steps that followed it.
      if (markAt < 0 || journal.isUndoing && journal.get(rerun) == null) {
        break;
      }
      // The rerun may succeed, so the entries of the cleanup after the failure become optional.
      journal.entries().stream()
          .filter(settled -> settled.position() >= failedAt && settled.position() < markAt)
          .forEach(settled -> unread.take(Entries.Id.of(settled.entry())));
      latest = rerun;
    }
    return latest;
  }

  void noteFailure(Throwable error, String name, JournalEntry entry, Tries<?> tries) {
    if (!Entries.endsTries(entry.getFailure())) {
      var position = positionOf(Entries.Id.of(entry));
      var failure = new Failure(name, position, tries.thrown, tries.call.options().tries == 1);
      failures.put(error, failure);
      latestFailures.add(failure);
    }
  }

  /**
   * The handler makes an operation, and so has gone on after its latest failures, unless the
   * operation's entry precedes them.
   */
  void noteOperation(Entries.Id id) {
    var position = positionOf(id);
    latestFailures.removeIf(failure -> position < 0 || position > failure.position());
  }

  /** The handler has thrown this. Marks the steps that the next attempt runs again. */
  void markReruns(Throwable thrown, Outgoing outgoing) {
    if (thrown instanceof BpmnError || JobFailure.isPermanent(thrown)) {
      return;
    }
    var own = failures.get(thrown);
    var isAfterCleanup = own != null && own.isOnlyTry() && !latestFailures.contains(own);
    for (var failure : isAfterCleanup ? List.of(own) : latestFailures) {
      var position = failure.position();
      outgoing.entries.add(EntryNames.rerunMark(position).named(Entries.sleep(Duration.ZERO)));
      outgoing.marks.addFailed(EntryNames.rerun(failure.name(), position).mark());
    }
  }

  /** What this failure ends the attempt with. Null if it makes the job fail for good. */
  Exception attemptFailure(StepFailed thrown) {
    var failure = failures.get(thrown);
    if (latestFailures.contains(failure)) {
      return failure.original() instanceof Exception original ? original : thrown;
    }
    if (failure == null || !failure.isOnlyTry()) {
      return null;
    }
    // The cleanup may have reverted earlier steps, so an incident lets a person decide.
    return JobFailure.stopped(
        "the step '%s' failed: %s. Another step has followed the failure, so only a manual retry runs it again"
            .formatted(thrown.getStep(), thrown.getMessage()));
  }

  /**
   * Whether another try follows. Release 0.4.0 did not record that, so the step's own attempts
   * decide.
   *
   * @param pause the sleep that would precede the next try
   */
  boolean isRetried(JournalEntry entry, Entries.Id pause, boolean hasAttemptsLeft) {
    if (!isUnmarkedFailure(entry)) {
      return Entries.isRetried(entry);
    }
    var next = Entries.Id.of(entry).plus(1);
    return hasAttemptsLeft && (journal.get(next) == null || followsPause(next, pause));
  }

  /**
   * Whether a new round of a loop would get the entry of a retry of the round before. Rounds and
   * tries share one counter, so that happens if the step's attempts were lowered.
   */
  boolean isUnmarkedTry(Entries.Id step, Entries.Id pause) {
    var before = journal.get(step.plus(-1));
    return before != null && isUnmarkedFailure(before.entry()) && followsPause(step, pause);
  }

  private static boolean isUnmarkedFailure(JournalEntry entry) {
    return entry.hasFailure()
        && entry.getValue().isEmpty()
        && !Entries.endsTries(entry.getFailure());
  }

  private boolean followsPause(Entries.Id step, Entries.Id pause) {
    var pausedAt = positionOf(pause);
    return positionOf(step.plus(-1)) < pausedAt
        && (journal.get(step) == null || pausedAt < positionOf(step));
  }

  /**
   * Rebuilds the cause of a failure, so that {@code instanceof} decides as it did at first. Earlier
   * releases recorded its class in an extra entry (a note) if the handler read the cause. Null
   * without a note, or if the class is gone.
   */
  Exception causeOf(EntryFailure failure) {
    var name = journal.note(EntryNames.causeNote(failure.getType()));
    if (name == null) {
      return null;
    }
    try {
      var loader = Thread.currentThread().getContextClassLoader();
      var constructor =
          constructorOf(Class.forName(name, false, loader).asSubclass(Exception.class));
      constructor.trySetAccessible();
      return constructor.getParameterCount() == 0
          ? constructor.newInstance()
          : constructor.newInstance(failure.getMessage().replace(name + ": ", ""));
    } catch (ReflectiveOperationException | ClassCastException e) {
      return null;
    }
  }

  private static <T> Constructor<T> constructorOf(Class<T> type) throws NoSuchMethodException {
    try {
      return type.getDeclaredConstructor(String.class);
    } catch (NoSuchMethodException e) {
      return type.getDeclaredConstructor();
    }
  }

  private boolean hasFailed(Entries.Id id) {
    var settled = journal.get(id);
    return settled != null && settled.entry().hasFailure();
  }

  /** The position of an entry in the journal, or -1 if it has no result yet. */
  private int positionOf(Entries.Id id) {
    var settled = journal.get(id);
    return settled == null ? -1 : settled.position();
  }
}
