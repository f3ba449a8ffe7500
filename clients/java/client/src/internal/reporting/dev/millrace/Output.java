package dev.millrace;

import dev.millrace.contract.gateway.FailJobRequest;
import dev.millrace.contract.gateway.GatewayGrpc;
import dev.millrace.contract.v1.EmitOutputRequest;
import dev.millrace.contract.v1.EmittedOutput;
import dev.millrace.contract.v1.ProgressGrpc;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Sends the output that one job's handler streams with {@code emit} to the broker, in order and in
 * batches, with one call at a time.
 *
 * <p>Each output has a "repetition" number. It rises when the handler is called again or a durable
 * step is retried, so that readers can tell that code has run again. See "Output" in
 * docs/reference/worker-protocol.md.
 */
final class Output {
  /** Limits one call. With a full call queued, {@link #add} waits. */
  private static final int BATCH_BYTES_MAX = 256 * 1024;

  /** The most calls for one batch once the worker is shutting down. */
  private static final int CLOSING_CALLS_MAX = 3;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String NO_OUTPUT =
      "expected a Millrace broker for emit, but this one keeps no output";
  private static final ScopedValue<Try> CURRENT = ScopedValue.newInstance();

  /** One try of a step. All its tries have the same id. */
  private static final class Try {
    private final String id;

    /** The repetition of this try's output; -1 until it emits. */
    private int repetition = -1;

    private Try(String id) {
      this.id = id;
    }
  }

  private final Session session;
  private final Held job;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition advanced = lock.newCondition();
  private final Deque<EmittedOutput> queue = new ArrayDeque<>();
  private final Map<String, Integer> ofStep = new HashMap<>();
  private int queuedBytes;

  /** How many outputs were added. {@code offset} counts those that are stored or dropped. */
  private int added;

  private int offset;
  private String failure;

  /**
   * The call of the handler that has last emitted. {@code ofAttempt} is its repetition, and {@code
   * highest} is the highest repetition so far, including those of steps.
   */
  private Run.Attempt attempt;

  private int ofAttempt;
  private int highest = -1;

  Output(Session session, Held job) {
    this.session = session;
    this.job = job;
    this.failure = job.wire.getJobLeaseToken().isEmpty() ? NO_OUTPUT : null;
  }

  /** Runs one try of a step, so that what this thread emits meanwhile belongs to the step. */
  static <T> T asTry(String id, Callable<T> code) throws Exception {
    return ScopedValue.where(CURRENT, new Try(id)).call(code::call);
  }

  static boolean isInStep() {
    return CURRENT.isBound();
  }

