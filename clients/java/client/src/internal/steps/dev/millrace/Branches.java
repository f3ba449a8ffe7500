package dev.millrace;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Says which branch of a handler may run. Callers hold the lock of the journal. */
final class Branches {
  final Branch root;

  private final Journal journal;
  private final Map<Thread, Branch> byThread = new HashMap<>();

  /** Operands that have not started, and branches whose operands have ended. */
  private final Deque<Branch> next = new ArrayDeque<>();

  /** Null while the handler is idle. */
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

  /** They run in this order, before all others. */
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

  /** Null leaves the handler idle. */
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

  /** Lets each see whether it must unwind. */
  void signalAll() {
    byThread.values().forEach(branch -> branch.signal.signal());
  }

  /** No operand starts any more. */
  void close() {
    next.clear();
  }
}
