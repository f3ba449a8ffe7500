package dev.millrace;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The connections to the gateways, which calls use in turn, and the retries of commands. */
final class Connection implements AutoCloseable {
  /** Brokers show it in their list of workers. The version is that of the contract. */
  static final String USER_AGENT = "millrace-java/0.5.0";

  /** Longest time to connect to a gateway. */
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(20);

  /** Largest answer, in bytes. */
  private static final int ANSWER_BYTES_MAX = 16 << 20;

  /** Attempts that reached a gateway, at most. */
  private static final int ATTEMPTS_MAX = 7;

  /** No attempt begins after this time. */
  private static final Duration BUDGET = Duration.ofMinutes(1);

  /** The bound of the first wait. It doubles with each attempt. */
  private static final long BACKOFF_MIN_MS = 100;

  private static final long BACKOFF_MAX_MS = 5_000;

  /** The bound after an attempt that reached no gateway, which costs the gateway nothing. */
  private static final long UNSENT_BACKOFF_MAX_MS = 1_000;

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private final List<ManagedChannel> channels;
  private final List<GatewayWatch> watches;
  private final Authentication authentication;
  private final AtomicInteger turn = new AtomicInteger();
  final boolean hasInterceptors;

  private Connection(
      List<ManagedChannel> channels,
      List<GatewayWatch> watches,
      Authentication authentication,
      boolean hasInterceptors) {
    this.watches = watches;
    this.hasInterceptors = hasInterceptors;
    this.channels = channels;
    this.authentication = authentication;
  }

  /** Takes the result of {@link #watches}, and closes it. */
  static Connection to(
      List<Address> addresses,
      List<GatewayWatch> watches,
      Authentication authentication,
      SslContext tls,
      Environment environment,
      List<ClientInterceptor> interceptors) {
    var channels = new ArrayList<ManagedChannel>();
    for (var address : addresses) {
      var builder = channel(address, authentication, tls, environment);
      if (!watches.isEmpty()) {
        builder.intercept(watches.get(channels.size()));
      }
      channels.add(builder.intercept(interceptors).build());
    }
    return new Connection(channels, watches, authentication, !interceptors.isEmpty());
  }

  /** One for each gateway, or none for a lone one, which no other could replace. */
  static List<GatewayWatch> watches(
      List<Address> addresses,
      Authentication authentication,
      SslContext tls,
      Environment environment) {
    var watches = new ArrayList<GatewayWatch>();
    if (addresses.size() > 1) {
      for (var address : addresses) {
        var probes = channel(address, authentication, tls, environment);
        watches.add(new GatewayWatch(address, probes.build(), watches));
      }
    }
    return watches;
  }

