package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.WriteJournalRequest;
import dev.millrace.contract.v1.WriteJournalResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Writes the entries of a run, asks for those that are open, and parks the job. It has a thread of
 * its own, which no interrupt of the handler reaches. Callers hold the lock of the journal.
 */
final class JournalWriter {
  static final String NO_JOURNAL =
      "expected a broker with a journal for durable steps, but this one has none. Use Millrace at feature level 3 (millrace admin finalize)";

  private static final long ASK_MIN_MS = 10;
  private static final long ASK_MAX_MS = 1_000;

  /** How long the handler's own threads must have made no use before the job is parked. */
  private static final long OWN_THREADS_MS = 1_000;

  /** A failure that the handler got when the journal had {@code seen} entries. */
  record Failure(Entries.Id id, NewEntry entry, RuntimeException error, int seen) {}

  /** Failures that are written only if the handler goes on. */
  final List<Failure> failures = new ArrayList<>();

  boolean isActive;
  boolean isParking;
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
  private final Runnable beforePark;
  private final List<NewEntry> queue = new ArrayList<>();
  private final List<Failure> unconfirmed = new ArrayList<>();
  private long askAt;

  JournalWriter(Replay replay, Runnable beforePark) {
    this.replay = replay;
    this.journal = replay.journal;
    this.beforePark = beforePark;
  }

  void add(NewEntry entry) {
    if (isClosed) {
      return;
    }
    queue.add(entry);
    added++;
    if (entry.hasWait()) {
      barrier = added;
    }
    journal.changed.signalAll();
    if (!isActive) {
      isActive = true;
      journal.session.threads.execute(this::work);
    }
  }

  void addFailures() {
    for (var failure : failures) {
      add(failure.entry());
      unconfirmed.add(failure);
      barrier = added;
    }
    failures.clear();
  }

  boolean hasConfirmedFailures() {
    return unconfirmed.isEmpty();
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
      var isMissing = e.code() == ErrorCode.UNIMPLEMENTED;
      if (isMissing) {
        journal.session.noteNoJournal();
      }
      replay.refuse(isMissing ? NO_JOURNAL : e.getReason());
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
    while (!isClosed && (!queue.isEmpty() || replay.end == null && hasOpenUse())) {
      var left = queue.isEmpty() ? Math.min(askAt - System.nanoTime(), nanosToPark()) : 0;
      if (journal.isWriting) {
        journal.changed.await();
      } else if (left > 0) {
        journal.changed.awaitNanos(left);
      } else {
        return true;
      }
    }
    return false;
  }

  private boolean hasOpenUse() {
    return replay.uses.stream()
        .anyMatch(
            use ->
                use.id.kind() != EntryKind.ENTRY_KIND_STEP
                    && journal.get(use.id) == null
                    && Branch.isLive(use.branch));
  }

  private long nanosToPark() {
    var hasStep =
        replay.uses.stream()
            .anyMatch(
                use ->
                    use.isRunning
                        || use.id.kind() == EntryKind.ENTRY_KIND_STEP && Branch.isLive(use.branch));
    if (replay.end != null
        || hasStep
        || !replay.isIdle()
        || !hasOpenUse()
        || replay.firstSettled() != null) {
      return Long.MAX_VALUE;
    }
    var delayMs = Math.max(journal.parkDelayMs, replay.hasOwnThreads ? OWN_THREADS_MS : 0);
    return replay.activeAt + TimeUnit.MILLISECONDS.toNanos(delayMs) - System.nanoTime();
  }

  private void write() throws InterruptedException {
    var isPark = nanosToPark() <= 0;
    if (isPark) {
      addFailures();
      idleAt = replay.activeAt;
    }
    var request =
        WriteJournalRequest.newBuilder()
            .setKnown(journal.size())
            .setPark(isPark)
            .addAllEntries(queue);
    queue.clear();
    var answer = send(request);
    if (answer == null) {
      replay.stop();
      return;
    }
    confirmed += request.getEntriesCount();
    journal.addAll(answer.getSettledList());
    var dueMs = answer.hasNextDueInMs() ? answer.getNextDueInMs() : ASK_MAX_MS;
    askAt =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(Math.max(ASK_MIN_MS, Math.min(ASK_MAX_MS, dueMs)));
    if (answer.getParked()) {
      replay.endWith(Replay.End.PARKED);
    }
    unconfirmed.removeIf(this::confirm);
    journal.changed.signalAll();
  }

  private WriteJournalResponse send(WriteJournalRequest.Builder request)
      throws InterruptedException {
    journal.isWriting = true;
    isParking = request.getPark();
    journal.lock.unlock();
    try {
      if (request.getPark()) {
        beforePark.run();
      }
      return journal.write(request);
    } finally {
      journal.lock.lock();
      journal.isWriting = false;
      isParking = false;
    }
  }

  /** Gives the job back if a replay might see the failure at another place than this run has. */
  private boolean confirm(Failure failure) {
    var settled = journal.get(failure.id());
    if (settled == null) {
      return false;
    }
    if (failure.error() instanceof StepFailed failed) {
      failed.isFinal = true;
    }
    if (settled.position() != failure.seen() || !settled.entry().hasFailure()) {
      replay.endWith(Replay.End.GIVEN_BACK);
    }
    return true;
  }
}
