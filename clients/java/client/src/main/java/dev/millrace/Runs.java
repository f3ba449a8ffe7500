package dev.millrace;

import dev.millrace.contract.v1.CancelRunRequest;
import dev.millrace.contract.v1.RetryRunRequest;
import dev.millrace.contract.v1.RunRef;
import dev.millrace.contract.v1.SendToRunRequest;

/** Sends messages to runs, and cancels and retries them. It needs a Millrace broker. */
public final class Runs {
  private final MillraceClient client;

  Runs(MillraceClient client) {
    this.client = client;
  }

  /**
   * Adds a message to the mailbox of a run, where it stays until {@link Job#receive} takes it.
   * Retries of the call add no second one. A run that has ended as failed accepts the message too,
   * and can receive it if the run is retried.
   *
   * @param data what Jackson writes as an object, or null
   * @return the key of the run
   * @throws MillraceException with {@link ErrorCode#NOT_FOUND} if the run has ended or does not
   *     exist, and {@link ErrorCode#FAILED_PRECONDITION} if its mailbox is full
   */
  public long send(RunAddress run, String name, Object data) {
    return client.wire().sendToRun(message(run, name, data)).getKey();
  }

  /**
   * Sends to the open run with the id of this job. If there is none, the same command enqueues the
   * job.
   */
  public <O> JobRun<O> sendOrEnqueue(NewJob<O> job, String name, Object data) {
    var request =
        message(RunAddress.of(job.request.getType(), job.request.getId()), name, data)
            .setOrEnqueue(new Enqueuer(client).requestOf(job));
    request.getRefBuilder().setTenantId(request.getOrEnqueue().getTenantId());
    var answer = client.wire().sendToRun(request);
    return new JobRun<>(answer.getKey(), !answer.getEnqueued(), job.resultType);
  }

  /**
   * Cancels a run and what it has called, and has its steps undone. Returns false if there is no
   * open run.
   */
  public boolean cancel(RunAddress run) {
    return client.wire().cancelRun(CancelRunRequest.newBuilder().setRef(refOf(run))).hasRun();
  }

  /**
   * Retries a run now, and returns its key. A failed run continues after the steps recorded in its
   * journal. Any other run that has ended starts from the beginning.
   */
  public long retry(RunAddress run) {
    return retry(run, "");
  }

  /**
   * The same, but the first step or other operation with this name, and all later ones, run again.
   * For a step made through {@link Job#withKey}, the name is {@code name[key]}.
   */
  public long retry(RunAddress run, String fromStep) {
    var request = RetryRunRequest.newBuilder().setRef(refOf(run)).setFromStep(fromStep);
    return client.wire().retryRun(request).getRun().getKey();
  }

  private SendToRunRequest.Builder message(RunAddress run, String name, Object data) {
    return SendToRunRequest.newBuilder()
        .setRef(refOf(run))
        .setData(client.write(data, name, run.wire.getId()))
        .setNameUnderEdition(name);
  }

  private RunRef refOf(RunAddress run) {
    return run.wire.toBuilder().setTenantId(client.tenant(null)).build();
  }
}
