package dev.millrace;

import dev.millrace.contract.v1.EnqueueJobRequest;
import dev.millrace.contract.v1.JobOptions;
import java.time.Duration;

/**
 * A job to enqueue, call or schedule. {@link JobDefinition#job} makes one with a typed result.
 *
 * @param <O> the type of its result
 */
public final class NewJob<O> {
  final EnqueueJobRequest.Builder request = EnqueueJobRequest.newBuilder();
  final Object input;
  final Class<O> resultType;

  NewJob(String type, Object input, Class<O> resultType, JobOptions options) {
    request.setType(type).setOptions(options);
    this.input = input;
    this.resultType = resultType;
  }

  /** A job of this type, whose result is read as a map. The input may be null. */
  public static NewJob<Object> of(String type, Object input) {
    return new NewJob<>(type, input, Object.class, JobOptions.getDefaultInstance());
  }

  /** While a run of this type has the id, enqueuing gives that run, and starts nothing. */
  public NewJob<O> id(String id) {
    request.setId(id);
    return this;
  }

  /** How long the id stays taken after the end of the run. Default: 24 hours. */
  public NewJob<O> keepId(Duration time) {
    request.setKeepIdMs(time.toMillis());
    return this;
  }

  /** The time until workers get the job. Default: none. */
  public NewJob<O> delay(Duration time) {
    request.setDelayMs(time.toMillis());
    return this;
  }

  /** Needs an id. The job waits so long; another with its id replaces it, and waits anew. */
  public NewJob<O> debounce(Duration time) {
    request.setDebounceMs(time.toMillis());
    return this;
  }

  /** Attempts before an incident. Default: 20. */
  public NewJob<O> attempts(int attempts) {
    request.getOptionsBuilder().setAttempts(attempts);
    return this;
  }

  /** The wait after a failure, which doubles. Default: from 1 s to 1 hour. */
  public NewJob<O> backoff(Duration from, Duration to) {
    request.getOptionsBuilder().setBackoffFromMs(from.toMillis()).setBackoffToMs(to.toMillis());
    return this;
  }

  /** Jobs of a type with a higher number are served first. Default: 0. */
  public NewJob<O> priority(int priority) {
    request.getOptionsBuilder().setPriority(priority);
    return this;
  }
}
