package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.JournalEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The uses of one run of a handler: which are open, whose turn it is, and how the run ends.
 * "Durable steps" in the worker protocol has the rules. Callers hold the lock of the journal,
 * except for {@link #stop} and {@link #finish}.
 */
final class Replay {
  /** Why no use begins any more. */
  enum End {
    RETURNED,
    THREW,
    STOPPED,
    PARKED,
    GIVEN_BACK,
    REFUSED
  }

  /** One call of step, sleep, waitFor or call that has not been handed over. */
  static final class Use {
    final Thread thread = Thread.currentThread();
    final Branch branch = Branch.CURRENT.get();
    final Entries.Id id;

    /** The code of its step runs. */
    boolean isRunning;

    Use(Entries.Id id) {
      this.id = id;
    }
  }

  final Journal journal;
  final JournalWriter writer;
  final List<Use> uses = new ArrayList<>();
  final Set<Branch> branches = new HashSet<>();

  /** Calls of all and race that are starting their branches. */
  int forking;

  /** Threads that the worker does not know have made uses, so it cannot see when they are idle. */
  boolean hasOwnThreads;

  long activeAt = System.nanoTime();
  End end;

  /** The handler has got to what no earlier run has done. */
  volatile boolean isCaughtUp;

  private final Thread handler;
  private final Map<Entries.Id, Integer> counts = new HashMap<>();

  /** Names of the waits that were not handed over. One that is dropped stays open at the broker. */
  private final Set<String> openWaits = new HashSet<>();

  /** Threads that have got {@link RunEnded}. */
  private final Set<Thread> told = new HashSet<>();

  private String refusal;

  /** Set if the refusal may pass, so that the job keeps its retries. */
  private CodecException outage;

  private boolean hasGoneOn;

  Replay(Journal journal, Thread handler, Runnable beforePark) {
    this.journal = journal;
    this.handler = handler;
    this.writer = new JournalWriter(this, beforePark);
  }

  /** Lets the present thread make a use or branches. */
  void enter() throws InterruptedException {
    var thread = Thread.currentThread();
    while (writer.isParking && end == null) {
      journal.changed.await();
    }
    if (end == End.PARKED) {
      goOn();
    } else if (end == End.RETURNED && Branch.isLive(Branch.CURRENT.get())) {
      dropped(journal.session, journal.job);
    }
    check();
    if (uses.stream().anyMatch(use -> use.isRunning && use.thread.equals(thread))) {
      throw refuse("expected no step, sleep, wait or call inside a step. Move it to the handler");
    }
    if (journal.job.wire.getJobLeaseToken().isEmpty() || journal.session.lacksJournal()) {
      throw refuse(JournalWriter.NO_JOURNAL);
    }
    hasOwnThreads |= Branch.CURRENT.get() == null && !thread.equals(handler);
  }

  static void dropped(Session session, Held job) {
    session
        .about(job, session.warn("worker-step-dropped"))
        .log("step after the end of the handler");
  }

  /** Counts a use. The caller must {@link #leave} it. */
  Use open(EntryKind kind, String name) throws InterruptedException {
    enter();
    try {
      Entries.checkName(name);
      journal.refresh();
    } catch (IllegalArgumentException e) {
      throw refuse(e.getMessage()); // NOPMD - The message says all.
    } catch (CodecException e) {
      throw fail(e);
    }
    if (uses.stream()
        .anyMatch(
            use ->
                use.id.kind() == kind && use.id.name().equals(name) && Branch.isLive(use.branch))) {
      throw refuse(
          "expected one use of '"
              + name
              + "' at a time. Give each parallel branch names of its own");
    }
    if (kind == EntryKind.ENTRY_KIND_WAIT && !openWaits.add(name)) {
      throw refuse(
          "expected the wait '"
              + name
              + "' to get the next message, but an earlier one of that name was dropped and would take it. Use its timeout in place of a race");
    }
    var occurrence = counts.merge(new Entries.Id(kind, name, 0), 1, Integer::sum);
    var use = new Use(new Entries.Id(kind, name, occurrence));
    uses.add(use);
    writer.addFailures();
    touch();
    return use;
  }

  void leave(Use use) {
    uses.remove(use);
    Branch.setBusy(use.branch, true);
    touch();
  }

  void touch() {
    activeAt = System.nanoTime();
    journal.changed.signalAll();
  }

  /** Waits until the condition holds. Throws if the run or the branch ends first. */
  void await(BooleanSupplier condition) throws InterruptedException {
    Branch.setBusy(Branch.CURRENT.get(), false);
    touch();
    check();
    while (!condition.getAsBoolean()) {
      journal.changed.await();
      check();
    }
  }

  /** Waits until the entry has settled, and is the first in the journal that is asked for. */
  JournalEntry handOver(Use use) throws InterruptedException {
    await(() -> isIdle() && writer.hasConfirmedFailures() && use.equals(firstSettled()));
    var settled = journal.get(use.id);
    if (use.id.kind() == EntryKind.ENTRY_KIND_WAIT) {
      openWaits.remove(use.id.name());
    }
    isCaughtUp |= settled.position() == journal.size() - 1;
    return settled.entry();
  }

  boolean hasResultBeside(Use use) {
    var first = firstSettled();
    return first != null && !first.equals(use);
  }

  Use firstSettled() {
    Use first = null;
    var position = Integer.MAX_VALUE;
    for (var use : uses) {
      var settled = journal.get(use.id);
      if (settled != null
          && settled.position() < position
          && !use.isRunning
          && Branch.isLive(use.branch)) {
        first = use;
        position = settled.position();
      }
    }
    return first;
  }

  boolean isIdle() {
    return forking == 0 && !hasBusyBranch();
  }

  boolean hasBusyBranch() {
    return branches.stream().anyMatch(branch -> branch.isBusy && Branch.isLive(branch));
  }

  /** Throws if the present thread must not go on. */
  void check() throws InterruptedException {
    if (end == End.PARKED || end == End.GIVEN_BACK || end == End.REFUSED) {
      throw ended();
    }
    if (end != null || !Branch.isLive(Branch.CURRENT.get())) {
      throw new InterruptedException("this branch of the handler is not needed any more");
    }
  }

  private RunEnded ended() {
    told.add(Thread.currentThread());
    return new RunEnded(refusal == null ? end.name() : refusal);
  }

  void endWith(End how) {
    if (end == null) {
      end = how;
    }
    journal.changed.signalAll();
  }

  /** Ends the run with an incident. */
  RunEnded refuse(String reason) {
    if (end == null || end == End.THREW) {
      end = End.REFUSED;
      refusal = reason;
    }
    journal.changed.signalAll();
    return ended();
  }

  /** Ends the run with a failure that the handler cannot take for that of a step. */
  RunEnded fail(CodecException failure) {
    if (end == null || end == End.THREW) {
      outage = failure;
    }
    return refuse(failure.getMessage());
  }

  /** A thread has gone on although the job is parked. */
  private void goOn() {
    if (hasGoneOn) {
      return;
    }
    hasGoneOn = true;
    if (told.contains(Thread.currentThread())) {
      journal
          .session
          .about(journal.job, journal.session.warn("worker-park-caught"))
          .log("handler has swallowed the error that parks it; its outcome is dropped");
    } else {
      journal.resume(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - writer.idleAt));
    }
  }

  /** Interrupts the steps, and drops their results. */
  void stop() {
    journal.lock.lock();
    try {
      endWith(End.STOPPED);
      writer.isClosed = true;
      uses.stream().filter(use -> use.isRunning).forEach(use -> use.thread.interrupt());
    } finally {
      journal.lock.unlock();
    }
  }

  /**
   * Ends the run after the handler, and throws what its outcome is if that is not the handler's.
   *
   * @param thrown null if the handler has returned
   */
  void finish(Throwable thrown) throws Exception {
    journal.lock.lock();
    try {
      settle(thrown == null);
    } finally {
      journal.lock.unlock();
    }
    if (end == End.PARKED || end == End.GIVEN_BACK) {
      journal.session.locked(() -> journal.job.abort(Lost.CLOSING));
    } else if (end == End.REFUSED) {
      throw outage == null ? JobFailure.permanent(refusal) : outage;
    } else if (thrown instanceof StepFailed failed) {
      throw failed.isFinal
          ? JobFailure.permanent(
              "step '" + failed.getStep() + "' has failed for good: " + failed.getMessage())
          : (Exception) failed.getCause();
    }
  }

  private void settle(boolean hasReturned) throws InterruptedException {
    while (writer.isParking) {
      journal.changed.await();
    }
    if (hasReturned) {
      uses.stream()
          .filter(use -> Branch.isLive(use.branch))
          .findFirst()
          .ifPresent(
              use ->
                  refuse(
                      "expected the handler to wait for '"
                          + use.id.name()
                          + "', but it has returned. Join its thread, or use job.race"));
      if (end == End.PARKED) {
        goOn();
      }
      endWith(End.RETURNED);
      stop();
    }
    endWith(End.THREW);
    while (writer.isActive || !hasReturned && uses.stream().anyMatch(use -> use.isRunning)) {
      journal.changed.await();
    }
  }
}
