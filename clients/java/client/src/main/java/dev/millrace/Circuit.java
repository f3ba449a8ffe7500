package dev.millrace;

import dev.millrace.Counts.Ending;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/** The state of the {@link CircuitBreaker} of one job type. The session locks it. */
final class Circuit {
  private enum State {
    CLOSED,
    OPEN,
    HALF_OPEN,
    TRYING
  }

  private final Session session;
  private final CircuitBreaker settings;
  private final Runnable onChange;

  /** Whether each of the latest jobs has failed. */
  private final Queue<Boolean> recent = new ArrayDeque<>();

  private State state = State.CLOSED;
  private long trialKey;

  Circuit(Session session, CircuitBreaker settings, Runnable onChange) {
    this.session = session;
    this.settings = settings;
    this.onChange = onChange;
  }

  boolean wantsJobs() {
    return state == State.CLOSED || state == State.HALF_OPEN;
  }

  void begin(Held job) {
    if (state == State.HALF_OPEN) {
      trialKey = job.wire.getKey();
      moveTo(State.TRYING);
    }
  }

  void settled(Held job, Ending how) {
    var hasFailed = how == Ending.FAILED;
    var isAnswer =
        hasFailed || how == Ending.COMPLETED || how == Ending.ERROR_THROWN || how == Ending.LATER;
    if (state == State.CLOSED && isAnswer) {
      count(job, hasFailed);
    } else if (state == State.TRYING && job.wire.getKey() == trialKey) {
      if (hasFailed) {
        open(job);
      } else if (isAnswer) {
        session.about(job, session.info("worker-circuit-closed")).log("the trial has succeeded");
        moveTo(State.CLOSED);
      } else {
        moveTo(State.HALF_OPEN);
      }
    }
  }

  private void count(Held job, boolean hasFailed) {
    recent.add(hasFailed);
    if (recent.size() > settings.window()) {
      recent.remove();
    }
    if (recent.size() >= settings.volume()
        && (double) Collections.frequency(recent, true) / recent.size()
            >= settings.failureRatio()) {
      open(job);
    }
  }

  private void open(Held job) {
    var openMs = settings.openFor().toMillis();
    session
        .about(job, session.warn("worker-circuit-open"))
        .addKeyValue("nextTryInMs", openMs)
        .log("too many jobs fail: the job type is paused");
    recent.clear();
    moveTo(State.OPEN);
    session.timer.schedule(
        () -> session.locked(() -> moveTo(State.HALF_OPEN)), openMs, TimeUnit.MILLISECONDS);
  }

  private void moveTo(State next) {
    state = next;
    onChange.run();
  }
}
