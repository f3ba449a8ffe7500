package dev.millrace;

import dev.millrace.contract.v1.CallEntry;
import dev.millrace.contract.v1.EntryFailure;
import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.SleepEntry;
import dev.millrace.contract.v1.StepEntry;
import dev.millrace.contract.v1.WaitEntry;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;

/** Makes the entries of a journal from what a handler gives, and reads them for it. */
final class Entries {
  static final String BPMN_ERROR = "BpmnError";
  private static final String NON_RETRYABLE = "NonRetryable";
  private static final int NAME_MAX = 256;

  /** What identifies an entry. */
  record Id(EntryKind kind, String name, int occurrence) {
    NewEntry named(NewEntry.Builder entry) {
      return entry.setName(name).setOccurrence(occurrence).build();
    }
  }

  private Entries() {}

  static void checkName(String name) {
    if (name == null
        || name.isEmpty()
        || name.length() > NAME_MAX
        || !StandardCharsets.UTF_8.newEncoder().canEncode(name)) {
      throw new IllegalArgumentException(
          "expected a name of 1 to " + NAME_MAX + " valid characters");
    }
  }

  static NewEntry.Builder sleep(Duration time) {
    return NewEntry.newBuilder()
        .setSleep(SleepEntry.newBuilder().setDurationMs(Math.max(0, time.toMillis())));
  }

  static NewEntry.Builder sleep(Instant end) {
    return NewEntry.newBuilder()
        .setSleep(SleepEntry.newBuilder().setUntilMs(Math.max(0, end.toEpochMilli())));
  }

  static NewEntry.Builder waitFor(String message, String correlationKey, Duration timeout) {
    var wait =
        WaitEntry.newBuilder()
            .setMessageName(message)
            .setCorrelationKey(
                Objects.requireNonNull(correlationKey, "expected a correlation key"));
    if (timeout != null) {
      wait.setTimeoutMs(Math.max(0, timeout.toMillis()));
    }
    return NewEntry.newBuilder().setWait(wait);
  }

  static NewEntry.Builder call(Json json, NewJob<?> job) {
    var wire = job.request;
    if (!wire.getId().isEmpty() || wire.getDelayMs() != 0 || wire.getDebounceMs() != 0) {
      throw new IllegalArgumentException(
          "expected a called job without id, delay and debounce. Sleep before the call, or enqueue the job in a step");
    }
    var options = wire.getOptions();
    if (options.hasAttempts() && options.getAttempts() < 1) {
      throw new IllegalArgumentException("expected at least 1 attempt");
    }
    return NewEntry.newBuilder()
        .setCall(
            CallEntry.newBuilder()
                .setJobType(wire.getType())
                .setVariables(json.encodeCall(job.input))
                .setAttempts(options.getAttempts())
                .setBackoffFromMs(options.getBackoffFromMs())
                .setBackoffToMs(options.getBackoffToMs())
                .setPriority(options.getPriority()));
  }

  static NewEntry.Builder callProcess(Json json, String processId, Object variables) {
    return NewEntry.newBuilder()
        .setCall(
            CallEntry.newBuilder()
                .setProcessId(processId)
                .setVariables(json.encodeCall(variables)));
  }

  static StepEntry.Builder result(Json json, Object value) {
    return StepEntry.newBuilder().setValue(json.encodeResult(value));
  }

  static StepEntry.Builder failure(Json json, Exception thrown) {
    var step = StepEntry.newBuilder();
    var failure =
        EntryFailure.newBuilder()
            .setType(thrown.getClass().getSimpleName())
            .setMessage(Outcomes.shortened(JobFailure.textOf(thrown)));
    if (thrown instanceof BpmnError error) {
      failure
          .setType(BPMN_ERROR)
          .setCode(error.getCode())
          .setMessage(Outcomes.shortened(error.getText()));
      step.setValue(json.encodeAsResult(error.getVariables()));
    } else if (thrown instanceof JobFailure known && known.retries != null
        || thrown instanceof CodecException coded && coded.isFinal()) {
      failure.setType(NON_RETRYABLE);
    } else if (thrown instanceof MillraceException refusal) {
      failure.setCode(refusal.code().name());
    } else if (thrown instanceof StepFailed inner) {
      failure.setType(inner.getType()).setCode(inner.getCode()).setMessage(inner.getMessage());
    }
    if (failure.getType().isEmpty()) {
      failure.setType("Exception");
    }
    return step.setFailure(failure.setMessage(json.redact(failure.getMessage())));
  }

  static boolean endsTries(EntryFailure failure) {
    return BPMN_ERROR.equals(failure.getType()) || NON_RETRYABLE.equals(failure.getType());
  }

  /** The value of an entry; null if it has none. */
  static <T> T valueOf(Json json, JournalEntry entry, Type type) {
    var isNothing = entry.getValue().isEmpty() && entry.getKind() != EntryKind.ENTRY_KIND_CALL;
    return isNothing || Void.class.equals(type) ? null : json.decode(entry.getValue(), type);
  }

  /** What the handler gets for a failure. Without a cause, the failure is from the journal. */
  static RuntimeException errorOf(
      Json json, String name, EntryFailure failure, String value, Exception cause) {
    if (BPMN_ERROR.equals(failure.getType())) {
      Object variables = value.isEmpty() ? null : json.decode(value, Map.class);
      return new BpmnError(failure.getCode(), failure.getMessage(), variables);
    }
    return new StepFailed(name, failure, cause, cause == null);
  }
}
