package dev.millrace;

import dev.millrace.contract.v1.EntryFailure;
import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.StepEntry;
import java.lang.reflect.Type;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs the steps, sleeps, waits and calls of one run of a handler, in the threads that make them.
 */
final class Steps {
  final Replay replay;

  private final Journal journal;
  private final Json json;
  private final String jobId;

  /** One step through all its tries. */
  private static final class Tries {
    final StepOptions options;
    int count;
    String key;
    Exception thrown;

    Tries(StepOptions options) {
      this.options = options;
    }

    boolean endWith(EntryFailure failure) {
      return count >= options.tries || Entries.endsTries(failure);
    }
  }

  Steps(Replay replay, Json json, String jobId) {
    this.replay = replay;
    this.journal = replay.journal;
    this.json = json;
    this.jobId = jobId;
  }

  <T> T step(String name, Type type, StepOptions options, Step.Code<T> code)
      throws InterruptedException {
    var tries = new Tries(options);
    while (true) {
      var entry = tryOnce(name, tries, code);
      if (!entry.hasFailure() || tries.endWith(entry.getFailure())) {
        return valueOf(name, entry, type);
      }
      await(
          EntryKind.ENTRY_KIND_SLEEP,
          name,
          Void.class,
          () -> Entries.sleep(options.pauseAfter(tries.count, tries.thrown)));
    }
  }

  <T> T race(List<Callable<? extends T>> branches) throws Exception {
    journal.lock.lock();
    try {
      replay.enter();
      if (branches.isEmpty()) {
        throw replay.refuse("expected a race with at least one branch, but it has none");
      }
      return new Fork<T>(replay, branches).first();
    } finally {
      journal.lock.unlock();
    }
  }

  <T> List<T> all(List<Callable<? extends T>> branches) throws Exception {
    journal.lock.lock();
    try {
      replay.enter();
      return new Fork<T>(replay, branches).all();
    } finally {
      journal.lock.unlock();
    }
  }

  /** A sleep, a wait or a call. */
  <T> T await(EntryKind kind, String name, Type type, Supplier<NewEntry.Builder> make)
      throws InterruptedException {
    // A replay must not store the variables of a call again.
    var isCoded = kind == EntryKind.ENTRY_KIND_CALL && json.hasCodec();
    var wanted = isCoded ? null : orRefuse(name, make);
    JournalEntry entry;
    journal.lock.lock();
    try {
      var use = replay.open(kind, name);
      try {
        if (journal.get(use.id) == null) {
          replay.writer.add(use.id.named(isCoded ? coded(use, make) : wanted));
        }
        entry = replay.handOver(use);
      } finally {
        replay.leave(use);
      }
      if ("JournalFull".equals(entry.getFailure().getType())) {
        throw replay.refuse(entry.getFailure().getMessage());
      }
    } finally {
      journal.lock.unlock();
    }
    return valueOf(name, entry, type);
  }

  private JournalEntry tryOnce(String name, Tries tries, Step.Code<?> code)
      throws InterruptedException {
    journal.lock.lock();
    try {
      var use = replay.open(EntryKind.ENTRY_KIND_STEP, name);
      try {
        tries.count++;
        tries.thrown = null;
        if (tries.key == null) {
          tries.key = jobId + ":" + use.id.name() + ":" + use.id.occurrence();
        }
        if (journal.get(use.id) == null) {
          record(use, name, tries, outcomeOf(use, tries, code));
        }
        return replay.handOver(use);
      } finally {
        replay.leave(use);
      }
    } finally {
      journal.lock.unlock();
    }
  }

  private StepEntry outcomeOf(Replay.Use use, Tries tries, Step.Code<?> code)
      throws InterruptedException {
    var beganAt = System.nanoTime();
    Supplier<StepEntry.Builder> outcome;
    try {
      var value = run(use, tries, code);
      outcome = () -> Entries.result(json, value);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      replay.check();
      var thrown = Futures.unwrapped(e);
      tries.thrown = thrown;
      outcome = () -> Entries.failure(json, thrown);
    }
    return coded(use, outcome)
        .setDurationMs(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganAt))
        .build();
  }

  /**
   * Writes how a step has ended. Its last failure is thrown, and written if the handler goes on.
   */
  private void record(Replay.Use use, String name, Tries tries, StepEntry step)
      throws InterruptedException {
    var writer = replay.writer;
    var entry = use.id.named(NewEntry.newBuilder().setStep(step));
    if (!step.hasFailure() || !tries.endWith(step.getFailure())) {
      writer.add(entry);
      return;
    }
    var error =
        coded(
            use,
            () -> Entries.errorOf(json, name, step.getFailure(), step.getValue(), tries.thrown));
    replay.await(
        () -> replay.isIdle() && writer.confirmed == writer.added && replay.firstSettled() == null);
    var seen = journal.size() + writer.failures.size();
    writer.failures.add(new JournalWriter.Failure(use.id, entry, error, seen));
    throw error;
  }

  private Object run(Replay.Use use, Tries tries, Step.Code<?> code) throws Exception {
    var barrier = replay.writer.barrier;
    // A result that waits may decide the race, and then a replay must not begin the loser's step.
    var mayLose = use.branch != null && use.branch.isInRace;
    replay.await(
        () ->
            replay.writer.confirmed >= barrier
                && (!mayLose || replay.isIdle() && !replay.hasResultBeside(use)));
    if (journal.session.demand.isDone()) {
      replay.endWith(Replay.End.GIVEN_BACK);
      replay.check();
    }
    replay.isCaughtUp = true;
    use.isRunning = true;
    journal.lock.unlock();
    try {
      return code.run(new Step(tries.key));
    } finally {
      journal.lock.lock();
      use.isRunning = false;
    }
  }

  private <T> T valueOf(String name, JournalEntry entry, Type type) {
    if (entry.hasFailure()) {
      throw orRefuse(
          name, () -> Entries.errorOf(json, name, entry.getFailure(), entry.getValue(), null));
    }
    return orRefuse(name, () -> Entries.<T>valueOf(json, entry, type));
  }

  /** The stores of a codec may be slow, so they are asked without the lock, as part of the use. */
  private <T> T coded(Replay.Use use, Supplier<T> make) {
    if (!json.hasCodec()) {
      return orRefuse(use.id.name(), make);
    }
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
  private <T> T orRefuse(String name, Supplier<T> make) {
    try {
      return make.get();
    } catch (RuntimeException e) {
      journal.lock.lock();
      try {
        if (e instanceof CodecException failure && !failure.isFinal()) {
          // A branch that has lost a race was interrupted, and decides nothing.
          if (!Branch.isLive(Branch.CURRENT.get())) {
            throw failure; // NOPMD - It is the same exception.
          }
          throw replay.fail(failure); // NOPMD - The end of the run throws it.
        }
        var reason = "'" + name + "': " + JobFailure.textOf(e);
        throw replay.refuse(reason); // NOPMD - The reason says all.
      } finally {
        journal.lock.unlock();
      }
    }
  }
}
