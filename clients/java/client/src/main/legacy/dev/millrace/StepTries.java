package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;
import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.StepEntry;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One step through all its tries, in the thread that makes it.
 *
 * @param <T> the type of its result
 */
final class StepTries<T> {
  /** How long a replay waits for the handler to interrupt a step again. */
  private static final Duration INTERRUPT_WAIT_MAX = Duration.ofMinutes(5);

  private final Steps steps;
  private final Replay replay;
  private final Journal journal;
  private final Json json;
  private final StepCall<T> call;
  private String key;
  private int count;
  private boolean isLast;

  /** What the latest try has thrown. Null if it was replayed. */
  private Exception thrown;

  StepTries(Steps steps, StepCall<T> call) {
    this.steps = steps;
    this.call = call;
    replay = steps.replay;
    journal = replay.journal;
    json = journal.json;
  }

  T result() throws InterruptedException {
    JournalEntry entry;
    Type type;
    journal.lock.lock();
    try {
      entry = tryAll();
      if (Entries.INTERRUPTED.equals(entry.getFailure().getType())) {
        throw interruptedAgain(Entries.Id.of(entry));
      }
      if (entry.hasFailure() && !Entries.BPMN_ERROR.equals(entry.getFailure().getType())) {
        throw replayedFailure(entry);
      }
      type = StepResults.typeOf(journal, entry, call.type());
    } finally {
      journal.lock.unlock();
    }
    return steps.valueOf(call.name(), entry, type);
  }

  private JournalEntry tryAll() throws InterruptedException {
    var first = steps.begin(EntryKind.ENTRY_KIND_STEP, call.name(), call.key());
    var name = first.name();
    if (replay.past.isUnmarkedTry(first, replay.nextPause(name))) {
      throw replay.checks.stop(
          first.label(),
          "Its last round had more tries than its attempts allow now. Restore them until this run has ended");
    }
    key = replay.handler.jobId() + ":" + name + ":" + first.occurrence();
    var entry = tryOnce(first);
    while (replay.past.isTriedAgain(entry, replay.nextPause(name), !isLast)) {
      var pause = Entries.sleep(call.options().pauseAfter(count, thrown));
      replay.enter();
      steps.settle(
          replay.claim(EntryKind.ENTRY_KIND_SLEEP, name),
          entry.getValue().isEmpty(),
          use -> List.of(pause));
      replay.enter();
      entry = tryOnce(replay.claim(EntryKind.ENTRY_KIND_STEP, name));
    }
    return entry;
  }

  private JournalEntry tryOnce(Entries.Id own) throws InterruptedException {
    var use = replay.open(replay.past.latestOf(own));
    try {
      var isRerun = !use.id.equals(own);
      count++;
      thrown = null;
      isLast = count >= call.options().tries || isRerun;
      use.hasUndo = call.undo() != null;
      replay.undos.note(use, call, key);
      if (replay.checks.admit(use, count == 1 && !isRerun)) {
        awaitTurn(use);
        runOrAbort(use);
      }
      return replay.handOver(use);
    } finally {
      replay.leave(use);
    }
  }

  /** A loser that ends without an entry is not lost, unless the worker has ended the handler. */
  private void runOrAbort(Replay.Use use) throws InterruptedException {
    try {
      run(use);
    } catch (InterruptedException | RuntimeException | Error e) { // NOPMD - It is thrown on.
      var isByHandler = replay.end == null || replay.end == Replay.End.THREW;
      if (isByHandler && use.hasUndo && !Branch.isLive(use.branch)) {
        replay.writer.markAbort(use.id);
      }
      throw e;
    }
  }

  private void awaitTurn(Replay.Use use) throws InterruptedException {
    if (StepCode.dropsFuture(call)) {
      replay.checks.doubt(
          "worker-step-future",
          use.id.label(),
          "Its code or undo drops a future, whose failure nobody would see. Call join() on it");
    }
    var barrier = replay.writer.barrier;
    // A result that waits may end the fork, and then a replay must not begin the step of a dropped
    // branch.
    var mayLose = use.branch != null && (use.branch.isInRace || replay.past.next().isPresent());
    replay.await(
        () ->
            replay.writer.confirmed >= barrier
                && (!mayLose || replay.isIdle() && !replay.hasResultBeside(use)));
    var wantsReplay =
        journal.session.options.replaysEachStep
            && steps.hasRunCode
            && !replay.hasRunningStep()
            && replay.uses.size() == 1;
    if ((wantsReplay || journal.session.demand.isDone()) && replay.uncommitted.loss().isEmpty()) {
      throw replay.giveBack();
    }
  }

  /** A mark whose step never ran would be a lost outcome, so only the end of the job stops it. */
  private void markStart(Replay.Use use) throws InterruptedException {
    var writer = replay.writer;
    replay.undos.announce();
    var mark = writer.markStart(use.id);
    use.isRunning = true;
    use.isStarting = true;
    try {
      while (writer.confirmed < mark && writer.isActive) {
        journal.changed.await();
      }
    } finally {
      use.isRunning = false;
      use.isStarting = false;
    }
    if (writer.confirmed < mark || writer.isClosed || journal.get(EntryNames.UNDOING) != null) {
      replay.check();
    }
  }

