package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Stops, or warns of, a run that departs from its journal: "Checks of a replay" in the worker
 * protocol. Callers hold the lock of the journal.
 */
final class ReplayChecks {
  /**
   * How long a thread that has made no use yet gets to ask for what is ahead, before the run stops.
   */
  private static final long UNKNOWN_THREADS_MS = 200;

  private static final String REPEATED =
      "Its name repeats without a key, so a replay in another order would mix up the results. "
          + "Use job.withKey(id) in a loop, and StepOptions.attempts in place of @Retryable";
  private static final String RETRIED =
      "It repeats right after a failure, so it would run with another idempotency key. "
          + "Use StepOptions.attempts in place of @Retryable or a retry loop";
  private static final String KEY_ADDED =
      "The journal has it without a key, so it would run twice. Use (job.patched(\"keys\") ? job.withKey(id) : job)";
  private static final String SHIFTED =
      "A loop that begins there skips work, because its steps count from 1. "
          + "Let it begin at its first item, since finished steps return at once";
  private static final String CAUSE =
      "The handler reads getCause() of a failed step, and a replay lacks the original. Decide by getType() or getCode()";

  final boolean isStrict;

  /** Since its last result, the handler has asked for the cause of a failure from the journal. */
  final AtomicBoolean hasReadCause = new AtomicBoolean();

  private final Replay replay;
  private final Journal journal;
  private final CheckpointWatch watch;

  /** New uses with entries ahead, which other branches may still ask for. */
  private final List<Replay.Use> doubtful = new ArrayList<>();

  ReplayChecks(Replay replay) {
    this.replay = replay;
    journal = replay.journal;
    isStrict = journal.session.options.hasStrictSteps();
    watch = new CheckpointWatch(replay.handler.variables());
  }

  /** Ends the run with an incident, also if the job would otherwise fail for good. */
  RunEnded stop(String subject, String problem) {
    return replay.fail(JobFailure.refused(subject, problem));
  }

  /** Logs once for each job type, and returns whether it has. */
  boolean warnOnce(String code, String message) {
    var session = journal.session;
    var isFirst = !session.options.isDry && session.tasks.get(journal.job.task).warned().add(code);
    if (isFirst) {
      session.about(journal.job, session.warn(code)).log(journal.json.redact(message));
      replay.handler.warn().accept(message + " code=" + code);
    }
    return isFirst;
  }

  /** For what cannot be known to be right: a strict worker stops, and any other warns. */
  void doubt(String code, String subject, String problem) {
    if (isStrict) {
      throw stop(subject, problem);
    }
    warnOnce(code, "check " + subject + ". " + problem);
  }

  void warnOfCause(Entries.Id step) {
    warnOnce("worker-step-cause", "check " + step.label() + ". " + CAUSE);
  }

  void checkName(Entries.Id id, boolean hasKey) {
    if (replay.state() == StepState.UNDOING) {
      return;
    }
    var isNew = !replay.past.has(id);
    if (hasKey && isNew && replay.past.lacksKeyOf(id)) {
      throw stop(id.label(), KEY_ADDED);
    }
    // A sleep has no effect and no result that could be mixed up.
    if (id.kind() == EntryKind.ENTRY_KIND_SLEEP) {
      return;
    }
    if (!hasKey) {
      watch.noteUse(id, replay.past);
    }
    if (isNew && id.occurrence() > 1 && (!hasKey || replay.writer.hasFailureOfThisThread())) {
      doubt("worker-step-repeated", id.label(), hasKey ? RETRIED : REPEATED);
    }
  }

  /**
   * Returns whether a use must begin, as soon as it may. Held uses begin in their order, since a
   * step may cause the message of a wait.
   *
   * @param isChecked false for what only continues a step of the journal
   */
  boolean admit(Replay.Use use, boolean isChecked) throws InterruptedException {
    if (journal.get(use.id) != null) {
      return false;
    }
    if (replay.state() == StepState.UNDOING) {
      throw replay.undos.standStill();
    }
    checkShift();
    use.isHeld = true;
    if (!hasTurn(use)) {
      replay.await(() -> hasTurn(use));
    }
    if (isChecked && !replay.past.has(use.id)) {
      checkPlace(use);
    }
    use.isHeld = false;
    journal.changed.signalAll();
    if (journal.session.options.isDry) {
      replay.awaitRest(0, () -> replay.uses.stream().anyMatch(other -> other.isHeld), () -> false);
      throw endDryRun();
    }
    replay.catchUp();
    return journal.get(use.id) == null;
  }

