package dev.millrace;

import dev.millrace.contract.v1.NewEntry;
import java.util.List;
import java.util.function.Supplier;

/** An entry that a branch of the handler waits for. The lock of the journal guards it. */
final class Request {
  final Branch branch;
  final Entries.Id id;

  /** How many settled entries the handler had been given when it made the operation. */
  final int beganAfter;

  /** Its entry ends an operand of a race, unless that is a try which another follows. */
  boolean decides;

  /** What is sent for anything but a step of the handler. */
  List<NewEntry.Builder> parts = List.of();

  /** The messages that it can take. */
  List<String> messages = List.of();

  /** Runs a try of a step, and returns the entries to write. Null for anything but a step. */
  Supplier<List<NewEntry>> code;

  boolean hasUndo;

  /** Its branch is to run the code. */
  boolean isDue;

  /** The result of the code is not wanted any more. */
  boolean isAborted;

  Request(Branch branch, Entries.Id id, int beganAfter) {
    this.branch = branch;
    this.id = id;
    this.beganAfter = beganAfter;
    decides = branch.form == Branch.Form.SINGLE;
  }

  boolean isStep() {
    return code != null;
  }

  boolean isRestart() {
    return parts.stream().anyMatch(NewEntry.Builder::hasRestart);
  }

  void abort() {
    if (!isAborted && branch.isInStep) {
      branch.thread.interrupt();
    }
    isAborted = true;
  }

  NewEntry stamped(NewEntry entry) {
    var stamped = entry.toBuilder().setBeganAfter(beganAfter);
    var isRetried =
        entry.getStep().hasFailure() && Entries.retryMark(true).equals(entry.getStep().getValue());
    var race = branch.inRaces(decides && !isRetried && entry.getName().equals(id.name()));
    return (race.getNamesCount() == 0 ? stamped : stamped.setRace(race)).build();
  }
}
