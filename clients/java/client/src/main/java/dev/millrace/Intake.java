package dev.millrace;

import dev.millrace.Counts.Ending;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Whether the jobs of one type are wanted, and whether they can come. The session locks its
 * changes.
 */
final class Intake {
  private static final String OPENING = "has not opened yet";

  private final Session session;
  private final Optional<Circuit> circuit;

  /** Why its source brings no jobs; empty if it does. */
  private final AtomicReference<String> problem = new AtomicReference<>(OPENING);

  private boolean isPaused;

  /** Ends when jobs are no longer wanted. */
  private volatile Stop wanted = new Stop();

  /** Ends when they are wanted again. */
  private Stop unwanted = new Stop();

  Intake(Session session) {
    this.session = session;
    this.circuit =
        Optional.ofNullable(session.options.circuitBreaker)
            .map(settings -> new Circuit(session, settings, this::update));
  }

  boolean isWanted() {
    return !wanted.isDone();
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
      wanted = new Stop();
      unwanted.now();
    } else {
      unwanted = new Stop();
      wanted.now();
    }
    session.streams.forEach(OpenStream::followIntakes);
  }

  /** Returns whether the handler of this job may begin. */
  boolean admit(Held job) {
    if (!isWanted()) {
      return false;
    }
    circuit.ifPresent(one -> one.begin(job));
    return true;
  }

  void settled(Held job, Ending how) {
    circuit.ifPresent(one -> one.settled(job, how));
  }

  /**
   * Runs a source anew after each pause, until the stop. The source must run until its own stop.
   */
  void serve(Stop stop, Consumer<Stop> source) {
    while (!stop.isDone()) {
      boolean runs;
      Stop phase;
      session.lock.lock();
      try {
        runs = isWanted();
        phase = runs ? wanted : unwanted;
      } finally {
        session.lock.unlock();
      }
      try (var part = phase.child()) {
        Runnable end = part.stop::now;
        stop.onStop(end);
        try {
          if (runs) {
            source.accept(part.stop);
          } else {
            part.stop.pause(Long.MAX_VALUE);
          }
        } finally {
          stop.forget(end);
        }
      }
    }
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
