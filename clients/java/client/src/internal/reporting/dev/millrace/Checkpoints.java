package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.gateway.GatewayGrpc;
import dev.millrace.contract.gateway.SetVariablesRequest;
import dev.millrace.contract.v1.AttemptsGrpc;
import dev.millrace.contract.v1.SaveCheckpointRequest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Writes the checkpoints of one job: variables that its handler saves, so that a later attempt can
 * resume from them. They are written one at a time, and never after the job's outcome. With a lease
 * token, the broker refuses the write of a worker that has lost the job. Without one, as with
 * Zeebe, a checkpoint is a plain update of local variables.
 */
final class Checkpoints {
  /** Longest time to write one checkpoint. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The most calls for one checkpoint. An interrupt or a new lease token causes another call. */
  private static final int CALLS_MAX = 4;

  private final Session session;
  private final Held job;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile boolean isClosed;

  /** The JSON text of each variable that was saved. */
  private volatile Map<String, String> saved = Map.of();

  Checkpoints(Session session, Held job) {
    this.session = session;
    this.job = job;
  }

  /**
   * Returns whether the broker has the variables. A failure is logged.
   *
   * @param isLatest whether no other attempt has begun since that of the caller
   */
  boolean write(Json json, Object variables, BooleanSupplier isLatest) {
    lock.lock();
    try {
      var text = json.encode(variables);
      // Output emitted before a checkpoint must be stored first: a resumed attempt skips it.
      if (job.output != null) {
        job.output.flush();
      }
      if (!send(text, isLatest)) {
        return failed("expected to have the job, but it has ended or is lost");
      }
      remember(text);
      return true;
    } catch (MillraceException | IllegalArgumentException | CodecException e) {
      return failed(e.getMessage());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sends a checkpoint, and returns false if the caller may no longer write. It retries after an
   * interrupt, because a handler that is told to stop may still save its work.
   */
  private boolean send(String variables, BooleanSupplier isLatest) {
    var endsAt = System.nanoTime() + TIMEOUT.toNanos();
    var wasInterrupted = false;
    try {
      for (var calls = 1; ; calls++) {
        session.locked(job::checkLease);
        if (isClosed || !isLatest.getAsBoolean() || job.lost != null && job.lost != Lost.CLOSING) {
          // Another attempt may have the job, and newer checkpoints.
          return false;
        }
        wasInterrupted |= Thread.interrupted();
        var wire = job.wire;
        try {
          call(wire, variables, Duration.ofNanos(endsAt - System.nanoTime()));
          return true;
        } catch (MillraceException e) {
          if (!isWorthAnotherCall(wire, e) || calls == CALLS_MAX) {
            throw e;
          }
        }
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static boolean isFenced(ActivatedJob wire) {
    return !wire.getJobLeaseToken().isEmpty();
  }

  private void call(ActivatedJob wire, String variables, Duration limit) {
    if (isFenced(wire)) {
      var request =
          SaveCheckpointRequest.newBuilder()
              .setJobKey(wire.getKey())
              .setLeaseToken(wire.getJobLeaseToken())
              .setVariables(variables.isEmpty() ? "{}" : variables);
      if (job.loneStep.get() != null) {
        request.setInStep(true);
      }
      session.client.callOnce(AttemptsGrpc.getSaveCheckpointMethod(), request.build(), limit);
      return;
    }
    var request =
        SetVariablesRequest.newBuilder()
            .setElementInstanceKey(wire.getElementInstanceKey())
            .setVariables(variables)
            .setLocal(true);
    session.client.callOnce(GatewayGrpc.getSetVariablesMethod(), request.build(), limit);
  }

  private boolean isWorthAnotherCall(ActivatedJob wire, MillraceException problem) {
    if (isFenced(wire) && problem.code() == ErrorCode.NOT_FOUND) {
      session.locked(() -> job.notFound(wire));
      return job.lost == null;
    }
    return Thread.currentThread().isInterrupted();
  }

  private void remember(String variables) {
    var merged = new LinkedHashMap<>(saved);
    merged.putAll(JsonMembers.of(variables));
    saved = merged;
  }

  /** Returns these variables as the broker would send them after the checkpoints. */
  String addTo(String variables) {
    if (saved.isEmpty()) {
      return variables;
    }
    var members = JsonMembers.of(variables);
    members.putAll(saved);
    return JsonMembers.text(members);
  }

  /** Refuses later checkpoints, and waits for one that is under way. */
  void close() {
    isClosed = true;
    lock.lock();
    lock.unlock();
  }

  private boolean failed(String problem) {
    session
        .warn("worker-progress-failed")
        .addKeyValue("type", job.wire.getType())
        .addKeyValue("jobKey", job.wire.getKey())
        .addKeyValue("error", problem)
        .log("checkpoint not written");
    return false;
  }
}
