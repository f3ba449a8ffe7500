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
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The uses of one run of a handler: which are open, whose turn it is, and how the run ends.
 * "Durable steps" in the worker protocol has the rules. Callers hold the lock of the journal,
 * except for {@link #stop}, {@link #orRefuse} and {@link #isPaused}.
 */
final class Replay {
  /** How long the handler's own threads must have made no use before they count as idle. */
  static final long OWN_THREADS_MS = 1_000;

  /** Why no use begins any more. */
  enum End {
    RETURNED,
    THREW,
    STOPPED,
    PARKED,
    /** The broker has taken the job, to restart, undo or end its run. */
    TAKEN,
    GIVEN_BACK,
    REFUSED
  }

  /** One call of step, sleep, waitFor or call that has not been handed over. */
  static final class Use {
    final Thread thread = Thread.currentThread();
    final Branch branch = Branch.CURRENT.get();
    final Entries.Id id;

    /** The place of the handler when it was made. */
    final int place;

    /** The code of its step runs. */
    boolean isRunning;

    /** The thread of that code, which is another one for a step with a timeout. */
    volatile Thread runner = thread;

    /** A cancellation lets its step finish. */
    boolean hasUndo;

    /** Its step runs as soon as the broker has the mark of its start, whatever its branch does. */
    boolean isStarting;

    /** A cancellation has interrupted its step. */
    boolean isAborted;

    /** Its code runs, and may be interrupted. */
    boolean isInCode;

    /** It is new, and may not begin yet. */
    boolean isHeld;

    /** Only the broker can end it. */
    boolean isOpen;

    /** It is a wait without a timeout. */
    boolean needsMessage;

    Use(Entries.Id id, int place) {
      this.id = id;
      this.place = place;
    }
  }

  final Journal journal;
  final StepMachine.Handler handler;
  final StartedThreads started;
  final JournalWriter writer;
  final ReplayChecks checks;
  final Parking parking;
  final Undos undos;
  final Reruns reruns;
  final UncommittedSteps uncommitted;
  final List<Use> uses = new ArrayList<>();
  final Set<Branch> branches = new HashSet<>();

  /** Null before {@link #readJournal}. */
  ReplayedPast past;

  /**
   * Above 0, nothing is handed over and the job is not parked, as while a fork starts or a fan-out
   * is read.
   */
  int holds;

  /** Threads that the worker does not know have made uses, so it cannot see when they are idle. */
  boolean hasOwnThreads;

  long activeAt = System.nanoTime();
  volatile End end;

  /** What the job fails with after {@link End#REFUSED}. */
  Exception refusal;

  /** The handler has thrown outside of its steps before it had read the journal. */
  volatile boolean hasThrownEarly;

  /** The handler has got to what no earlier run has done. */
  volatile boolean isCaughtUp;

  private final Map<Entries.Id, Integer> counts = new HashMap<>();

  /** Names of the waits that were not handed over. One that is dropped stays open at the broker. */
  private final Set<String> openWaits = new HashSet<>();

  /** Threads that have got {@link RunEnded}. */
  private final Set<Thread> told = new HashSet<>();

  private StepState state = StepState.REPLAYING;
  private boolean hasGoneOn;

  Replay(Journal journal, StepMachine.Handler handler, StartedThreads started) {
    this.started = started;
    this.journal = journal;
    this.handler = handler;
    checks = new ReplayChecks(this);
    parking = new Parking(this);
    writer = new JournalWriter(this);
    undos = new Undos(this);
    reruns = new Reruns(this);
    uncommitted = new UncommittedSteps(this);
  }

  StepState state() {
    return state;
  }

  /** A transition that the present state lacks has been overtaken, as by the end of the run. */
  void moveTo(StepState next) {
    if (state.leadsTo(next)) {
      state = next;
      isCaughtUp |= next == StepState.RUNNING;
    }
    journal.changed.signalAll();
  }

  void catchUp() {
    if (state == StepState.REPLAYING) {
      moveTo(StepState.RUNNING);
    }
  }

  /**
   * Takes in the latest delivery. It ends the run if that cannot be read, or the run was cancelled
   * meanwhile.
   */
  void readJournal() {
    try {
      journal.refresh();
    } catch (IllegalArgumentException e) {
      refuse(e.getMessage());
    } catch (CodecException e) {
      fail(e);
    }
    if (past == null) {
      past = new ReplayedPast(journal);
      if (journal.isUndoing) {
        moveTo(StepState.UNDOING);
      }
      if (journal.isUndoing || journal.session.options.isDry) {
        undos.begin();
      }
    }
    if (journal.hasOtherRules || state != StepState.UNDOING && journal.isRunOver()) {
      endWith(End.GIVEN_BACK);
      for (var use : uses) {
        if (use.isInCode && !use.hasUndo && !use.isAborted) {
          use.isAborted = true;
          use.thread.interrupt();
        }
      }
    }
  }

  /** Lets the present thread make a use or branches. */
  void enter() throws InterruptedException {
    var thread = Thread.currentThread();
    while (state == StepState.WAITING) {
      journal.changed.await();
    }
    if (end == End.PARKED) {
      goOn();
    } else if (end == End.RETURNED && Branch.isLive(Branch.CURRENT.get())) {
      journal.session.warnOfDroppedStep(journal.job);
    }
    check();
    if (uses.stream().anyMatch(use -> use.isRunning && use.runner.equals(thread))) {
      throw refuse("expected no step, sleep, wait or call inside a step. Move it to the handler");
    }
    if (journal.isMissing()) {
      throw refuse(Journal.MISSING);
    }
    if (isInOwnThread()) {
      hasOwnThreads = true;
      started.noteUse(thread);
    }
    readJournal();
    check();
  }

  boolean isInOwnThread() {
    return Branch.CURRENT.get() == null && !Thread.currentThread().equals(handler.thread());
  }

  /** Counts a use whose name no other may have at the same time. */
  Entries.Id claim(EntryKind kind, String name) {
    if (uses.stream()
        .anyMatch(
            use ->
                use.id.kind() == kind && use.id.name().equals(name) && Branch.isLive(use.branch))) {
      throw refuse(
          "expected one use of '"
              + name
              + "' at a time. Give each parallel branch names of its own, or use job.withKey(id)");
    }
    if (kind == EntryKind.ENTRY_KIND_WAIT && !openWaits.add(name)) {
      throw refuse(
          "expected the wait '"
              + name
              + "' to get the next message, but an earlier one of that name was dropped and would take it. "
              + "Use its timeout in place of a race");
    }
    return count(kind, name);
  }

  Entries.Id count(EntryKind kind, String name) {
    var base = new Entries.Id(kind, name, 0);
    return base.plus(counts.merge(base, 1, Integer::sum));
  }

  /** The sleep that would follow a failed try of this step. */
  Entries.Id nextPause(String name) {
    var base = new Entries.Id(EntryKind.ENTRY_KIND_SLEEP, name, 0);
    return base.plus(counts.getOrDefault(base, 0) + 1);
  }

  /** Asks for an entry. The caller must {@link #leave} the use. */
  Use open(Entries.Id id) {
    var use = new Use(id, past.place);
    past.noteAsked(id);
    uncommitted.forgetEnded();
    uses.add(use);
    writer.addFailures();
    touch();
    StartedThreads.pause();
    return use;
  }

  void leave(Use use) {
    StartedThreads.resume();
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

  /**
   * Waits until the handler has rested for so long with all settled results that it has asked for.
   *
   * @param isBusy says that it does not rest after all
   * @param isOver ends the wait at once
   */
  void awaitRest(long restMs, BooleanSupplier isBusy, BooleanSupplier isOver)
      throws InterruptedException {
    await(() -> true);
    while (!isOver.getAsBoolean()) {
      var left = nanosToRest(restMs);
      if (!isIdle() || firstSettled() != null || isBusy.getAsBoolean()) {
        journal.changed.await();
      } else if (left > 0) {
        journal.changed.awaitNanos(left);
      } else {
        return;
      }
      check();
    }
  }

  long nanosToRest(long restMs) {
    var ms = Math.max(restMs, hasOwnThreads ? OWN_THREADS_MS : 0);
    return activeAt + TimeUnit.MILLISECONDS.toNanos(ms) - System.nanoTime();
  }

  /** Waits until the entry has settled, and is the first in the journal that is asked for. */
  JournalEntry handOver(Use use) throws InterruptedException {
    parking.replayOwnTimeout(use);
    await(() -> isIdle() && state != StepState.COMMITTING && use.equals(firstSettled()));
    var settled = journal.get(use.id);
    if (use.id.kind() == EntryKind.ENTRY_KIND_WAIT) {
      openWaits.remove(use.id.name());
    }
    past.place = settled.position();
    if (journal.session.options.isDry
        && journal.open.isEmpty()
        && settled.position() == journal.size() - 1) {
      // No run may have got further, and code outside of steps must not run here for the first
      // time.
      throw checks.endDryRun();
    }
    checks.hasReadCause.set(false);
    if (settled.position() == journal.size() - 1) {
      catchUp();
    }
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
    return holds == 0 && !undos.isRunning && !hasBusyBranch();
  }

  boolean hasBusyBranch() {
    return branches.stream().anyMatch(branch -> branch.isBusy && Branch.isLive(branch));
  }

  boolean hasRunningStep() {
    return uses.stream().anyMatch(use -> use.isRunning);
  }

  /** Whether the worker has ended this run, and a later one may go on from its journal. */
  boolean isPaused() {
    return end == End.PARKED || end == End.TAKEN || end == End.GIVEN_BACK || end == End.REFUSED;
  }

  /** Throws if the present thread must not go on. */
  void check() throws InterruptedException {
    if (isPaused()) {
      throw ended();
    }
    if (end != null || !Branch.isLive(Branch.CURRENT.get())) {
      throw new InterruptedException("this branch of the handler is not needed any more");
    }
  }

  RunEnded ended() {
    told.add(Thread.currentThread());
    return new RunEnded(refusal == null ? end.name() : refusal.getMessage());
  }

  void endWith(End how) {
    if (end == null) {
      end = how;
    }
    moveTo(StepState.ENDING);
  }

  RunEnded giveBack() {
    endWith(End.GIVEN_BACK);
    return ended();
  }

  /** Ends the run, and leaves the job no retries. */
  RunEnded refuse(String reason) {
    return fail(JobFailure.permanent(reason));
  }

  /** Ends the run with a failure that the handler cannot take for that of a step. */
  RunEnded fail(Exception failure) {
    // The broker may refuse the write that was to take the job.
    if (end == null || end == End.THREW || end == End.TAKEN && !journal.job.isParked) {
      end = End.REFUSED;
      refusal = failure;
    }
    moveTo(StepState.ENDING);
    return ended();
  }

  /**
   * Mappers and the stores of a codec may be slow, so they are asked without the lock, as part of
   * the use.
   */
  <T> T coded(Use use, Supplier<T> make) {
    use.isRunning = true;
    journal.lock.unlock();
    try {
      return orRefuse(use.id.name(), make);
    } finally {
      journal.lock.lock();
      use.isRunning = false;
    }
  }

  /** Bad arguments and values are no failure that a handler could catch. */
  <T> T orRefuse(String name, Supplier<T> make) {
    return orFail(name, make, JobFailure::permanent);
  }

  /** A result that this worker cannot write or read says nothing against the run. */
  <T> T orStop(String name, Supplier<T> make) {
    return orFail(name, make, JobFailure::stopped);
  }

  private <T> T orFail(String name, Supplier<T> make, Function<String, JobFailure> refusalOf) {
    try {
      return make.get();
    } catch (RuntimeException e) {
      journal.lock.lock();
      try {
        if (e instanceof CodecException failure && !failure.isFinal()) { // NOPMD - One lock.
          // A branch that has lost a race was interrupted, and decides nothing.
          if (!Branch.isLive(Branch.CURRENT.get())) {
            throw failure; // NOPMD - It is the same exception.
          }
          throw fail(failure); // NOPMD - The end of the run throws it.
        }
        var reason = "'" + name + "': " + JobFailure.textOf(e);
        throw fail(refusalOf.apply(reason)); // NOPMD - The reason says all.
      } finally {
        journal.lock.unlock();
      }
    }
  }

  /** A thread has gone on although the job is parked. */
  void goOn() {
    if (hasGoneOn) {
      return;
    }
    hasGoneOn = true;
    if (told.contains(Thread.currentThread())) {
      journal.session.warnOfCaughtPark(journal.job);
    } else {
      new Resume(journal).send(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - writer.idleAt));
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
}
