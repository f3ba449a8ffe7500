package dev.millrace;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** The finished steps whose work a transaction of the application can still take back. */
final class UncommittedSteps {
  static final String CURE =
      "Open the transaction inside the step, and remove @Transactional from around it";

  private record Pending(Entries.Id step, CompletableFuture<Boolean> isCommitted) {}

  private final Replay replay;
  private final List<Pending> pending = new CopyOnWriteArrayList<>();

  UncommittedSteps(Replay replay) {
    this.replay = replay;
  }

  /** Called before the code of a step. Returns what to run if that succeeds. */
  Runnable check(Entries.Id step) {
    var transaction = replay.journal.session.options.transactions.current();
    if (transaction.isEmpty()) {
      return () -> {};
    }
    replay.checks.doubt(
        "worker-step-in-transaction",
        step.label(),
        "It is inside an open transaction, so a pause, a failure or a crash would lose its work. "
            + CURE);
    return () -> pending.add(new Pending(step, transaction.get()));
  }

  /** A handler that goes on after a rollback has seen it. */
  void forgetEnded() {
    pending.removeIf(one -> one.isCommitted().isDone());
  }

  /** The failure of a run that would end now. */
  Optional<JobFailure> loss() {
    return pending.stream()
        .filter(one -> !one.isCommitted().getNow(false))
        .findFirst()
        .map(
            one ->
                JobFailure.stopped(
                    "the journal has "
                        + one.step().label()
                        + " as done, but a pause or a failure rolls back the transaction around it. "
                        + CURE
                        + ". Then retry the run from that step"));
  }

  void throwIfLost() {
    var loss = loss();
    if (loss.isPresent()) {
      throw loss.get();
    }
  }
}
