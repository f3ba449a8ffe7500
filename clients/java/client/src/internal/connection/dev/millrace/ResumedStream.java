package dev.millrace;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.Iterator;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads a server stream, and reconnects when it breaks. After each response, the function {@code
 * behind} makes the request that would resume after that response. See "Reconnecting" in
 * docs/reference/following-runs.md.
 *
 * @param <Q> its request
 * @param <A> its response
 */
final class ResumedStream<Q, A> implements Spliterator<A> {
  private static final long FIRST_PAUSE_MS = 50;
  private static final long PAUSE_MS_MAX = 2_000;

  /** How long to retry before the first response. After a response, OUTAGE_MAX applies. */
  private static final Duration FIRST_MAX = Duration.ofSeconds(20);

  private static final Duration OUTAGE_MAX = Duration.ofMinutes(10);
  private static final Set<ErrorCode> PASSING =
      Set.of(
          ErrorCode.UNAVAILABLE,
          ErrorCode.DEADLINE_EXCEEDED,
          ErrorCode.RESOURCE_EXHAUSTED,
          ErrorCode.INTERNAL,
          ErrorCode.CANCELLED,
          ErrorCode.UNKNOWN);

  private final Connection connection;
  private final MethodDescriptor<Q, A> method;
  private final Function<A, Q> behind;
  private Q request;
  private Iterator<A> responses;
  private volatile ClientCall<Q, A> call;
  private volatile boolean isClosed;

  /** Whether the present call has had a response. */
  private boolean hasAnswered;

  ResumedStream(
      Connection connection, MethodDescriptor<Q, A> method, Q request, Function<A, Q> behind) {
    this.connection = connection;
    this.method = method;
    this.request = request;
    this.behind = behind;
  }

  @Override
  public boolean tryAdvance(Consumer<? super A> action) {
    var response = next();
    if (response != null) {
      action.accept(response);
    }
    return response != null;
  }

  /** Null at the end. */
  private A next() {
    var endsAt = System.nanoTime() + FIRST_MAX.toNanos();
    for (var pauseMs = FIRST_PAUSE_MS; !isClosed; pauseMs = Math.min(PAUSE_MS_MAX, 2 * pauseMs)) {
      try {
        return receive();
      } catch (RuntimeException e) {
        var failure = connection.failure(e, method.getBareMethodName());
        if (hasAnswered) {
          endsAt = System.nanoTime() + OUTAGE_MAX.toNanos();
        }
        if (!isClosed && !(mayPass(failure) && System.nanoTime() - endsAt < 0)) {
          throw failure;
        }
      }
      responses = null;
      hasAnswered = false;
      new Stop().pause(ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs));
    }
    return null;
  }

  /** Whether a failure may be transient. That includes a token that has expired mid-stream. */
  private boolean mayPass(MillraceException failure) {
    var isExpired = hasAnswered && failure.code() == ErrorCode.UNAUTHENTICATED;
    return (isExpired || PASSING.contains(failure.code()))
        && !Thread.currentThread().isInterrupted();
  }

  private A receive() {
    if (responses == null) {
      call = connection.open().newCall(method, CallOptions.DEFAULT);
      responses = ClientCalls.blockingServerStreamingCall(call, request);
    }
    if (isClosed || !responses.hasNext()) {
      close();
      return null;
    }
    var response = responses.next();
    hasAnswered = true;
    request = behind.apply(response);
    return response;
  }

  /** Any thread may call it. */
  void close() {
    isClosed = true;
    if (call != null) {
      call.cancel("the stream was closed", null);
    }
  }

  /** Never splits, because a split would block until many responses have arrived. */
  @Override
  public Spliterator<A> trySplit() {
    return null;
  }

  @Override
  public long estimateSize() {
    return Long.MAX_VALUE;
  }

  @Override
  public int characteristics() {
    return ORDERED | NONNULL;
  }
}
