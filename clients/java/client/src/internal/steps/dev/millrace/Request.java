package dev.millrace;

import dev.millrace.contract.v1.NewEntry;
import java.util.List;
import java.util.function.Supplier;

/**
 * A durable step, sleep, wait or call whose result a branch (a thread of the handler) waits for.
 * The result comes as an entry of the job's journal, the broker's record of these operations. The
 * lock of the journal guards this object.
 */
final class Request {
  final Branch branch;
  final Entries.Id id;

  /** How far into the journal's results the handler had got when it made the operation. */
  final int beganAfter;

  /** Its entry decides a {@code job.race}, unless it is a failed try that will be retried. */
  boolean decides;

  /** The entry to send, in one or more parts. Empty for a step, whose code must run first. */
  List<NewEntry.Builder> parts = List.of();

  /** The messages that it can take. */
  List<String> messages = List.of();

  /** Runs a try of a step, and returns the entries to write. Null for anything but a step. */
  Supplier<List<NewEntry>> code;

  boolean hasUndo;

  /** The step may start, so the thread of its branch is to run the code now. */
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
