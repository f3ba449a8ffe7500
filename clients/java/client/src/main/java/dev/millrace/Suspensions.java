package dev.millrace;

import dev.millrace.contract.v1.ResumeJobTypeRequest;
import dev.millrace.contract.v1.ResumeProcessInstanceRequest;
import dev.millrace.contract.v1.ResumeProcessRequest;
import dev.millrace.contract.v1.SuspendJobTypeRequest;
import dev.millrace.contract.v1.SuspendProcessInstanceRequest;
import dev.millrace.contract.v1.SuspendProcessRequest;
import dev.millrace.contract.v1.SuspensionsGrpc;

/**
 * Suspends and resumes process instances, processes and job types. Timers, messages, signals and
 * the outcomes of running jobs are kept until the resume. Those who see a suspension see its
 * reason, of at most 1,000 characters. Only Millrace can suspend, from feature level 2. {@link
 * MillraceClient#suspensions()} returns it.
 */
public final class Suspensions {
  private final MillraceClient client;
  private final String tenantId;

  Suspensions(MillraceClient client, String tenantId) {
    this.client = client;
    this.tenantId = tenantId;
  }

  /**
   * Suspends an instance and all that it has called.
   *
   * @throws MillraceException with {@link ErrorCode#NOT_FOUND} if it does not run, and with {@link
   *     ErrorCode#FAILED_PRECONDITION} if it is suspended already
   */
  public void suspendInstance(long key, String reason) {
    var request = SuspendProcessInstanceRequest.newBuilder().setProcessInstanceKey(key);
    client.call(
        SuspensionsGrpc.getSuspendProcessInstanceMethod(), request.setReason(reason).build());
  }

  /**
   * Ends the suspension of an instance.
   *
   * @throws MillraceException with {@link ErrorCode#FAILED_PRECONDITION} if it has none of its own
   */
  public void resumeInstance(long key) {
    var request = ResumeProcessInstanceRequest.newBuilder().setProcessInstanceKey(key);
    client.call(SuspensionsGrpc.getResumeProcessInstanceMethod(), request.build());
  }

  /**
   * Suspends the instances of all versions of a process, also those that begin later. Returns false
   * if it was suspended already.
   *
   * @throws MillraceException with {@link ErrorCode#NOT_FOUND} if it is not deployed
   */
  public boolean suspendProcess(String processId, String reason) {
    var request = SuspendProcessRequest.newBuilder().setProcessId(processId).setTenantId(tenantId);
    request.setReason(reason);
    return client.call(SuspensionsGrpc.getSuspendProcessMethod(), request.build()).getChanged();
  }

  /** Ends the suspension of a process. Returns false if it had none. */
  public boolean resumeProcess(String processId) {
    var request = ResumeProcessRequest.newBuilder().setProcessId(processId).setTenantId(tenantId);
    return client.call(SuspensionsGrpc.getResumeProcessMethod(), request.build()).getChanged();
  }

  /** Stops the activation of the jobs of a type. Returns false if it was suspended already. */
  public boolean suspendJobType(String jobType, String reason) {
    var request = SuspendJobTypeRequest.newBuilder().setJobType(jobType).setTenantId(tenantId);
    request.setReason(reason);
    return client.call(SuspensionsGrpc.getSuspendJobTypeMethod(), request.build()).getChanged();
  }

  /** Ends the suspension of a job type. Returns false if it had none. */
  public boolean resumeJobType(String jobType) {
    var request = ResumeJobTypeRequest.newBuilder().setJobType(jobType).setTenantId(tenantId);
    return client.call(SuspensionsGrpc.getResumeJobTypeMethod(), request.build()).getChanged();
  }
}
