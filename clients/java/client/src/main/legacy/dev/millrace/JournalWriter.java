package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.StepMarks;
import dev.millrace.contract.v1.WriteJournalRequest;
import dev.millrace.contract.v1.WriteJournalResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Writes the entries of a run, asks for those that are open, and parks the job. It has a thread of
 * its own, which no interrupt of the handler reaches. Callers hold the lock of the journal.
 */
final class JournalWriter {
  private static final long ASK_MIN_MS = 10;
  private static final long ASK_MAX_MS = 1_000;

  private static final int ANYWHERE = -1;

  /** A failure that the handler got when the journal had {@code seen} entries. */
  private record Failure(Replay.Use use, NewEntry entry, Throwable error, int seen) {}

  boolean isActive;

  boolean isClosed;

  /** Since when the handler had been idle when the job was parked. */
  long idleAt;

  /** Entries that were added, and those of them that the broker has confirmed. */
  long added;

  long confirmed;

  /** A step begins when so many are confirmed. */
  long barrier;

  private final Replay replay;
  private final Journal journal;
  private final Parking parking;
  private final List<NewEntry> queue = new ArrayList<>();
  private final List<Failure> unconfirmed = new ArrayList<>();

  /** Failures that are written only if the handler goes on. */
  private final List<Failure> failures = new ArrayList<>();

  /** Steps whose failure has no entry. The broker learns of them if the attempt ends so. */
  final Set<Entries.Id> failedSteps = new LinkedHashSet<>();

  private final StepMarks.Builder marks = StepMarks.newBuilder();
  private long askAt = System.nanoTime();

  JournalWriter(Replay replay) {
    this.replay = replay;
    this.journal = replay.journal;
    this.parking = replay.parking;
  }

  void add(NewEntry entry) {
    if (isClosed) {
      return;
    }
    queue.add(entry);
    added++;
    if (entry.hasWait() || entry.hasUndo()) {
      barrier = added;
    }
    wake();
  }

  /** Returns how many must be confirmed before the step may run. */
  long markStart(Entries.Id step) {
    marks.addStarted(step.mark());
    added++;
    wake();
    return added;
  }

  /** The handler has stopped the step, so its outcome is not lost. */
  void markAbort(Entries.Id step) {
    marks.addAborted(step.mark());
    wake();
  }

  void markFailures() {
    for (var step : failedSteps) {
      if (journal.get(step) == null) {
        marks.addFailed(step.mark());
        wake();
      }
    }
    failedSteps.clear();
  }

  private boolean hasNews() {
    return !queue.isEmpty()
        || marks.getStartedCount() + marks.getFailedCount() + marks.getAbortedCount() > 0;
  }

  private boolean awaitsNews() {
    return replay.end == null
        && (parking.openUses().findAny().isPresent()
            || journal.mayUndo() && replay.hasRunningStep());
  }

  /** Adds an entry that only Java reads. */
  void addNote(Entries.Id id, String text) {
    if (journal.get(id) == null) {
      add(id.named(Entries.step(Tree.text(text))));
    }
  }

  void wake() {
    journal.changed.signalAll();
    if (!isActive) {
      isActive = true;
      journal.session.threads.execute(this::work);
    }
  }

  /**
   * Keeps a failure that the handler gets. It is in order if all earlier results were handed over.
   */
  void withhold(Replay.Use use, NewEntry entry, Throwable error, boolean isInOrder) {
    failures.add(
        new Failure(use, entry, error, isInOrder ? journal.size() + failures.size() : ANYWHERE));
  }

  boolean hasFailureOfThisThread() {
    return failures.stream()
        .anyMatch(failure -> failure.use().thread.equals(Thread.currentThread()));
  }

  void addFailures() {
    for (var failure : failures) {
      add(failure.entry());
      unconfirmed.add(failure);
      barrier = added;
      replay.moveTo(StepState.COMMITTING);
    }
    failures.forEach(this::noteCause);
    failures.clear();
  }

  private void noteCause(Failure failure) {
    if (failure.error() instanceof StepFailed failed
        && failed.origin.isRead().get()
        && failed.origin.cause() != null) {
      var type = failed.origin.cause().getClass();
      if (Causes.canRebuild(type)) {
        addNote(EntryNames.causeNote(failed.getType()), type.getName());
      } else {
        replay.checks.warnOfCause(failure.use().id);
      }
    }
  }

