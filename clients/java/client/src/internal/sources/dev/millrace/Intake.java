package dev.millrace;

import dev.millrace.Counts.Ending;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Whether the jobs of one type are wanted, and whether they can come. The session locks its
 * changes.
 */
final class Intake {
  private static final String OPENING = "has not opened yet";

  /**
   * A push stream outlasts a shorter pause. Only a cancellation ends it, and a job on its way then
   * stays leased to nobody.
   */
  private static final long LONG_PAUSE_MS = 1_000;

  private final Session session;
  private final Optional<Circuit> circuit;

  /** Why its source brings no jobs; empty if it does. */
  private final AtomicReference<String> problem = new AtomicReference<>(OPENING);

  private boolean isPaused;

  /** Ends when jobs are wanted again. */
  private volatile Stop unwanted = new Stop();

  private volatile Stop longPause = new Stop();
  private Future<?> pauseTimer;

  /** It runs with the session locked. */
  Runnable onResume = () -> {};

  Intake(Session session) {
    this.session = session;
    this.circuit =
        Optional.ofNullable(session.options.circuitBreaker)
            .map(settings -> new Circuit(session, settings, this::update));
    unwanted.now();
  }

  boolean isWanted() {
    return unwanted.isDone();
  }

  void setPaused(boolean isPaused) {
    this.isPaused = isPaused;
    update();
  }

  private void update() {
    var wants = !isPaused && circuit.map(Circuit::wantsJobs).orElse(true);
    if (wants == isWanted()) {
      return;
    }
    if (wants) {
      pauseTimer.cancel(false);
      if (longPause.isDone()) {
        longPause = new Stop();
      }
      unwanted.now();
      onResume.run();
    } else {
      unwanted = new Stop();
      pauseTimer =
          session.timer.schedule(
              () -> session.locked(this::noteLongPause), LONG_PAUSE_MS, TimeUnit.MILLISECONDS);
    }
    session.streams.forEach(OpenStream::followIntakes);
  }

  /** Returns whether the handler of this job may begin. */
  boolean admit(Held job) {
    return isWanted() && circuit.map(one -> one.admit(job)).orElse(true);
  }

  void settled(Held job, Ending how) {
    circuit.ifPresent(one -> one.settled(job, how));
  }

  private void noteLongPause() {
    if (!isWanted()) {
      longPause.now();
    }
  }

  /** Ends when the present or a later pause has become long. */
  Stop longPause() {
    return longPause;
  }

  /** Waits for the end of the present pause, if there is one. Returns false after the stop. */
  boolean awaitWanted(Stop stop) {
    if (!isWanted()) {
      try (var either = stop.or(unwanted)) {
        either.stop.pause(Long.MAX_VALUE);
      }
    }
    return !stop.isDone();
  }

  /** A long poll is answered late, so the first one counts once it has a connection. */
  void connected() {
    problem.compareAndSet(OPENING, "");
  }

  void served() {
    problem.set("");
  }

  void refused(String reason) {
    problem.set("is refused: " + reason);
  }

  /** Empty if its source is open or paused. */
  String problem() {
    return isWanted() ? problem.get() : "";
  }
}