  /** Builds an output, and throws if the broker would refuse its name or size. */
  static EmittedOutput.Builder checked(Json json, String name, Object data) {
    if (name.isEmpty() || name.codePointCount(0, name.length()) > Bounds.OUTPUT_NAME_LENGTH_MAX) {
      throw JobFailure.permanent(
          "expected a name of 1 to " + Bounds.OUTPUT_NAME_LENGTH_MAX + " characters for emit");
    }
    var text = JobFailure.unlessBadArgument(() -> json.encode(data));
    var bytes = text.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > Bounds.OUTPUT_BYTES_MAX) {
      throw JobFailure.permanent(
          "expected at most %d bytes in the output '%s', but it has %d: emit it in parts"
              .formatted(Bounds.OUTPUT_BYTES_MAX, name, bytes));
    }
    var output = EmittedOutput.newBuilder().setName(json.redact(name)).setData(text);
    if (isInStep()) {
      // A step's id is JOB_ID:NAME:OCCURRENCE.
      var id = CURRENT.get().id;
      var step = id.substring(id.indexOf(':') + 1, id.lastIndexOf(':'));
      output.setStep(Journal.hiddenName(json.texts(), step));
    }
    return output;
  }

  void add(EmittedOutput.Builder output, Run.Attempt from) {
    lock.lock();
    try {
      if (failure == null) {
        queue.add(
            output
                .setRepetition(Math.min(Bounds.OUTPUT_REPETITION_MAX, repetitionOf(from)))
                .build());
        queuedBytes += queue.getLast().getSerializedSize();
        added++;
        if (added == offset + 1) {
          session.threads.execute(this::sendAll);
        }
        if (offset == 0
            || queue.size() >= Bounds.OUTPUTS_PER_CALL_MAX
            || queuedBytes >= BATCH_BYTES_MAX) {
          flush();
        }
      }
      if (failure != null) {
        throw JobFailure.permanent(failure);
      }
    } finally {
      lock.unlock();
    }
  }

  private int repetitionOf(Run.Attempt from) {
    if (!from.equals(attempt)) {
      attempt = from;
      highest++;
      ofAttempt = highest;
    }
    var current = isInStep() ? CURRENT.get() : null;
    if (current != null && current.repetition < 0) {
      current.repetition = Math.max(ofAttempt, ofStep.getOrDefault(current.id, -1) + 1);
      ofStep.put(current.id, current.repetition);
      highest = Math.max(highest, current.repetition);
    }
    return current == null ? ofAttempt : current.repetition;
  }

  /** Waits until all output so far is stored or dropped. Sending stops when the lease ends. */
  void flush() {
    lock.lock();
    try {
      var count = added;
      while (offset < count) {
        advanced.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  private void sendAll() {
    var hasMore = true;
    while (hasMore) {
      var request = take();
      var refusal = send(request);
      if (refusal != null && request.getOffset() > 0) {
        stopJob(refusal);
      }
      lock.lock();
      try {
        failure = refusal;
        offset = refusal == null ? offset + request.getOutputsCount() : added;
        hasMore = offset < added;
        if (!hasMore) {
          queue.clear();
        }
        advanced.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  private EmitOutputRequest.Builder take() {
    lock.lock();
    try {
      var request = EmitOutputRequest.newBuilder().setOffset(offset);
      var left = queuedBytes - BATCH_BYTES_MAX;
      while (!queue.isEmpty()
          && request.getOutputsCount() < Bounds.OUTPUTS_PER_CALL_MAX
          && queuedBytes > left) {
        queuedBytes -= queue.getFirst().getSerializedSize();
        request.addOutputs(queue.remove());
      }
      return request;
    } finally {
      lock.unlock();
    }
  }

  /** Repeats a call while the lease lasts. Returns why the broker refuses it, or null. */
  private String send(EmitOutputRequest.Builder request) {
    for (var calls = 1; mayCall(calls); calls++) {
      var wire = job.wire;
      request.setJobKey(wire.getKey()).setLeaseToken(wire.getJobLeaseToken());
      try {
        session.client.callOnce(ProgressGrpc.getEmitOutputMethod(), request.build(), TIMEOUT);
        return null;
      } catch (RuntimeException e) {
        var problem = MillraceException.of(e, "EmitOutput");
        if (problem.code() == ErrorCode.NOT_FOUND) {
          session.locked(() -> job.notFound(wire));
        } else if (problem.code() == ErrorCode.UNIMPLEMENTED || Journal.isFinal(problem)) {
          return refused(problem);
        } else {
          new Stop().pause(Backoff.afterMs(calls, problem.isUnsent()));
        }
      }
    }
    return null;
  }

  /**
   * Raises an incident after the broker has refused a later batch. The handler believes that this
   * output was stored, because {@code emit} has returned, so the job must not go on.
   */
  private void stopJob(String reason) {
    var wire = job.wire;
    var request =
        FailJobRequest.newBuilder()
            .setJobKey(wire.getKey())
            .setJobLeaseToken(wire.getJobLeaseToken())
            .setRetries(JobFailure.STOPPED)
            .setErrorMessage("output of the handler was not stored: " + reason);
    try {
      session.client.callOnce(GatewayGrpc.getFailJobMethod(), request.build(), TIMEOUT);
    } catch (RuntimeException ignored) {
      // The job runs again after its lease.
    }
    session.locked(() -> job.notFound(wire));
  }

  private boolean mayCall(int calls) {
    session.locked(job::checkLease);
    return job.lost == null || job.lost == Lost.CLOSING && calls <= CLOSING_CALLS_MAX;
  }

  private String refused(MillraceException problem) {
    var reason = problem.code() == ErrorCode.UNIMPLEMENTED ? NO_OUTPUT : problem.getMessage();
    session
        .about(job, session.warn("worker-output-refused"))
        .addKeyValue("error", reason)
        .log("output not stored");
    return reason;
  }
}