  private void work() {
    journal.lock.lock();
    try {
      while (awaitReason()) {
        write();
      }
    } catch (InterruptedException e) {
      replay.stop();
    } catch (MillraceException e) {
      replay.fail(journal.refusalOf(e));
    } catch (CodecException e) {
      replay.fail(e);
    } catch (RuntimeException e) {
      // Authentication and interceptors of calls are code of the user.
      replay.refuse(JobFailure.textOf(e));
    } finally {
      isActive = false;
      journal.changed.signalAll();
      journal.lock.unlock();
    }
  }

  /** Returns false when there is nothing to write or to ask for. */
  private boolean awaitReason() throws InterruptedException {
    while (!isClosed && (hasNews() || awaitsNews())) {
      var left = hasNews() ? 0 : Math.min(askAt - System.nanoTime(), parking.nanosLeft());
      if (journal.isWriting || holdsReceive()) {
        journal.changed.await();
      } else if (left > 0) {
        journal.changed.awaitNanos(left);
      } else {
        return true;
      }
    }
    return false;
  }

  /**
   * A receive takes its message at once, so it waits while a settled result may decide its race.
   */
  private boolean holdsReceive() {
    return replay.state() == StepState.RUNNING
        && queue.stream().anyMatch(NewEntry::hasReceive)
        && (!replay.isIdle() || replay.firstSettled() != null);
  }

  private boolean isWanted(NewEntry entry) {
    var id = new Entries.Id(EntryKind.ENTRY_KIND_WAIT, entry.getName(), entry.getOccurrence());
    return !entry.hasReceive()
        || replay.end == null && parking.openUses().anyMatch(use -> use.id.equals(id));
  }

  /** Returns whether the next write parks the job. */
  private boolean beginPark() {
    if (queue.isEmpty()) {
      parking.checkOwnTimeout();
    }
    if (parking.nanosLeft() > 0) {
      return false;
    }
    addFailures();
    var loss = replay.uncommitted.loss();
    // What has not been sent may settle at once.
    if (queue.isEmpty()) {
      loss.ifPresent(replay::fail);
    }
    if (loss.isPresent() || replay.state() != StepState.RUNNING) {
      return false;
    }
    parking.warnBeforePark();
    idleAt = replay.activeAt;
    replay.moveTo(StepState.WAITING);
    return true;
  }

  private void write() throws InterruptedException {
    var isPark = beginPark();
    var request = WriteJournalRequest.newBuilder().setKnown(journal.size()).setPark(isPark);
    queue.stream().filter(this::isWanted).forEach(request::addEntries);
    queue.clear();
    if (hasNews()) {
      request.setMarks(marks.build());
      marks.clear();
    }
    var count = added;
    var answer = send(request);
    if (answer == null) {
      replay.stop();
      return;
    }
    confirmed = count;
    journal.addAll(answer.getSettledList());
    var dueMs = answer.hasNextDueInMs() ? answer.getNextDueInMs() : ASK_MAX_MS;
    askAt =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(Math.max(ASK_MIN_MS, Math.min(ASK_MAX_MS, dueMs)));
    if (answer.getParked()) {
      replay.endWith(isPark ? Replay.End.PARKED : Replay.End.TAKEN);
    }
    replay.readJournal();
    unconfirmed.removeIf(this::confirm);
    if (unconfirmed.isEmpty()) {
      replay.moveTo(StepState.RUNNING);
    }
    journal.changed.signalAll();
  }

  private WriteJournalResponse send(WriteJournalRequest.Builder request)
      throws InterruptedException {
    journal.isWriting = true;

    journal.lock.unlock();
    try {
      var isLast =
          request.getEntriesList().stream()
              .anyMatch(entry -> entry.hasRestart() || entry.getUndo().getFinished());
      if (request.getPark() || isLast) {
        replay.handler.beforePark().run();
      }

      var stayMs = request.getPark() ? parking.beginStay(request.getKnown()) : 0;
      if (stayMs > 0) {
        request.setStayMs(stayMs);
      }
      return journal.write(request);
    } finally {
      var lacksSlot = request.hasStayMs() && !parking.returnFromStay();
      journal.lock.lock();
      journal.isWriting = false;
      if (lacksSlot) {
        replay.endWith(Replay.End.GIVEN_BACK);
      }
    }
  }

  /** Gives the job back if a replay might see the failure at another place than this run has. */
  private boolean confirm(Failure failure) {
    var settled = journal.get(failure.use().id);
    if (settled == null) {
      return false;
    }
    if (failure.error() instanceof StepFailed failed) {
      failed.isFinal = true;
    }
    var written = settled.entry();
    var isSame = written.hasFailure() && !Entries.retryMark(true).equals(written.getValue());
    if (!isSame || failure.seen() != ANYWHERE && settled.position() != failure.seen()) {
      replay.endWith(Replay.End.GIVEN_BACK);
    }
    return true;
  }
}
