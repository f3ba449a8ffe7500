package dev.millrace;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Says which strand of a handler may run. Callers hold the lock of the journal. */
final class Strands {
  final Strand root;

  private final Journal journal;
  private final Map<Thread, Strand> byThread = new HashMap<>();

  /** Operands that have not started, and strands whose operands have ended. */
  private final Deque<Strand> next = new ArrayDeque<>();

  /** Null while the handler is idle. */
  private Strand active;

  Strands(Journal journal, Thread handler) {
    this.journal = journal;
    root = new Strand(null, null, Strand.Form.FUNCTION, journal.lock.newCondition());
    add(root, handler);
    active = root;
  }

  void add(Strand strand, Thread thread) {
    strand.thread = thread;
    byThread.put(thread, strand);
  }

  void remove(Strand strand) {
    byThread.remove(strand.thread);
    pass(strand);
  }

  /** Null in any thread but that of the handler or of an operand. */
  Strand current() {
    return byThread.get(Thread.currentThread());
  }

  boolean isIdle() {
    return active == null;
  }

  boolean hasTurn(Strand strand) {
    return strand.equals(active);
  }

  /** They run in this order, before all others. */
  void putFirst(List<Strand> strands) {
    for (var index = strands.size() - 1; index >= 0; index--) {
      next.push(strands.get(index));
    }
  }

  /** Ends the turn of a strand, if it has one. */
  void pass(Strand strand) {
    if (hasTurn(strand)) {
      next.removeIf(one -> !one.isLive());
      give(next.poll());
    }
  }

  /** Null leaves the handler idle. */
  void give(Strand strand) {
    active = strand;
    if (strand == null) {
      journal.changed.signalAll();
    } else if (strand.start == null) {
      strand.signal.signal();
    } else {
      journal.session.handlerThreads.execute(strand.start);
      strand.start = null;
    }
  }

  /** Lets each see whether it must unwind. */
  void signalAll() {
    byThread.values().forEach(strand -> strand.signal.signal());
  }

  /** No operand starts any more. */
  void close() {
    next.clear();
  }
}
