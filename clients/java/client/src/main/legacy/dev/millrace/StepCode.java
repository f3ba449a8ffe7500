package dev.millrace;

import java.io.Serializable;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Runs the code of a step or an undo, without the lock of the journal and within its timeout. */
final class StepCode {
  private StepCode() {}

  /** Whether its code or undo ends with a future that cannot be awaited. */
  static boolean dropsFuture(StepCall<?> call) {
    return DroppedFutures.isLost(lambdaOf(call.undo()))
        || call.code() instanceof StepCall.OfAction code && DroppedFutures.isLost(code.action());
  }

  private static Serializable lambdaOf(Step.Undo<?> undo) {
    return undo instanceof StepCall.OfAction code ? code.action() : undo;
  }

  static Object call(StepCall<?> call, Step step) throws Exception {
    var isDone =
        call.code() instanceof StepCall.OfAction code
            && DroppedFutures.runAndAwait(code.action(), step);
    return isDone ? null : call.code().run(step);
  }

  static <T> void undo(Step.Undo<T> undo, Step step, T result) throws Exception {
    var isDone =
        undo instanceof StepCall.OfAction code
            ? DroppedFutures.runAndAwait(code.action(), step)
            : DroppedFutures.runAndAwait(undo, step, result);
    if (!isDone) {
      undo.run(step, result);
    }
  }

  /** The timeout may be null. */
  static Object run(Replay replay, Replay.Use use, Duration timeout, Callable<?> code)
      throws Exception {
    use.isRunning = true;
    use.isInCode = true;
    replay.journal.lock.unlock();
    try {
      return timeout == null ? code.call() : limited(replay, use, timeout, code);
    } finally {
      replay.journal.lock.lock();
      use.isRunning = false;
      use.isInCode = false;
      if (use.isAborted) {
        Thread.interrupted();
        throw replay.ended(); // NOPMD - What the code has done since its interrupt does not count.
      }
    }
  }

  private static Object limited(Replay replay, Replay.Use use, Duration timeout, Callable<?> code)
      throws Exception {
    var branch = new Branch(use.branch, false);
    Callable<?> inBranch =
        () -> {
          use.runner = Thread.currentThread();
          Branch.CURRENT.set(branch);
          try {
            return code.call();
          } finally {
            Branch.CURRENT.remove();
            use.runner = use.thread;
          }
        };
    // Code that goes on regardless can make no use.
    Runnable drop =
        () -> {
          branch.isDropped = true;
        };
    return StepTimeout.call(replay.journal.session.threads, timeout, inBranch, drop);
  }
}
