package dev.millrace;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Lets a step run again whose failure is in the journal, but has ended the attempt after all.
 * Callers hold the lock of the journal.
 */
final class Reruns {
  /** Causes and suppressed exceptions that are searched for failed steps, at most. */
  private static final int SEARCHED_MAX = 10_000;

  private final Replay replay;
  private final Map<Throwable, Entries.Id> steps = new IdentityHashMap<>();
  private final List<Entries.Id> interrupted = new ArrayList<>();

  Reruns(Replay replay) {
    this.replay = replay;
  }

  /** The handler gets this for a step that only the attempts of the job repeat. */
  void note(Throwable error, Entries.Id step) {
    steps.put(error, step);
  }

  void noteInterrupted(Entries.Id step) {
    interrupted.add(step);
  }

  /** Writes the marks for what the handler has thrown. Returns whether that itself has got one. */
  boolean mark(Throwable thrown) {
    if (thrown instanceof BpmnError
        || thrown instanceof JobFailure known && known.retries != null) {
      return false;
    }
    // Without strict steps only a person may repeat a step, since the handler may have undone
    // others.
    var mayRepeat =
        replay.checks.isStrict
            || replay.journal.job.wire.getRetries() <= 1
            || thrown instanceof StepFailed failed && failed.isFinal;
    var first = Integer.MAX_VALUE;
    for (var part : partsOf(thrown)) {
      var isTimeout = part instanceof TimeoutException && !interrupted.isEmpty();
      var step = isTimeout ? interrupted.get(interrupted.size() - 1) : steps.get(part);
      var position = positionOf(step);
      if (position >= 0 && (mayRepeat || !(part instanceof StepFailed))) {
        mark(step);
        first = Math.min(first, position);
      }
    }
    // A pool that is shut down after a failure interrupts its other steps.
    for (var step : interrupted) {
      if (positionOf(step) > first) {
        mark(step);
      }
    }
    return positionOf(steps.get(thrown)) >= 0;
  }

  private static List<Throwable> partsOf(Throwable thrown) {
    var parts = new ArrayList<>(List.of(thrown));
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (var index = 0; index < Math.min(parts.size(), SEARCHED_MAX); index++) {
      var part = parts.get(index);
      var cause = Stream.ofNullable(part instanceof StepFailed ? null : part.getCause());
      Stream.concat(cause, Arrays.stream(part.getSuppressed()))
          .filter(seen::add)
          .forEach(parts::add);
    }
    return parts;
  }

  /** -1 unless the journal has a failure of the step. */
  private int positionOf(Entries.Id step) {
    return step != null && replay.past.hasFailed(step) ? replay.journal.get(step).position() : -1;
  }

  private void mark(Entries.Id step) {
    var position = positionOf(step);
    replay.writer.add(EntryNames.rerunMark(position).named(Entries.sleep(Duration.ZERO)));
    replay.writer.failedSteps.add(EntryNames.rerun(step.name(), position));
  }
}
