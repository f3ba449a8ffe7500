package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import java.lang.reflect.Type;
import java.util.Map;

/** The work at one element of a process instance. */
public final class Job {
  private final ActivatedJob wire;
  private final Json json;
  private final Held held;
  private final Checkpoints checkpoints;
  private final Map<String, String> headers;

  Job(ActivatedJob wire, Json json, Held held, Checkpoints checkpoints) {
    this.wire = wire;
    this.json = json;
    this.held = held;
    this.checkpoints = checkpoints;
    var text = wire.getCustomHeaders();
    this.headers = text.length() <= "{}".length() ? Map.of() : json.read(text, Map.class);
  }

  /**
   * A job with these variables and nothing else, for the test of a handler.
   *
   * @param type the job type
   */
  public static Job withVariables(String type, Object variables) {
    var json = new Json(Json.defaultMapper());
    var wire = ActivatedJob.newBuilder().setType(type).setVariables(json.write(variables));
    return new Job(wire.setRetries(3).build(), json, null, null);
  }

  /** The key of the job. It stays the same when the job comes again. */
  public long key() {
    return wire.getKey();
  }

  /** The job type. */
  public String type() {
    return wire.getType();
  }

  /** Attempts that are left, this one included. */
  public int retries() {
    return wire.getRetries();
  }

  /** The variables that the element sees, as the text of a JSON object. */
  public String variables() {
    return wire.getVariables().isEmpty() ? "{}" : wire.getVariables();
  }

  /**
   * The variables as this type. Those of another type will not fit the next time either, so the
   * error is a permanent {@link JobFailure}.
   */
  public <T> T variables(Type type) {
    try {
      return json.read(wire.getVariables(), type);
    } catch (IllegalArgumentException e) {
      throw JobFailure.permanent(e);
    }
  }

  /** The task headers of the model. */
  public Map<String, String> headers() {
    return headers;
  }

  /** The id of the process in the model. */
  public String processId() {
    return wire.getBpmnProcessId();
  }

  /** The version of the process. */
  public int processVersion() {
    return wire.getProcessDefinitionVersion();
  }

  /** The id of the element in the model. */
  public String elementId() {
    return wire.getElementId();
  }

  /** The key of the process instance. */
  public long processInstanceKey() {
    return wire.getProcessInstanceKey();
  }

  /** The key of the element instance, which is the scope of local variables. */
  public long elementInstanceKey() {
    return wire.getElementInstanceKey();
  }

  /** The tenant of the process instance. */
  public String tenantId() {
    return wire.getTenantId();
  }

  /**
   * Why the job is not this worker's any more, or null while it is. A handler that computes for
   * long asks here, because an interrupt does not reach it.
   */
  public Lost lost() {
    return held == null ? null : held.lost;
  }

  /**
   * Saves a checkpoint: variables local to the element, which the next attempt of the job finds
   * among its own. It returns when the broker has them, after 10 s at most. For a job that a test
   * has made, it does nothing.
   *
   * @return false if they were not written. That is logged as {@code worker-progress-failed}, and
   *     does not fail the job
   */
  public boolean progress(Object variables) {
    return checkpoints == null || checkpoints.write(variables);
  }

  @Override
  public String toString() {
    return "Job " + key() + " of type " + type();
  }
}
