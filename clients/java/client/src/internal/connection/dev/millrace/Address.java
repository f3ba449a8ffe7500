package dev.millrace;

import java.net.URI;

/**
 * Where a gateway listens.
 *
 * @param isSecure whether the scheme asks for TLS; null without a scheme
 */
record Address(String host, int port, Boolean isSecure) {
  private static final int DEFAULT_PORT = 26500;

  /** Reads {@code host}, {@code host:port} or {@code [::1]:port}, with or without a scheme. */
  static Address parse(String text) {
    try {
      var uri = URI.create(text.contains("://") ? text.strip() : "none://" + text.strip());
      Boolean isSecure =
          switch (uri.getScheme()) {
            case "none" -> null;
            case "grpc", "http" -> false;
            case "grpcs", "https" -> true;
            default -> throw new IllegalArgumentException();
          };
      var hasPath = uri.getPath() != null && !uri.getPath().replace("/", "").isEmpty();
      if (uri.getHost() == null && uri.getAuthority() != null && uri.getAuthority().contains("_")) {
        throw MillraceException.invalid(
            "expected a host name without '_', which gRPC for Java refuses, but got '"
                + text
                + "'. Use the address, or give the host another name, such as an alias of the network");
      }
      if (uri.getHost() == null || uri.getPort() == 0 || hasPath) {
        throw new IllegalArgumentException();
      }
      return new Address(uri.getHost(), uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort(), isSecure);
    } catch (IllegalArgumentException e) {
      throw MillraceException.invalid(
          "expected a gateway address such as 127.0.0.1:26500 or grpcs://host:port, but got '"
              + text
              + "'");
    }
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
