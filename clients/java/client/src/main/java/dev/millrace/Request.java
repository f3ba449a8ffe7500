package dev.millrace;

import dev.millrace.contract.v1.NewEntry;
import java.util.List;
import java.util.function.Supplier;

/** An entry that a strand waits for. The journal locks it. */
final class Request {
  final Strand strand;
  final Entries.Id id;

  /** How many settled entries the handler had been given when it made the operation. */
  final int beganAfter;

  /** Its entry ends an operand of a race, unless that is a try which another follows. */
  boolean decides;

  /** What is sent for anything but a step of the handler. */
  List<NewEntry.Builder> parts = List.of();

  /** The messages that it can take. */
  List<String> messages = List.of();

  /** Runs a try of a step, and returns its entry behind any notes. Null for anything else. */
  Supplier<List<NewEntry>> code;

  boolean hasUndo;

  /** Its strand is to run the code. */
  boolean isDue;

  /** The result of the code is not wanted any more. */
  boolean isAborted;

  Request(Strand strand, Entries.Id id, int beganAfter) {
    this.strand = strand;
    this.id = id;
    this.beganAfter = beganAfter;
    decides = strand.form == Strand.Form.SINGLE;
  }

  boolean isStep() {
    return code != null;
  }

  boolean isRestart() {
    return parts.stream().anyMatch(NewEntry.Builder::hasRestart);
  }

  void abort() {
    if (!isAborted && strand.isInStep) {
      strand.thread.interrupt();
    }
    isAborted = true;
  }

  NewEntry stamped(NewEntry entry) {
    var stamped = entry.toBuilder().setBeganAfter(beganAfter);
    var isRetried =
        entry.getStep().hasFailure() && Entries.retryMark(true).equals(entry.getStep().getValue());
    var race = strand.inRaces(decides && !isRetried && entry.getName().equals(id.name()));
    return (race.getNamesCount() == 0 ? stamped : stamped.setRace(race)).build();
  }
}