  /** Ends a check of the replay, and names what the handler would leave behind. */
  RunEnded endDryRun() {
    return replay
        .undos
        .firstMissing()
        .map(id -> id.label() + " with its undo")
        .or(() -> replay.past.forgottenOpen().map(id -> id.label() + ", which is open"))
        .map(
            lost ->
                stop(
                    "the handler",
                    "It no longer reaches " + lost + ". Guard the change with job.patched"))
        .orElseGet(replay::giveBack);
  }

  private boolean hasTurn(Replay.Use use) {
    return replay.state() != StepState.COMMITTING
        && replay.uses.stream().filter(other -> other.isHeld).findFirst().orElse(use).equals(use);
  }

  private void checkPlace(Replay.Use use) throws InterruptedException {
    if (departureOf(use).isEmpty()) {
      return;
    }
    var isByCause = hasReadCause.get();
    if (isStrict || isByCause) {
      replay.awaitRest(UNKNOWN_THREADS_MS, () -> false, () -> departureOf(use).isEmpty());
      var problem = departureOf(use);
      if (problem.isPresent()) {
        throw stop(
            use.id.label(),
            problem.get() + (isByCause ? ". " + CAUSE : "") + ". Then retry the run");
      }
    } else {
      doubtful.add(use);
      if (replay.branches.isEmpty() && !replay.hasOwnThreads) {
        warnOfDepartures();
      }
    }
  }

  private Optional<String> departureOf(Replay.Use use) {
    return replay
        .past
        .departureOf(use.id, use.place)
        .map(
            other ->
                "It is new, but this run has passed its place, and went on with "
                    + other.label()
                    + ". Guard a change of the code with job.patched, and put into steps whatever the handler may find changed");
  }

  /** Called when the handler has asked for all that it wants from the journal. */
  void warnOfDepartures() {
    for (var use : doubtful) {
      departureOf(use)
          .ifPresent(
              problem ->
                  warnOnce("worker-replay-departed", "check " + use.id.label() + ". " + problem));
    }
    doubtful.clear();
  }

  private void checkShift() {
    var proven = watch.proven();
    if (proven.isPresent()) {
      throw stop("the checkpoint '" + proven.get() + "'", SHIFTED);
    }
    watch
        .suspected()
        .ifPresent(
            name ->
                warnOnce(
                    "worker-checkpoint-shift", "check the checkpoint '" + name + "'. " + SHIFTED));
  }

  /** The handler has thrown this, or returned if it is null. */
  void checkEnd(Throwable thrown) {
    var next = replay.past.next();
    if (thrown != null && journal.session.options.isDry && next.isPresent()) {
      throw stop(
          "the end of the handler",
          "It threw before it reached " + next.get().label() + ": " + JobFailure.textOf(thrown));
    }
    if (thrown == null || thrown instanceof BpmnError) {
      if (hasReadCause.get() && next.isPresent()) {
        throw stop(
            "the end of the handler",
            "An earlier run went on with " + next.get().label() + ". " + CAUSE);
      }
      checkShift();
      warnOfDepartures();
    }
    if (journal.session.options.isDry) {
      throw endDryRun();
    }
  }

  /**
   * The answer to a checkpoint that is not saved. One of a running step is that step's own
   * position.
   */
  Optional<Boolean> answerCheckpoint(Supplier<String> variables) {
    if (replay.hasRunningStep()) {
      return Optional.empty();
    }
    var isSuspect = watch.noteCheckpoint(variables);
    if (isStrict) {
      warnOnce(
          "worker-checkpoint-ignored",
          "checkpoint between steps not saved: a replay must begin as the first run did. Remove it, or move it into a step");
      return Optional.of(false);
    }
    // An earlier run has saved the checkpoint of this round.
    return isSuspect || journal.isUndoing ? Optional.of(true) : Optional.empty();
  }
}
