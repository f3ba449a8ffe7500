package dev.millrace;

import dev.millrace.contract.v1.Race;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;

/**
 * The thread of a handler with durable steps, or of one operand of {@link Job#all} or {@link
 * Job#race}. The broker records the handler's operations (steps, sleeps, waits and calls) in the
 * job's journal, and a replay must make them in the same order. So only one branch runs code
 * outside of steps at a time: it "has the turn". The lock of the journal guards this object.
 */
final class Branch {
  /** How an operand wins its race. */
  enum Form {
    /** It makes one operation, and wins as soon as the broker has the result of that. */
    SINGLE,
    /** It makes any number of operations, and wins when its return is recorded. */
    FUNCTION,
    /**
     * A function that the user has not declared as either form. It must not wait for a message,
     * because a losing function keeps what it has received.
     */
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

  /** It runs the code of a step, or of a step's undo (compensation). */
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

  /** The names of the races around this branch, the outermost first. */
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
