package dev.millrace;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Chooses the gRPC transport. A transport works only with grpc-core of the same version. Maven may
 * take grpc-core from another dependency, such as Zeebe's client, and leave our grpc-netty-shaded
 * at its version. In that case the other dependency's grpc-netty is used.
 */
final class Transports {
  private static final String UNSHADED = "io.grpc.netty.NettyChannelBuilder";
  private static final String CORE_VERSION = versionOf("io.grpc.internal.GrpcUtil");
  private static final String OWN_VERSION = versionOf(NettyChannelBuilder.class.getName());
  private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

  private Transports() {}

  /**
   * Without a TLS context and files, the channel is unencrypted. An {@code SslContext} is a shaded
   * class, so it rules out the other transport.
   */
  static ManagedChannelBuilder<?> to(
      Address address, SslContext context, TlsFiles files, Duration connectTimeout) {
    if (!CORE_VERSION.isEmpty() && !CORE_VERSION.equals(OWN_VERSION)) {
      if (context == null && CORE_VERSION.equals(versionOf(UNSHADED))) {
        return unshaded(
            address, files == null ? InsecureChannelCredentials.create() : files.credentials());
      }
      if (!HAS_WARNED.getAndSet(true)) {
        LoggerFactory.getLogger(MillraceClient.class)
            .warn(
                "grpc-core {} and grpc-netty-shaded {} may not work together. Import io.grpc:grpc-bom",
                CORE_VERSION,
                OWN_VERSION);
      }
    }
    var builder =
        NettyChannelBuilder.forAddress(address.host(), address.port())
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectTimeout.toMillis());
    if (context != null) {
      return builder.sslContext(context);
    }
    return files == null ? builder.usePlaintext() : builder.sslContext(files.context());
  }

  private static ManagedChannelBuilder<?> unshaded(
      Address address, ChannelCredentials credentials) {
    try {
      return (ManagedChannelBuilder<?>)
          Class.forName(UNSHADED)
              .getMethod("forAddress", String.class, int.class, ChannelCredentials.class)
              .invoke(null, address.host(), address.port(), credentials);
    } catch (ReflectiveOperationException e) {
      throw new MillraceException(
          ErrorCode.INVALID_ARGUMENT,
          "",
          "expected a channel of grpc-netty, but " + JobFailure.textOf(e),
          e);
    }
  }

  /** The version of a class's jar. Empty if the class cannot be loaded or the manifest has none. */
  private static String versionOf(String className) {
    try {
      return Objects.toString(Class.forName(className).getPackage().getImplementationVersion(), "");
    } catch (ClassNotFoundException | LinkageError e) {
      return "";
    }
  }
}