  private static ManagedChannelBuilder<?> channel(
      Address address, Authentication authentication, SslContext tls, Environment environment) {
    var isPlain = Boolean.FALSE.equals(address.isSecure());
    var context = isPlain ? null : tls;
    var files =
        context == null
            ? environment.tls(address.isSecure(), authentication instanceof OAuth)
            : null;
    var builder =
        Transports.to(address, context, files, CONNECT_TIMEOUT)
            .keepAliveTime(environment.keepAlive().toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .userAgent(USER_AGENT)
            .maxInboundMessageSize(ANSWER_BYTES_MAX)
            // What the worker does with an answer never blocks.
            .directExecutor();
    if ((context != null || files != null) && environment.serverName() != null) {
      builder.overrideAuthority(environment.serverName());
    }
    return builder;
  }

  /**
   * Returns a channel that is connected and sends the headers of this client.
   *
   * @throws MillraceException if no gateway can be reached, or no token can be had
   */
  Channel open() {
    // Connects first: a first connection takes long, and is then ready when the token comes.
    var channel = connected();
    return withHeader(channel, authentication.authorization());
  }

  /** The same for several calls to one gateway, each with the present token. */
  Supplier<Channel> pinned() {
    var channel = connected();
    // A token that cannot be had must not count as a refusal of these calls.
    authentication.authorization();
    return () -> withHeader(channel, authentication.authorization());
  }

  /** The next gateway that is connected. One that has fallen silent is the last resort. */
  private Channel connected() {
    var answering = new ArrayList<ManagedChannel>();
    var silent = new ArrayList<ManagedChannel>();
    var first = turn.getAndIncrement();
    for (var step = 0; step < channels.size(); step++) {
      var index = Math.floorMod(first + step, channels.size());
      var isAvoided = !watches.isEmpty() && watches.get(index).isAvoided();
      (isAvoided ? silent : answering).add(channels.get(index));
    }
    try {
      return firstConnected(answering.isEmpty() ? silent : answering);
    } catch (MillraceException e) {
      return silent.stream().filter(Connection::isReady).findFirst().orElseThrow(() -> e);
    }
  }

  /** It begins to connect if it is idle. */
  private static boolean isReady(ManagedChannel channel) {
    return channel.getState(true) == ConnectivityState.READY;
  }

  private static Channel withHeader(Channel channel, String authorization) {
    if (authorization == null) {
      return channel;
    }
    var headers = new Metadata();
    headers.put(AUTHORIZATION, authorization);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Connects to all at once, because a frozen gateway takes the whole timeout. */
  private static Channel firstConnected(List<ManagedChannel> inTurn) {
    var ready = inTurn.stream().filter(Connection::isReady).findFirst();
    if (ready.isPresent()) {
      return ready.get();
    }
    var connected = new CompletableFuture<Channel>();
    var open = new AtomicInteger(inTurn.size());
    for (var channel : inTurn) {
      var state = channel.getState(true);
      // gRPC would wait up to two minutes between two tries.
      if (state == ConnectivityState.TRANSIENT_FAILURE) {
        channel.resetConnectBackoff();
        channel.notifyWhenStateChanged(state, () -> follow(channel, open, connected));
      } else {
        follow(channel, open, connected);
      }
    }
    try {
      return connected.get(CONNECT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw unreached(inTurn, "none could be made within 3 s", e);
    } catch (ExecutionException e) {
      if (inTurn.getFirst().isShutdown()) {
        throw MillraceException.unsent(
            ErrorCode.CLOSED, "", "expected an open client, but it was closed", null);
      }
      throw unreached(inTurn, "it was refused", null);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw MillraceException.unsent(
          ErrorCode.CANCELLED, "", "expected a connection, but the thread was interrupted", e);
    } finally {
      connected.cancel(false);
    }
  }

  /** Completes {@code connected} with a channel that gets ready, or fails it with the last one. */
  private static void follow(
      ManagedChannel channel, AtomicInteger open, CompletableFuture<Channel> connected) {
    if (connected.isDone()) {
      return;
    }
    var state = channel.getState(true);
    switch (state) {
      case READY -> connected.complete(channel);
      case IDLE, CONNECTING ->
          channel.notifyWhenStateChanged(state, () -> follow(channel, open, connected));
      case TRANSIENT_FAILURE, SHUTDOWN -> {
        if (open.decrementAndGet() == 0) {
          connected.completeExceptionally(new ConnectException());
        }
      }
    }
  }

  private static MillraceException unreached(
      List<ManagedChannel> tried, String why, Throwable cause) {
    var names = tried.stream().map(ManagedChannel::authority).collect(Collectors.joining(" or "));
    return MillraceException.unsent(
        ErrorCode.UNAVAILABLE, "", "expected a connection to " + names + ", but " + why, cause);
  }

  /** Sends a command once, and again when the gateway refuses an old token. */
  <Q, A> A callOnce(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    var channel = connected();
    var authorization = authentication.authorization();
    try {
      return send(withHeader(channel, authorization), method, request, timeout);
    } catch (MillraceException e) {
      if (e.code() != ErrorCode.UNAUTHENTICATED || !authentication.replace(authorization)) {
        throw e;
      }
      return send(open(), method, request, timeout);
    }
  }

  private static <Q, A> A send(
      Channel channel, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    try {
      return ClientCalls.blockingUnaryCall(channel, method, options, request);
    } catch (RuntimeException e) {
      throw MillraceException.of(e, method.getBareMethodName());
    }
  }

  /** Makes an error of what ended a stream. After a refused token, the next one gets another. */
  MillraceException failure(Throwable problem, String method) {
    var failure = MillraceException.of(problem, method);
    if (failure.code() == ErrorCode.UNAUTHENTICATED && authentication instanceof OAuth oauth) {
      oauth.replaceCurrent();
    }
    return failure;
  }

  /** Sends a command, and repeats it where that is safe. */
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request, Duration timeout, boolean isRepeatable) {
    return call(method, request, timeout, failure -> isRepeatable);
  }

  /**
   * Sends a command that the gateway answers after a wait. When that time is over, the caller has
   * waited as long as it wanted.
   */
  <Q, A> A await(MethodDescriptor<Q, A> method, Q request, Duration timeout, boolean isRepeatable) {
    return call(
        method,
        request,
        timeout,
        failure -> isRepeatable && failure.code() != ErrorCode.DEADLINE_EXCEEDED);
  }

  private <Q, A> A call(
      MethodDescriptor<Q, A> method,
      Q request,
      Duration timeout,
      Predicate<MillraceException> isRepeatable) {
    var beganAt = System.nanoTime();
    var sent = 0;
    var isMaybeWritten = false;
    for (var attempt = 0; ; attempt++) {
      MillraceException failure;
      try {
        return callOnce(method, request, timeout);
      } catch (MillraceException e) {
        failure = e.limited(isRepeatable.test(e), isMaybeWritten);
      }
      // A caller who is told to slow down goes on until its budget is spent.
      var retryAfterMs = failure.getRetryAfter().toMillis();
      sent += failure.isUnsent() || retryAfterMs > 0 ? 0 : 1;
      var bound = failure.isUnsent() ? UNSENT_BACKOFF_MAX_MS : BACKOFF_MAX_MS;
      var backoffMs =
          ThreadLocalRandom.current()
              .nextLong(Math.min(bound, BACKOFF_MIN_MS << Math.min(attempt, 10)) + 1);
      var waitMs = retryAfterMs + backoffMs;
      // While no gateway is reached, the time of one attempt is the limit.
      var budget = failure.isUnsent() ? timeout : BUDGET;
      var takenMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganAt);
      if (!failure.isRetryable() || sent >= ATTEMPTS_MAX || takenMs + waitMs >= budget.toMillis()) {
        throw failure;
      }
      isMaybeWritten |= !failure.isUnsent() && failure.code() != ErrorCode.RESOURCE_EXHAUSTED;
      try {
        Thread.sleep(waitMs);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw failure;
      }
    }
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    watches.forEach(GatewayWatch::close);
  }
}
