package dev.millrace;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Detects that one of a client's gateways has stopped answering while another still answers, and
 * cancels its calls with UNAVAILABLE so that they can go elsewhere. The connections of such a
 * gateway stay open. HTTP/2 keepalive would need a minute to notice, because Zeebe's gateways
 * punish more frequent pings.
 */
final class GatewayWatch implements ClientInterceptor, AutoCloseable {
  /** The silence after which a gateway is probed, and the deadline of a probe. */
  private static final long SILENCE_MS = 1_000;

  private static final MethodDescriptor<Empty, Empty> HEALTH_CHECK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  private final Address address;

  /** A connection of its own, so that no upload delays a probe. */
  private final ManagedChannel probes;

  /** The watches of all gateways of the client, with this one. */
  private final List<GatewayWatch> all;

  /** The context of each open call. Unlike the call, any thread may cancel it, with any status. */
  private final Set<Context.CancellableContext> calls = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean isWatching = new AtomicBoolean();

  /** When the present silence began, as a time of nanoTime. */
  private volatile long quietSince;

  private volatile boolean isSilent;

  GatewayWatch(Address address, ManagedChannel probes, List<GatewayWatch> all) {
    this.address = address;
    this.probes = probes;
    this.all = all;
  }

  /**
   * Whether new calls should avoid this gateway. If so, it is probed again to notice a recovery.
   */
  boolean isAvoided() {
    if (isSilent) {
      watch();
    }
    return isSilent;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    var outer = Context.current();
    var own = outer.withCancellation(); // NOPMD - It is closed with the call.
    var previous = own.attach();
    try {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          calls.add(own);
          watch();
          super.start(watched(listener, own, outer), headers);
        }
      };
    } finally {
      own.detach(previous);
    }
  }

  private <A> ClientCall.Listener<A> watched(
      ClientCall.Listener<A> listener, Context.CancellableContext own, Context outer) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onMessage(A message) {
        heard();
        outer.run(() -> super.onMessage(message));
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        calls.remove(own);
        own.close();
        outer.run(() -> super.onClose(status, trailers));
      }
    };
  }

  private void watch() {
    if (!isWatching.get() && !isWatching.getAndSet(true)) {
      Thread.ofPlatform().daemon().name("millrace-gateway-watch").start(this::lookWhileUsed);
    }
  }

  private void heard() {
    quietSince = System.nanoTime();
    isSilent = false;
  }

  private void lookWhileUsed() {
    quietSince = System.nanoTime();
    do {
      look();
      isWatching.set(false);
    } while (!calls.isEmpty() && !probes.isShutdown() && !isWatching.getAndSet(true));
  }

  private void look() {
    var since = quietSince;
    new Stop().pause(SILENCE_MS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since));
    if (quietSince != since || calls.isEmpty() && !isSilent || probe().join()) {
      return;
    }
    // One missed probe says little: this process itself may have been paused.
    var others = all.stream().filter(one -> !equals(one)).map(GatewayWatch::probe).toList();
    if (probe().join() || quietSince != since) {
      return;
    }
    quietSince = System.nanoTime();
    // The fault may be that of this connection alone, so the next probe makes a new one.
    probes.enterIdle();
    if (others.stream().anyMatch(CompletableFuture::join)) {
      isSilent = true;
      var text = "expected the gateway at " + address + " to answer, but it has fallen silent";
      calls.forEach(call -> call.cancel(Status.UNAVAILABLE.withDescription(text).asException()));
    }
  }

  /**
   * Returns whether the gateway answers a health check. An error response counts too, so the probe
   * needs neither a health service nor credentials.
   */
  private CompletableFuture<Boolean> probe() {
    probes.resetConnectBackoff();
    var options =
        CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(SILENCE_MS, TimeUnit.MILLISECONDS);
    var isAnswered = new CompletableFuture<Boolean>();
    var call = probes.newCall(HEALTH_CHECK, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            var code = status.getCode();
            var isMissed = code == Status.Code.DEADLINE_EXCEEDED || code == Status.Code.UNAVAILABLE;
            if (!isMissed) {
              heard();
            }
            isAnswered.complete(!isMissed);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(Empty.getDefaultInstance());
    call.halfClose();
    return isAnswered;
  }

  @Override
  public void close() {
    probes.shutdownNow();
  }
}
