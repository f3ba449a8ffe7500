package dev.millrace;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Schedules the branches of a handler with durable steps: its own thread, and one for each operand
 * of {@code job.all} or {@code job.race}. A replay of the handler must go the same way as its first
 * run, so only one branch runs at a time: it "has the turn". If none has, the handler is idle.
 * Callers hold the lock of the job's journal, the record of its steps.
 */
final class Branches {
  final Branch root;

  private final Journal journal;
  private final Map<Thread, Branch> byThread = new HashMap<>();

  /**
   * The branches that get the turn next: operands that have not started, and branches whose
   * operands have ended.
   */
  private final Deque<Branch> next = new ArrayDeque<>();

  /** The branch that has the turn, or null while the handler is idle. */
  private Branch active;

  Branches(Journal journal, Thread handler) {
    this.journal = journal;
    root = new Branch(null, null, Branch.Form.FUNCTION, journal.lock.newCondition());
    add(root, handler);
    active = root;
  }

  void add(Branch branch, Thread thread) {
    branch.thread = thread;
    byThread.put(thread, branch);
  }

  void remove(Branch branch) {
    byThread.remove(branch.thread);
    pass(branch);
  }

  /** Null in any thread but that of the handler or of an operand. */
  Branch current() {
    return byThread.get(Thread.currentThread());
  }

  boolean isIdle() {
    return active == null;
  }

  boolean hasTurn(Branch branch) {
    return branch.equals(active);
  }

  /** Queues these branches to get the turn in this order, before all others. */
  void putFirst(List<Branch> branches) {
    for (var index = branches.size() - 1; index >= 0; index--) {
      next.push(branches.get(index));
    }
  }

  /** Ends the turn of a branch, if it has one. */
  void pass(Branch branch) {
    if (hasTurn(branch)) {
      next.removeIf(one -> !one.isLive());
      give(next.poll());
    }
  }

  /**
   * Gives the turn to a branch, and starts its thread if necessary. Null leaves the handler idle.
   */
  void give(Branch branch) {
    active = branch;
    if (branch == null) {
      journal.changed.signalAll();
    } else if (branch.start == null) {
      branch.signal.signal();
    } else {
      journal.session.handlerThreads.execute(branch.start);
      branch.start = null;
    }
  }

  /** Wakes all waiting branches, so that those that are no longer needed throw and end. */
  void signalAll() {
    byThread.values().forEach(branch -> branch.signal.signal());
  }

  /** No operand starts any more. */
  void close() {
    next.clear();
  }
}
