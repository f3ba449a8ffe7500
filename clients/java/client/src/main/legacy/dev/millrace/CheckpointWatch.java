package dev.millrace;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Notices a replay whose loop begins at a checkpoint while its steps count from 1, so that rounds
 * get the results of others.
 */
final class CheckpointWatch {
  /** Longer numbers may be times, which also differ in each replay. */
  private static final String COUNTER = "-?[0-9]{1,9}";

  private static final int SAVES_FOR_PROOF = 2;

  private final String variables;
  private final Map<String, Trail> trails = new LinkedHashMap<>();

  /** Null until a checkpoint needs them. */
  private Map<String, String> delivered;

  /** Uses without a key whose name has repeated. */
  private int rounds;

  private boolean isReplaying;
  private boolean hasFurtherRound;

  /** What the replay has saved for one variable. */
  private static final class Trail {
    final String first;
    String last;
    long stride;
    int saves;
    int round = -1;
    boolean isEven;
    boolean isHarmless;

    Trail(String first) {
      this.first = first;
      last = first;
      isEven = first.matches(COUNTER);
    }

    void add(String value, int inRound) {
      if (saves > 0 && value.equals(last)) {
        return;
      }
      // Its loop has begun at the top, or has no steps.
      isHarmless |= value.equals(first) || inRound == round;
      isEven &= !isHarmless && value.matches(COUNTER);
      if (isEven) {
        var moved = Long.parseLong(value) - Long.parseLong(last);
        isEven = saves == 0 || moved == stride;
        stride = moved;
      }
      last = value;
      round = inRound;
      saves++;
    }

    boolean isProof() {
      return isEven && saves >= SAVES_FOR_PROOF;
    }
  }

  CheckpointWatch(String variables) {
    this.variables = variables;
  }

  /** The handler makes a step, wait or call without a key. */
  void noteUse(Entries.Id id, ReplayedPast past) {
    isReplaying = past.has(id);
    hasFurtherRound = !past.hasFailed(id) && past.has(id.plus(1));
    if (id.occurrence() > 1) {
      rounds++;
    }
  }

  /**
   * Returns whether the checkpoint must be left out, because it could move the next replay even
   * further.
   */
  boolean noteCheckpoint(Supplier<String> saved) {
    if (!isReplaying) {
      return false;
    }
    if (delivered == null) {
      delivered = JsonMembers.of(variables);
    }
    var isSuspect = false;
    for (var member : JsonMembers.of(saved.get()).entrySet()) {
      if (delivered.containsKey(member.getKey())) {
        var trail = trails.computeIfAbsent(member.getKey(), name -> new Trail(delivered.get(name)));
        trail.add(member.getValue(), rounds);
        isSuspect |= trail.isProof() || trail.isEven && hasFurtherRound;
      }
    }
    return isSuspect;
  }

  /** A variable that has shifted the count. */
  Optional<String> proven() {
    return find(Trail::isProof);
  }

  /** One that may have. */
  Optional<String> suspected() {
    return find(trail -> !trail.isHarmless && (rounds > 0 || hasFurtherRound));
  }

  private Optional<String> find(Predicate<Trail> matches) {
    return trails.entrySet().stream()
        .filter(one -> matches.test(one.getValue()))
        .map(Map.Entry::getKey)
        .findFirst();
  }
}
