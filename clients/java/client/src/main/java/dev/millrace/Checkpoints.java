package dev.millrace;

import dev.millrace.contract.gateway.GatewayGrpc;
import dev.millrace.contract.gateway.SetVariablesRequest;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;

/** Writes the checkpoints of one job: one at a time, and none after its outcome. */
final class Checkpoints {
  /** Longest time to write one checkpoint. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Session session;
  private final Held job;
  private final ReentrantLock lock = new ReentrantLock();
  private boolean isClosed;

  Checkpoints(Session session, Held job) {
    this.session = session;
    this.job = job;
  }

  /** Returns whether the broker has the variables. A failure is logged. */
  boolean write(Object variables) {
    lock.lock();
    // A handler that the stop of the worker has interrupted may still save its work.
    var wasInterrupted = job.lost == Lost.CLOSING && Thread.interrupted();
    try {
      if (isClosed || (job.lost != null && job.lost != Lost.CLOSING)) {
        // Another worker may have the job, and newer checkpoints.
        return failed("expected to have the job, but it has ended or is lost");
      }
      var request =
          SetVariablesRequest.newBuilder()
              .setElementInstanceKey(job.wire.getElementInstanceKey())
              .setVariables(session.client.json.write(variables))
              .setLocal(true);
      session.client.callOnce(GatewayGrpc.getSetVariablesMethod(), request.build(), TIMEOUT);
      return true;
    } catch (MillraceException | IllegalArgumentException e) {
      return failed(e.getMessage());
    } finally {
      lock.unlock();
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Waits for a checkpoint that is under way, and refuses later ones. */
  void close() {
    lock.lock();
    isClosed = true;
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
