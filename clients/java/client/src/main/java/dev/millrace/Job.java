package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The work at one element of a process instance. */
public final class Job {
  /** Has the id of a job that has moved. */
  private static final String ID_HEADER = "millrace:jobId";

  /** Hidden from handlers. */
  private static final List<String> BROKER_HEADERS =
      List.of(ID_HEADER, "millrace:attempt", "millrace:backoff", "millrace:journal");

  private final ActivatedJob wire;
  private final Json json;
  private final Map<String, String> headers;

  /** Null for a job that a test has made. */
  private final Run run;

  /** Null for the job that interceptors get. */
  private final Run.Attempt attempt;

  /** Somebody has asked whether the work has to stop, and so may ask again. */
  volatile boolean isWatched;

  Job(ActivatedJob wire, Json json, Run run) {
    this(wire, json, visible(headersOf(wire, json)), run, null);
  }

  private Job(
      ActivatedJob wire, Json json, Map<String, String> headers, Run run, Run.Attempt attempt) {
    this.wire = wire;
    this.json = json;
    this.headers = headers;
    this.run = run;
    this.attempt = attempt;
  }

  private static Map<String, String> headersOf(ActivatedJob wire, Json json) {
    var text = wire.getCustomHeaders();
    return text.length() <= "{}".length() ? Map.of() : json.read(text, Map.class);
  }

  private static Map<String, String> visible(Map<String, String> headers) {
    if (headers != null && !headers.isEmpty()) {
      BROKER_HEADERS.forEach(headers::remove);
    }
    return headers;
  }

  /** The job for one call of the handler. What that does to it, the next one does not see. */
  Job forAttempt(Run owner, Run.Attempt call, String variables) {
    var own =
        variables.equals(variables()) ? wire : wire.toBuilder().setVariables(variables).build();
    var copy = headers == null || headers.isEmpty() ? headers : new LinkedHashMap<>(headers);
    return new Job(own, json, copy, owner, call);
  }

  /**
   * A job with these variables and nothing else, for the test of a handler.
   *
   * @param type the job type
   */
  public static Job withVariables(String type, Object variables) {
    var json = new Json(Json.defaultMapper());
    var wire = ActivatedJob.newBuilder().setType(type).setVariables(json.write(variables));
    return new Job(wire.setRetries(3).build(), json, null);
  }

  /** The key of the job. It changes when the process instance moves; {@link #id()} does not. */
  public long key() {
    return wire.getKey();
  }

  /**
   * The idempotency key of the job: its first key in decimal digits. It stays the same when the job
   * comes again, also from another partition or cluster.
   */
  public String id() {
    var id =
        wire.getCustomHeaders().contains(ID_HEADER) ? headersOf(wire, json).get(ID_HEADER) : null;
    return id == null || id.isEmpty() ? Long.toString(key()) : id;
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
   * Why the handler has to stop, or null while it may go on. A handler that computes for long asks
   * here, because an interrupt does not reach it. Once this is set, neither what the handler
   * returns nor what it throws counts.
   *
   * <p>For an interceptor, an exception from the handler is a failure only if this is null. It is
   * after a time-out, so that the interceptor can retry.
   */
  public Lost lost() {
    if (run == null) {
      return null;
    }
    return isTimedOut() ? Lost.LEASE_ENDED : run.lost();
  }

  /**
   * Whether the {@linkplain TaskOptions#timeout timeout} of this attempt has passed. {@link
   * #lost()} then is {@link Lost#LEASE_ENDED}, but checkpoints are still saved.
   */
  public boolean isTimedOut() {
    isWatched = true;
    return run != null && run.isTimedOut(attempt);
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
    return run == null || run.progress(attempt, variables);
  }

  /** The job of an interceptor equals those that the handler gets for its attempts. */
  @Override
  public boolean equals(Object other) {
    return this == other || run != null && other instanceof Job job && run.equals(job.run);
  }

  @Override
  public int hashCode() {
    return System.identityHashCode(run == null ? this : run);
  }

  @Override
  public String toString() {
    return "Job " + key() + " of type " + type();
  }
}
