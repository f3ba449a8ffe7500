package dev.millrace;

import dev.millrace.contract.v1.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Calls the recorders and failure listeners of a worker. Their errors cost no job. */
final class Observers {
  /** What the listeners hear once the broker has it. */
  record Failure(Throwable error, boolean isFinal) {}

  private final Session session;
  private final List<JobRecorder> recorders;
  private final List<FailureListener> listeners;

  /** Failures whose listeners have not returned. The session locks it. */
  private int untold;

  Observers(Session session) {
    this.session = session;
    this.recorders = List.copyOf(session.options.recorders);
    this.listeners = List.copyOf(session.options.failureListeners);
  }

  void started(Task task) {
    tellRecorders(recorder -> recorder.started(task.type()));
  }

  /** The verdict is null if the handler has decided nothing. */
  void ended(Task task, Outcomes.Verdict verdict, long beganAt) {
    tellRecorders(
        recorder ->
            recorder.ended(
                task.type(), outcomeOf(verdict), Duration.ofNanos(System.nanoTime() - beganAt)));
  }

  private void tellRecorders(Consumer<JobRecorder> event) {
    for (var recorder : recorders) {
      try {
        event.accept(recorder);
      } catch (RuntimeException | Error e) { // NOPMD - A user's code must not stop the worker.
        session.error("worker-recorder-failed").setCause(e).log("a recorder has thrown");
      }
    }
  }

  private static String outcomeOf(Outcomes.Verdict verdict) {
    return switch (verdict == null ? Outcome.KindCase.GIVE_BACK : verdict.outcome().getKindCase()) {
      case COMPLETE -> "complete";
      case FAIL -> "fail";
      case THROW_ERROR -> "error";
      case EXTEND_LEASE -> "later";
      default -> "giveBack";
    };
  }

  /** The listeners keep a credit, so slow ones cannot pile up. The session is locked. */
  void failed(Held job) {
    if (listeners.isEmpty()) {
      return;
    }
    untold++;
    session.credits.overdraw(job.task);
    session.handlerThreads.execute(
        () -> {
          listeners.forEach(listener -> tell(listener, job));
          session.locked(
              () -> {
                untold--;
                session.credits.release(job.task);
                session.distribute();
              });
        });
  }

  private void tell(FailureListener listener, Held job) {
    try {
      var json =
          session
              .client
              .json
              .forTenant(job.wire.getTenantId())
              .forJob(job.wire.getVariables(), session.tasks.get(job.task).options().variables);
      listener.onFailure(new Job(job.wire, json, null), job.failure.error(), job.failure.isFinal());
    } catch (Exception | Error e) { // NOPMD - A user's code must not stop the worker.
      session
          .about(job, session.error("worker-on-failure"))
          .setCause(e)
          .log("onFailure has thrown");
    }
  }

  boolean isIdle() {
    return untold == 0;
  }
}
