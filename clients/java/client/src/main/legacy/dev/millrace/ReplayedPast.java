package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.JournalEntry;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Compares one run of a handler with the entries from before it. Callers hold the lock of the
 * journal.
 */
final class ReplayedPast {
  /** The position of the entry that the handler got last. */
  int place = -1;

  private final Journal journal;
  private final int length;
  private final NavigableMap<Integer, Entries.Id> unasked = new TreeMap<>();
  private final Set<Entries.Id> open;
  private final Set<Entries.Id> unaskedOpen;
  private final Set<Entries.Id> families = new HashSet<>();

  ReplayedPast(Journal journal) {
    this.journal = journal;
    length = journal.size();
    for (var settled : journal.entries()) {
      var id = Entries.Id.of(settled.entry());
      if (!EntryNames.isOptional(id) && !id.name().startsWith(Secrets.MARK)) {
        unasked.put(settled.position(), id);
        families.add(familyOf(id));
      }
    }
    unaskedOpen = new LinkedHashSet<>(journal.open);
    unaskedOpen.removeIf(id -> journal.get(id) != null);
    open = Set.copyOf(unaskedOpen);
    open.forEach(id -> families.add(familyOf(id)));
  }

  private static Entries.Id familyOf(Entries.Id id) {
    return new Entries.Id(id.kind(), EntryNames.baseOf(id.name()), 0);
  }

  /** Whether an earlier run has made this entry. */
  boolean has(Entries.Id id) {
    return positionOf(id, length) < length || open.contains(id);
  }

  Optional<Entries.Id> forgottenOpen() {
    return unaskedOpen.stream().findFirst();
  }

  void noteAsked(Entries.Id id) {
    unasked.remove(positionOf(id, -1));
    unaskedOpen.remove(id);
  }

  /** The entry with which an earlier run went on from where the handler is now. */
  Optional<Entries.Id> next() {
    return ahead(place, true, id -> true);
  }

  /**
   * For a new use that was made at a place: the entry with which an earlier run went on instead.
   */
  Optional<Entries.Id> departureOf(Entries.Id use, int madeAt) {
    var key = EntryNames.keyOf(use.name());
    var isDry = journal.session.options.isDry;
    var countsOpen = isDry || use.kind() == EntryKind.ENTRY_KIND_CALL;
    // A patch has no effect, and may have been removed from the code.
    var other = ahead(madeAt, countsOpen, id -> !id.name().startsWith(EntryNames.PATCH));
    if (other.isEmpty()
        || key.isEmpty() && use.occurrence() == 1
        || !families.contains(familyOf(use))) {
      return other;
    }
    // A loop with keys may come in another order, so the entries of other items say nothing.
    return ahead(
        madeAt,
        isDry,
        id ->
            id.name().startsWith(EntryNames.PATCH)
                || !key.isEmpty() && key.equals(EntryNames.keyOf(id.name())));
  }

  /** Whether an earlier run has made an entry between these positions, and this one has not. */
  boolean lacksBetween(int from, int to) {
    var position = unasked.higherKey(from);
    return position != null && position < to;
  }

  /** Whether an earlier run has made this use without its key. */
  boolean lacksKeyOf(Entries.Id use) {
    var base = EntryNames.baseOf(use.name());
    return ahead(place, true, id -> id.kind() == use.kind() && id.name().equals(base)).isPresent();
  }

  private Optional<Entries.Id> ahead(int from, boolean countsOpen, Predicate<Entries.Id> matches) {
    for (var id : unasked.tailMap(from, false).values()) {
      if (matches.test(id)) {
        return Optional.of(id);
      }
    }
    return countsOpen ? unaskedOpen.stream().filter(matches).findFirst() : Optional.empty();
  }

  /**
   * The entry that counts for a step: itself, or the rerun after the last failure that has ended an
   * attempt.
   */
  Entries.Id latestOf(Entries.Id step) {
    var latest = step;
    while (hasFailed(latest)) {
      var position = positionOf(latest, -1);
      var markAt = positionOf(EntryNames.rerunMark(position), -1);
      var rerun = EntryNames.rerun(step.name(), position);
      // Steps to undo may lie behind the failure, and a new step would never return.
      if (markAt < 0 || journal.isUndoing && !has(rerun)) {
        break;
      }
      // The handler may not need its clean-up this time.
      unasked.subMap(position, true, markAt, true).clear();
      latest = rerun;
    }
    return latest;
  }

  /**
   * Whether another try follows. The journal decides, and today's code only where that has no mark.
   */
  boolean isTriedAgain(JournalEntry entry, Entries.Id pause, boolean isWanted) {
    if (!entry.hasFailure() || Entries.endsTries(entry.getFailure())) {
      return false;
    }
    if (!entry.getValue().isEmpty()) {
      return Entries.retryMark(true).equals(entry.getValue());
    }
    var next = Entries.Id.of(entry).plus(1);
    return isWanted && (!has(next) || followsPause(next, pause));
  }

  /**
   * Whether the entry for a new round is a further try of the last one, from a worker that wrote no
   * marks.
   */
  boolean isUnmarkedTry(Entries.Id step, Entries.Id pause) {
    var before = step.plus(-1);
    return hasFailed(before)
        && journal.get(before).entry().getValue().isEmpty()
        && followsPause(step, pause);
  }

  private boolean followsPause(Entries.Id step, Entries.Id pause) {
    var pausedAt = positionOf(pause, -1);
    return positionOf(step.plus(-1), 0) < pausedAt
        && pausedAt < positionOf(step, Integer.MAX_VALUE);
  }

  boolean hasFailed(Entries.Id id) {
    var settled = journal.get(id);
    return settled != null && settled.entry().hasFailure();
  }

  private int positionOf(Entries.Id id, int absent) {
    var settled = journal.get(id);
    return settled == null ? absent : settled.position();
  }
}
