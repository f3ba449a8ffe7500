package dev.millrace.testing;

import dev.millrace.contract.gateway.ActivateJobsRequest;
import dev.millrace.contract.gateway.ActivateJobsResponse;
import dev.millrace.contract.gateway.PublishMessageRequest;
import dev.millrace.contract.gateway.PublishMessageResponse;
import dev.millrace.contract.v1.AdvanceClockRequest;
import dev.millrace.contract.v1.AdvanceClockResponse;
import dev.millrace.contract.v1.CancelRunRequest;
import dev.millrace.contract.v1.CancelRunResponse;
import dev.millrace.contract.v1.EnqueueJobRequest;
import dev.millrace.contract.v1.EnqueueJobResponse;
import dev.millrace.contract.v1.GetResultRequest;
import dev.millrace.contract.v1.GetResultResponse;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.ResultState;
import dev.millrace.contract.v1.RunRef;
import dev.millrace.contract.v1.SendToRunRequest;
import dev.millrace.contract.v1.SendToRunResponse;
import io.grpc.Context;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The state of the in-memory test broker, {@link MemoryBroker}: its runs (enqueued or called jobs),
 * buffered messages and virtual clock. The clock moves only while no handler has work. All calls
 * come through {@link #exclusively}.
 */
final class MemoryRuns {
  static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
  static final long NEVER = Long.MAX_VALUE;

  /** How often a call that waits looks whether it was cancelled. */
  private static final long CANCEL_CHECK_MS = 100;

  /** How long a message without a time to live is buffered for the runs that are already open. */
  private static final long EARLY_MS = 3_600_000;

  /** A buffered message. Only a run with a key below {@code openBelow} gets it. */
  private record Kept(PublishMessageRequest message, long untilMs, long openBelow) {}

  private final List<MemoryRun> all = new ArrayList<>();
  private final List<Kept> messages = new ArrayList<>();
  private final Set<String> served = new HashSet<>();
  private long nowMs = System.currentTimeMillis();
  private long lastKey;

  synchronized <T> T exclusively(Supplier<T> call) {
    try {
      return call.get();
    } finally {
      notifyAll();
    }
  }

  /** Registers the worker's job types. Waits for idle handlers ignore jobs of other types. */
  synchronized void serve(Set<String> types) {
    served.addAll(types);
  }

  long nowMs() {
    return nowMs;
  }

  long nextKey() {
    lastKey++;
    return lastKey;
  }

  /** Starts a run. {@code caller} gets its value or failure, and is null unless a job calls it. */
  MemoryRun start(EnqueueJobRequest request, Consumer<JournalEntry> caller) {
    var run = new MemoryRun(this, request, caller);
    all.add(run);
    return run;
  }

  EnqueueJobResponse enqueue(EnqueueJobRequest request) {
    if (request.hasIfExists() || request.hasSequence() || request.getDebounceMs() != 0) {
      throw refusal(
          Status.UNIMPLEMENTED,
          "a job without ifExists, sequence and debounce. Use MillraceBroker for those");
    }
    var ref = RunRef.newBuilder().setType(request.getType()).setId(request.getId()).build();
    var known = find(run -> run.matches(ref));
    return EnqueueJobResponse.newBuilder()
        .setRepeated(known.isPresent())
        .setProcessInstanceKey(known.orElseGet(() -> start(request, null)).key)
        .build();
  }

  ActivateJobsResponse activate(ActivateJobsRequest request) {
    Predicate<MemoryRun> isWanted = run -> run.isReady() && run.type().equals(request.getType());
    var answer = ActivateJobsResponse.newBuilder();
    if (await(request.getRequestTimeout(), () -> find(isWanted).isPresent())) {
      all.stream()
          .filter(isWanted)
          .limit(request.getMaxJobsToActivate())
          .forEach(run -> answer.addJobs(run.activate(request.getFetchVariableList())));
    }
    return answer.build();
  }

  MemoryRun held(long jobKey, String token) {
    var given = token.replace("+interrupted", "");
    return find(run -> run.isHeld(jobKey, given)).orElseThrow(() -> notFound("job"));
  }

  GetResultResponse result(GetResultRequest request) {
    var run =
        find(one -> one.key == request.getProcessInstanceKey()).orElseThrow(() -> notFound("run"));
    BooleanSupplier runs = () -> run.result().getState() == ResultState.RESULT_STATE_RUNNING;
    var endsAt = realMs() + request.getWaitMs();
    while (realMs() < endsAt
        && await(
            endsAt - realMs(),
            () -> !runs.getAsBoolean() || busyTypes().isEmpty() && nextDueMs() != NEVER)
        && runs.getAsBoolean()) {
      moveTo(nextDueMs());
    }
    return run.result();
  }

  AdvanceClockResponse advance(AdvanceClockRequest request) {
    if (request.getDurationMs() < 0) {
      throw refusal(Status.INVALID_ARGUMENT, "a duration that is not negative");
    }
    var endMs = nowMs + request.getDurationMs();
    awaitIdle();
    while (nowMs < endMs) {
      moveTo(Math.min(endMs, nextDueMs()));
      awaitIdle();
    }
    return AdvanceClockResponse.newBuilder().setTimeMs(nowMs).build();
  }

  PublishMessageResponse publish(PublishMessageRequest message) {
    return PublishMessageResponse.newBuilder().setKey(offer(message, false)).build();
  }

  dev.millrace.contract.v1.PublishMessageResponse publishOnce(
      dev.millrace.contract.v1.PublishMessageRequest request) {
    long key = offer(request.getMessage(), request.getBufferForOpen());
    return dev.millrace.contract.v1.PublishMessageResponse.newBuilder().setMessageKey(key).build();
  }

  /**
   * As at a real broker, one run of each job type gets the message. It is buffered only if none
   * does.
   */
  private long offer(PublishMessageRequest message, boolean isEarly) {
    awaitIdle();
    long key = nextKey();
    var takers = new HashSet<String>();
    for (var run : all) {
      if (!takers.contains(run.type()) && run.offer(message)) {
        takers.add(run.type());
      }
    }
    if (takers.isEmpty()) {
      long keptMs = isEarly ? EARLY_MS : message.getTimeToLive();
      messages.add(new Kept(message, nowMs + keptMs, isEarly ? key : Long.MAX_VALUE));
    }
    return key;
  }

  /** Offers the buffered messages to a new wait, until it takes one. */
  void offerKept(long runKey, Predicate<PublishMessageRequest> takes) {
    messages.removeIf(kept -> kept.untilMs() <= nowMs);
    messages.stream()
        .filter(kept -> runKey < kept.openBelow() && takes.test(kept.message()))
        .findFirst()
        .ifPresent(messages::remove);
  }

  SendToRunResponse send(SendToRunRequest request) {
    awaitIdle();
    var newest = all.stream().filter(run -> run.matches(request.getRef())).reduce((a, b) -> b);
    if (newest.filter(MemoryRun::hasFailed).isPresent()) {
      // A real broker keeps the message for a retry of the run. This one has no such retries.
      return SendToRunResponse.newBuilder().setKey(newest.get().key).build();
    }
    var open = find(run -> run.matches(request.getRef()) && run.isOpen());
    if (open.isEmpty() && !request.hasOrEnqueue()) {
      throw notFound("open run");
    }
    var run = open.orElseGet(() -> start(request.getOrEnqueue(), null));
    run.send(
        request.hasNameUnderEdition()
            ? request.toBuilder().setName(request.getNameUnderEdition()).build()
            : request);
    return SendToRunResponse.newBuilder().setKey(run.key).setEnqueued(open.isEmpty()).build();
  }

  CancelRunResponse cancel(CancelRunRequest request) {
    awaitIdle();
    var answer = CancelRunResponse.newBuilder();
    find(run -> run.matches(request.getRef()) && run.isOpen())
        .ifPresent(
            run -> {
              run.cancel();
              answer.getRunBuilder().setKey(run.key);
            });
    return answer.build();
  }

  private Optional<MemoryRun> find(Predicate<MemoryRun> fits) {
    return all.stream().filter(fits).findFirst();
  }

  private long nextDueMs() {
    return all.stream().mapToLong(MemoryRun::nextDueMs).min().orElse(NEVER);
  }

  private void moveTo(long timeMs) {
    nowMs = timeMs;
    List.copyOf(all).forEach(MemoryRun::settleDue);
    notifyAll();
  }

  private List<String> busyTypes() {
    return all.stream()
        .filter(MemoryRun::isBusy)
        .map(MemoryRun::type)
        .filter(served::contains)
        .distinct()
        .toList();
  }

  private void awaitIdle() {
    if (!await(IDLE_TIMEOUT.toMillis(), () -> busyTypes().isEmpty())) {
      throw refusal(
          Status.FAILED_PRECONDITION,
          "idle handlers within "
              + IDLE_TIMEOUT.toSeconds()
              + " s, but "
              + busyTypes()
              + " are busy");
    }
  }

  /** Returns false when the time is over, or the call is cancelled. */
  private boolean await(long limitMs, BooleanSupplier condition) {
    var endsAt = realMs() + limitMs;
    try {
      while (!Context.current().isCancelled()) {
        if (condition.getAsBoolean()) {
          return true;
        }
        if (realMs() >= endsAt) {
          return false;
        }
        wait(CANCEL_CHECK_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private static long realMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  private static RuntimeException notFound(String what) {
    return refusal(Status.NOT_FOUND, "to find the " + what + ", but there is none");
  }

  static RuntimeException refusal(Status status, String expected) {
    return status.withDescription("Expected " + expected).asRuntimeException();
  }
}
