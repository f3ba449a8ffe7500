package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.FanOut;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the steps, sleeps, waits and calls of one run of a handler, in the threads that make them.
 */
final class Steps implements StepMachine {
  final Replay replay;

  /** The code of a step has begun in this run. The journal locks it. */
  boolean hasRunCode;

  private final Journal journal;
  private final Json json;

  Steps(Replay replay) {
    this.replay = replay;
    this.journal = replay.journal;
    this.json = journal.json;
  }

  @Override
  public <T> T step(StepCall<T> call) throws InterruptedException {
    return new StepTries<>(this, call).result();
  }

  @Override
  public <T> T race(List<Callable<? extends T>> branches) throws Exception {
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

  @Override
  public <T> List<T> all(List<Callable<? extends T>> branches) throws Exception {
    journal.lock.lock();
    try {
      replay.enter();
      return new Fork<T>(replay, branches).all();
    } finally {
      journal.lock.unlock();
    }
  }

  @Override
  public <T> T await(
      EntryKind kind, String name, String key, Type type, Supplier<NewEntry.Builder> make)
      throws InterruptedException {
    // A replay must not store the variables of a call again.
    var isCoded = kind == EntryKind.ENTRY_KIND_CALL && json.hasCodec();
    var wanted = isCoded ? null : replay.orRefuse(name, make);
    JournalEntry entry;
    journal.lock.lock();
    try {
      entry =
          settle(
              begin(kind, name, key),
              true,
              use -> List.of(isCoded ? replay.coded(use, make) : wanted));
    } finally {
      journal.lock.unlock();
    }
    return valueOf(name, entry, type);
  }

  @Override
  public Optional<ReceivedMessage> receive(List<String> names, Duration timeout)
      throws InterruptedException {
    var sorted = replay.orRefuse("receive", () -> EntryNames.sorted(names));
    var name = replay.orRefuse("receive", () -> EntryNames.receive(sorted));
    JournalEntry entry;
    journal.lock.lock();
    try {
      replay.enter();
      entry =
          settle(
              replay.count(EntryKind.ENTRY_KIND_WAIT, name),
              true,
              use -> List.of(Entries.receive(sorted, timeout)));
    } finally {
      journal.lock.unlock();
    }
    if (entry.hasFailure()) {
      throw errorOf(name, entry);
    }
    return entry.getValue().isEmpty()
        ? Optional.empty()
        : Optional.of(new ReceivedMessage(json, entry.getValue()));
  }

  /**
   * Only a true answer is written. A false one stays false, because the entries that show it stay.
   * Each call has its own answer, so the key is not needed.
   */
  @Override
  public boolean patched(String patch, String key, boolean isDeprecated)
      throws InterruptedException {
    var name =
        replay.orRefuse(
            patch, () -> EntryNames.of(EntryNames.PATCH + EntryNames.of(patch, null), null));
    journal.lock.lock();
    try {
      replay.enter();
      var id = replay.count(EntryKind.ENTRY_KIND_STEP, name);
      if (!replay.past.has(id) && replay.past.next().isPresent()) {
        return isDeprecated;
      }
      settle(id, false, use -> List.of(Entries.patch(isDeprecated)));
      return true;
    } finally {
      journal.lock.unlock();
    }
  }

  /** Returns what unwinds the handler. Steps of other branches end first. */
  @Override
  public RunEnded restart(Object input) throws InterruptedException {
    journal.lock.lock();
    try {
      replay.enter();
      var use = replay.open(new Entries.Id(EntryKind.ENTRY_KIND_CALL, EntryNames.RESTART, 1));
      try {
        replay.checks.admit(use, true);
        var entry = replay.coded(use, () -> Entries.restart(json, input));
        replay.await(
            () -> replay.isIdle() && replay.firstSettled() == null && !replay.hasRunningStep());
        replay
            .uncommitted
            .loss()
            .ifPresentOrElse(replay::fail, () -> replay.writer.add(use.id.named(entry)));
        replay.endWith(Replay.End.TAKEN);
        return replay.ended();
      } finally {
        replay.leave(use);
      }
    } finally {
      journal.lock.unlock();
    }
  }

  @Override
  public Optional<Boolean> answerCheckpoint(Object variables) {
    journal.lock.lock();
    try {
      return replay.checks.answerCheckpoint(() -> json.write(variables));
    } catch (IllegalArgumentException e) {
      // The write reports it.
      return Optional.empty();
    } finally {
      journal.lock.unlock();
    }
  }

  /** Counts and checks a use that the handler has named. The journal is locked. */
  Entries.Id begin(EntryKind kind, String name, String key) throws InterruptedException {
    replay.enter();
    var id = replay.claim(kind, replay.orRefuse(name, () -> EntryNames.of(name, key)));
    replay.checks.checkName(id, key != null);
    return id;
  }

  /**
   * Sends the parts of an entry unless it has settled, and waits for its turn. The journal is
   * locked.
   */
  JournalEntry settle(
      Entries.Id id, boolean isChecked, Function<Replay.Use, List<NewEntry.Builder>> parts)
      throws InterruptedException {
    var use = replay.open(id);
    try {
      if (replay.checks.admit(use, isChecked)) {
        for (var part : parts.apply(use)) {
          use.needsMessage =
              part.hasWait() && !part.getWait().hasTimeoutMs()
                  || part.hasReceive() && !part.getReceive().hasTimeoutMs();
          replay.writer.add(id.named(part));
        }
        use.isOpen = id.kind() != EntryKind.ENTRY_KIND_STEP;
        replay.writer.wake();
      }
      var entry = replay.handOver(use);
      if ("JournalFull".equals(entry.getFailure().getType())) {
        throw replay.fail(JobFailure.stopped(entry.getFailure().getMessage()));
      }
      return entry;
    } finally {
      replay.leave(use);
    }
  }

  <T> T valueOf(String name, JournalEntry entry, Type type) {
    if (entry.hasFailure()) {
      throw errorOf(name, entry);
    }
    return replay.orStop(
        name, () -> Entries.<T>valueOf(json, entry, type, journal.session.options.edition));
  }

  private RuntimeException errorOf(String name, JournalEntry entry) {
    return replay.orRefuse(name, () -> Entries.errorOf(json, name, entry));
  }

  @Override
  public <O> List<CallOutcome<O>> callAll(String name, String key, CallAll<O> call)
      throws InterruptedException {
    int digest = replay.orRefuse(name, call::digest);
    List<JournalEntry> entries;
    journal.lock.lock();
    try {
      var id = begin(EntryKind.ENTRY_KIND_CALL, name, key);
      var entry =
          settle(
              id,
              true,
              use -> replay.past.has(id) ? List.of() : replay.coded(use, () -> call.parts(digest)));
      if (entry.hasFailure()) {
        throw errorOf(name, entry);
      }
      if (!call.fits(entry, digest)) {
        throw replay.checks.stop(id.label(), CallAll.CHANGED);
      }
      entries = read(entry.getFanOut());
    } finally {
      journal.lock.unlock();
    }
    return replay.orStop(
        name, () -> entries.stream().map(entry -> call.outcomeOf(journal, name, entry)).toList());
  }

  private List<JournalEntry> read(FanOut fanOut) throws InterruptedException {
    replay.holds++;
    try {
      return journal.readOutcomes(fanOut);
    } catch (MillraceException e) {
      throw replay.fail(e);
    } finally {
      replay.holds--;
      replay.touch();
    }
  }

  @Override
  public void finish(Throwable thrown) throws Exception {
    new HandlerEnd(replay, thrown).finish();
  }

  @Override
  public void stop() {
    replay.stop();
  }

  @Override
  public boolean isCaughtUp() {
    return replay.isCaughtUp;
  }

  @Override
  public boolean isPaused() {
    return replay.isPaused();
  }

  @Override
  public boolean isGivenBack() {
    return replay.end == Replay.End.GIVEN_BACK;
  }

  @Override
  public Exception refusal() {
    return replay.refusal;
  }

  @Override
  public boolean isCodeAtFault(Throwable failure) {
    return replay.hasThrownEarly && !JobFailure.isPermanent(failure);
  }
}
