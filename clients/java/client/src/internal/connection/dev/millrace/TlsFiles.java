package dev.millrace;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.File;
import java.io.IOException;
import javax.net.ssl.SSLException;

/** The paths of the PEM files for TLS, from environment variables. Each may be null. */
record TlsFiles(String authorities, String certificate, String key) {
  SslContext context() {
    try {
      var context = GrpcSslContexts.forClient();
      if (authorities != null) {
        context.trustManager(new File(authorities));
      }
      if (certificate != null) {
        context.keyManager(new File(certificate), new File(key));
      }
      return context.build();
    } catch (SSLException | IllegalArgumentException e) {
      throw unreadable(e);
    }
  }

  /** The same settings as {@link #context}, in a form that any gRPC transport accepts. */
  ChannelCredentials credentials() {
    try {
      var credentials = TlsChannelCredentials.newBuilder();
      if (authorities != null) {
        credentials.trustManager(new File(authorities));
      }
      if (certificate != null) {
        credentials.keyManager(new File(certificate), new File(key));
      }
      return credentials.build();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static MillraceException unreadable(Exception cause) {
    return MillraceException.invalid(
        "expected files with certificates in PEM format, but " + cause.getMessage());
  }
}
