package dev.millrace;

import dev.millrace.contract.v1.ExchangeWorkRequest;
import dev.millrace.contract.v1.JobSessionGrpc;
import dev.millrace.contract.v1.WorkRequest;
import dev.millrace.contract.v1.WorkResponse;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Emulates the bidirectional job stream for networks that cannot carry one. It receives with long
 * polls or one server stream ("push"), and sends with separate calls. A session id ties the calls
 * together, and their offsets let the gateway detect a lost or repeated one. The gateway signals
 * the regular end of the session with OUT_OF_RANGE.
 */
final class JobSession extends ClientCall<WorkRequest, WorkResponse> {
  /** How often a call is tried while a load balancer takes it to gateways without the session. */
  private static final int TRIES_MAX = 64;

  /** How much later than asked a gateway may answer, in ms. */
  private static final long LATE_MS_MAX = 30_000;

  /** A call that has reached this size takes no more messages, to stay below a gateway's 4 MB. */
  private static final int CALL_BYTES_MAX = 1_000_000;

  /** Bounds of a poll: shorter ones would make a busy loop, and a gateway allows no longer ones. */
  private static final long POLL_MS_MIN = 500;

  private static final long POLL_MS_MAX = 60_000;

  private final String id = UUID.randomUUID().toString();
  private final Context.CancellableContext calls = Context.ROOT.withCancellation();
  private final Supplier<Channel> gateway;
  private final Executor threads;

  /** The length of a poll; 0 for push. */
  private final int waitMs;

  /** Needs no bound of its own, because the worker holds a limited number of jobs. */
  private final Queue<WorkRequest> outgoing = new ArrayDeque<>();

  private long received;
  private long sent;
  private boolean isSending;
  private boolean isClosePending;

  JobSession(Session session) {
    gateway = session.client.streams.pinned();
    threads = calls.fixedContextExecutor(session.threads);
    var pollMs = Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, session.options.longPoll.toMillis()));
    waitMs = session.options.source == Source.POLL ? (int) pollMs : 0;
  }

  @Override
  public void start(Listener<WorkResponse> listener, Metadata headers) {
    threads.execute(() -> receive(listener));
  }

  @Override
  public void request(int messages) {
    // The listener gets each message in the thread that reads the next one.
  }

  @Override
  public void cancel(String message, Throwable cause) {
    calls.cancel(Status.CANCELLED.withDescription(message).withCause(cause).asRuntimeException());
  }

  @Override
  public synchronized void halfClose() {
    isClosePending = true;
    wake();
  }

  @Override
  public synchronized void sendMessage(WorkRequest message) {
    outgoing.add(message);
    wake();
  }

  private void wake() {
    if (received > 0 && !isSending && (isClosePending || !outgoing.isEmpty())) {
      isSending = true;
      threads.execute(this::send);
    }
  }

  private synchronized void countReceived() {
    received++;
    wake();
  }

  private void receive(Listener<WorkResponse> listener) {
    while (!calls.isCancelled()) {
      exchange(
          ExchangeWorkRequest.newBuilder().setOffset(received).setWaitMs(waitMs),
          message -> {
            countReceived();
            listener.onMessage(message);
          });
      if (received == 0) {
        var status = Status.UNIMPLEMENTED.withDescription("expected a session, but none opened");
        calls.cancel(status.asRuntimeException());
      }
    }
    var status = Status.fromThrowable(calls.cancellationCause());
    var end = status.getCode() == Status.Code.OUT_OF_RANGE ? Status.OK : status;
    // The listener may resend outcomes as unary calls, which must not inherit the cancellation.
    Context.ROOT.run(() -> listener.onClose(end, new Metadata()));
  }

  private void send() {
    for (var request = next(); request != null; request = next()) {
      exchange(request, message -> {});
    }
  }

  /** Takes the messages for one call. Returns null, and ends the sending, if there are none. */
  private synchronized ExchangeWorkRequest.Builder next() {
    var request = ExchangeWorkRequest.newBuilder().setOffset(sent);
    for (var bytes = 0; bytes < CALL_BYTES_MAX && !outgoing.isEmpty(); sent++) {
      bytes += outgoing.element().getSerializedSize();
      request.addMessages(outgoing.remove());
    }
    request.setClose(isClosePending && outgoing.isEmpty());
    isClosePending &= !request.getClose();
    isSending = request.getClose() || request.getMessagesCount() > 0;
    return isSending ? request : null;
  }

  /** Repeats a call until it reaches the gateway of the session. An error ends the session. */
  private void exchange(ExchangeWorkRequest.Builder request, Consumer<WorkResponse> take) {
    var isOpening = request.getOffset() == 0 && request.getMessagesCount() == 0;
    for (var tries = 1; !calls.isCancelled(); tries++) {
      try {
        call(request.setSession(id).build(), take);
        return;
      } catch (StatusRuntimeException e) {
        if (isOpening || tries == TRIES_MAX || e.getStatus().getCode() != Status.Code.NOT_FOUND) {
          calls.cancel(e);
        }
      } catch (RuntimeException | Error e) { // NOPMD - Callers would wait for ever.
        calls.cancel(e);
      }
    }
  }

  private void call(ExchangeWorkRequest request, Consumer<WorkResponse> take) {
    var stub = JobSessionGrpc.newBlockingStub(gateway.get());
    if (request.getWaitMs() > 0 || request.getMessagesCount() > 0 || request.getClose()) {
      stub = stub.withDeadlineAfter(request.getWaitMs() + LATE_MS_MAX, TimeUnit.MILLISECONDS);
    }
    stub.exchangeWork(request).forEachRemaining(one -> Context.ROOT.run(() -> take.accept(one)));
  }
}
