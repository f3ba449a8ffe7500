package dev.millrace;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.slf4j.MDC;

/**
 * The branches of one call of {@link Job#all} or {@link Job#race}. Each begins when the one before
 * it waits, so their uses are made in order. Callers hold the lock of the journal.
 *
 * @param <T> the type of their results
 */
final class Fork<T> {
  private final Replay replay;
  private final List<Callable<? extends T>> codes;
  private final Branch parent = Branch.CURRENT.get();
  private final List<Branch> started = new ArrayList<>();
  private final List<T> results;

  private final Map<String, String> logContext = MDC.getCopyOfContextMap();

  /** Results that are still needed. */
  private int missing;

  private T latest;
  private Throwable thrown;

  Fork(Replay replay, List<Callable<? extends T>> codes) {
    this.replay = replay;
    this.codes = codes;
    this.results = new ArrayList<>(Collections.nCopies(codes.size(), null));
  }

  List<T> all() throws Exception {
    run(codes.size(), false);
    return results;
  }

  T first() throws Exception {
    try {
      run(1, true);
      return latest;
    } finally {
      // A cancellation has ended the race, and lets a step with an undo finish.
      var isGivenBack = replay.end == Replay.End.GIVEN_BACK;
      replay.uses.stream()
          .filter(
              use ->
                  use.isRunning
                      && !use.isStarting
                      && !(isGivenBack && use.hasUndo)
                      && started.stream().anyMatch(one -> one.contains(use.branch)))
          .forEach(use -> use.thread.interrupt());
    }
  }

  private void run(int needed, boolean isRace) throws Exception {
    missing = needed;
    try {
      start(isRace);
      replay.await(() -> missing == 0);
    } finally {
      decide();
    }
    if (thrown != null) {
      throw Futures.rethrown(thrown);
    }
  }

  private void start(boolean isRace) throws InterruptedException {
    replay.holds++;
    try {
      while (started.size() < codes.size() && missing > 0) {
        var index = started.size();
        var branch = new Branch(parent, isRace);
        started.add(branch);
        replay.branches.add(branch);
        replay.journal.session.threads.execute(() -> work(branch, index));
        replay.await(() -> missing == 0 || !replay.hasBusyBranch());
      }
    } finally {
      replay.holds--;
    }
  }

  private void work(Branch branch, int index) {
    T result = null;
    Throwable failure = null;
    Branch.CURRENT.set(branch);
    try {
      result = Threads.withLogContext(logContext, codes.get(index));
    } catch (Throwable e) { // NOPMD - The thread that waits for the branches throws it.
      failure = e;
    }
    Branch.CURRENT.remove();
    replay.journal.lock.lock();
    try {
      replay.branches.remove(branch);
      if (missing > 0) {
        results.set(index, result);
        latest = result;
        thrown = failure;
        missing--;
        if (missing == 0 || failure != null) {
          decide();
        }
      }
      replay.touch();
    } finally {
      replay.journal.lock.unlock();
    }
  }

  private void decide() {
    missing = 0;
    for (var branch : started) {
      branch.isDropped = true;
    }
    Branch.setBusy(parent, true);
    replay.touch();
  }
}
