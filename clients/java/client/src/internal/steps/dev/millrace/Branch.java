package dev.millrace;

import dev.millrace.contract.v1.Race;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;

/**
 * The thread of a handler, or of one operand of {@link Job#all} or {@link Job#race}. Only one runs
 * code outside of steps at a time (it "has the turn"), so a replay goes the same way. The lock of
 * the journal guards it.
 */
final class Branch {
  /** What an operand is to its race. */
  enum Form {
    /** Its only operation decides the race. */
    SINGLE,
    FUNCTION,
    /** A function that may have been meant as a single operation. */
    UNDECLARED
  }

  /** Null for the handler itself. */
  final Branch parent;

  /** The name of the race that it is an operand of, or null. */
  final String race;

  final Form form;
  final Condition signal;

  /** Null until it has started. */
  Thread thread;

  /** Starts its thread; null once that is done. */
  Runnable start;

  /** Another operand has won its race. */
  boolean hasLost;

  /** It gets no result any more, and begins nothing. */
  boolean isDropped;

  /** It runs the code of a step or an undo. */
  boolean isInStep;

  boolean hasOperation;

  Branch(Branch parent, String race, Form form, Condition signal) {
    this.parent = parent;
    this.race = race;
    this.form = form;
    this.signal = signal;
  }

  boolean isLive() {
    return !isDropped && (parent == null || parent.isLive());
  }

  boolean hasLostRace() {
    return hasLost || parent != null && parent.hasLostRace();
  }

  boolean isUndeclared() {
    return form == Form.UNDECLARED || parent != null && parent.isUndeclared();
  }

  /** The outermost first. */
  List<String> races() {
    var names = parent == null ? new ArrayList<String>() : parent.races();
    if (race != null) {
      names.add(race);
    }
    return names;
  }

  Race inRaces(boolean decides) {
    return Race.newBuilder().addAllNames(races()).setDecides(decides).build();
  }
}