  private void run(Replay.Use use) throws InterruptedException {
    var onSuccess = replay.uncommitted.check(use.id);
    if (use.hasUndo) {
      markStart(use);
    } else if (journal.mayUndo()) {
      replay.writer.wake();
    }
    var beganAt = System.nanoTime();
    steps.hasRunCode = true;
    Object value;
    try {
      value =
          StepCode.run(
              replay,
              use,
              call.options().timeout,
              () -> Output.asTry(key, () -> StepCode.call(call, new Step(key))));
    } catch (InterruptedException | Error e) { // NOPMD - It is thrown on.
      noteEscape(use, e, beganAt);
      throw e;
    } catch (Exception e) {
      if (Branch.isLive(use.branch)) {
        replay.writer.failedSteps.add(use.id);
      }
      replay.check();
      thrown = Futures.unwrapped(e);
      fail(use, beganAt);
      return;
    }
    succeed(use, value, beganAt);
    onSuccess.run();
  }

  private void succeed(Replay.Use use, Object value, long beganAt) {
    var result =
        replay.coded(
            use,
            () -> replay.orStop(use.id.name(), () -> StepResults.of(json, value, call.type())));
    if (result.change() != null) {
      replay.checks.doubt(
          "worker-step-result-changed", "the result of " + use.id.label(), result.problem());
    }
    if (result.exactType() != null) {
      replay.writer.addNote(EntryNames.typeNote(use.id), result.exactType());
    }
    var step = StepEntry.newBuilder().setValue(result.text());
    replay.writer.add(entryOf(use, call.undo() == null ? step : step.setHasUndo(true), beganAt));
  }

  /** The last failure is thrown, and written if the handler goes on. */
  private void fail(Replay.Use use, long beganAt) throws InterruptedException {
    var writer = replay.writer;
    var step = replay.coded(use, () -> Entries.failure(json, thrown, isLast));
    var entry = entryOf(use, step, beganAt);
    if (!isLast && !Entries.endsTries(step.getFailure())) {
      writer.add(entry);
      return;
    }
    var origin =
        new StepFailed.Origin(thrown, replay.checks.isStrict ? null : thrown, new AtomicBoolean());
    var error =
        replay.coded(
            use,
            () -> Entries.errorOf(json, call.name(), step.getFailure(), step.getValue(), origin));
    if (replay.isInOwnThread() && Thread.currentThread().isInterrupted()) {
      // Many libraries throw an exception of their own for an interrupt.
      noteEscape(use, new InterruptedException(), beganAt);
      throw error;
    }
    replay.await(
        () -> replay.isIdle() && writer.confirmed == writer.added && replay.firstSettled() == null);
    replay.past.place = journal.size();
    writer.withhold(use, entry, error, true);
    noteIfRepeatable(error, use.id, step.getFailure());
    throw error;
  }

  /**
   * If the handler goes on after an interrupt or an error, a replay must not run the step later.
   */
  private void noteEscape(Replay.Use use, Throwable escaped, long beganAt) {
    if (replay.end != null || !Branch.isLive(use.branch)) {
      return;
    }
    replay.writer.withhold(
        use, entryOf(use, Entries.failure(json, escaped, true), beganAt), escaped, false);
    replay.writer.failedSteps.add(use.id);
    replay.reruns.note(escaped, use.id);
    if (escaped instanceof InterruptedException) {
      replay.reruns.noteInterrupted(use.id);
    }
  }

  /** The step hangs as it did at first, so that a {@code Future.get} around it times out again. */
  private InterruptedException interruptedAgain(Entries.Id id) throws InterruptedException {
    replay.reruns.noteInterrupted(id);
    if (!replay.isInOwnThread()) {
      var error = new InterruptedException(id.label() + " was interrupted");
      replay.reruns.note(error, id);
      return error;
    }
    var left = INTERRUPT_WAIT_MAX.toNanos();
    while (left > 0) {
      left = journal.changed.awaitNanos(left);
      replay.check();
    }
    throw replay.checks.stop(
        id.label(),
        "An earlier run has interrupted it and gone on, but this one waits for it. "
            + "Use StepOptions.timeout, and retry the run from that step");
  }

  private StepFailed replayedFailure(JournalEntry entry) {
    var failure = entry.getFailure();
    var origin =
        replay.checks.isStrict
            ? StepFailed.Origin.ofBroker()
            : new StepFailed.Origin(
                null,
                Causes.rebuilt(journal, failure, Thread.currentThread().getContextClassLoader()),
                replay.checks.hasReadCause);
    var error = new StepFailed(call.name(), failure, origin);
    noteIfRepeatable(error, Entries.Id.of(entry), failure);
    return error;
  }

  private void noteIfRepeatable(Throwable error, Entries.Id id, EntryFailure failure) {
    if (call.options().tries == 1 && !Entries.endsTries(failure)) {
      replay.reruns.note(error, id);
    }
  }

  private static NewEntry entryOf(Replay.Use use, StepEntry.Builder step, long beganAt) {
    step.setDurationMs(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganAt));
    return use.id.named(NewEntry.newBuilder().setStep(step));
  }
}
