package dev.millrace;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Settings from environment variables. Names of Zeebe's clients count, too, so that a program
 * written for them finds its gateway.
 */
record Environment(Map<String, String> variables) {
  /** What Camunda's clients send when their variables name no audience. */
  private static final String CAMUNDA_AUDIENCE = "zeebe.camunda.io";

  /** Returns the value of the first variable that is set, or null. */
  private String first(String... names) {
    for (var name : names) {
      var value = variables.get(name);
      if (value != null && !value.isBlank()) {
        return value.strip();
      }
    }
    return null;
  }

  List<String> addresses() {
    var list =
        first(
            "MILLRACE_ADDRESS",
            "ZEEBE_GRPC_ADDRESS",
            "CAMUNDA_GRPC_ADDRESS",
            "ZEEBE_ADDRESS",
            "ZEEBE_GATEWAY_ADDRESS");
    if (list != null) {
      return List.of(list.split(","));
    }
    var host = first("ZEEBE_HOST");
    var port = first("ZEEBE_PORT");
    return List.of((host == null ? "127.0.0.1" : host) + (port == null ? "" : ":" + port));
  }

  String tenantId() {
    return first(
        "MILLRACE_TENANT_ID",
        "ZEEBE_TENANT_ID",
        "CAMUNDA_TENANT_ID",
        "CAMUNDA_DEFAULT_TENANT_ID",
        "ZEEBE_DEFAULT_TENANT_ID");
  }

  /** The tenants of a worker that names none; without a variable, that of its client if any. */
  List<String> workerTenantIds(String ofClient) {
    var list =
        first(
            "MILLRACE_WORKER_TENANT_IDS",
            "CAMUNDA_DEFAULT_JOB_WORKER_TENANT_IDS",
            "ZEEBE_DEFAULT_JOB_WORKER_TENANT_IDS");
    if (list == null) {
      return ofClient == null ? List.of() : List.of(ofClient);
    }
    return Stream.of(list.split(",")).map(String::strip).filter(id -> !id.isEmpty()).toList();
  }

  Duration timeout() {
    return duration(Duration.ofSeconds(10), "MILLRACE_DEADLINE");
  }

  Duration keepAlive() {
    return duration(
        Duration.ofSeconds(45), "MILLRACE_KEEPALIVE", "ZEEBE_KEEP_ALIVE", "CAMUNDA_KEEP_ALIVE");
  }

  private Duration duration(Duration otherwise, String... names) {
    var text = first(names);
    if (text == null) {
      return otherwise;
    }
    var duration = Durations.parse(text);
    if (duration.isEmpty()) {
      throw MillraceException.invalid(
          "expected " + names[0] + " to be a duration such as 10s, but got '" + text + "'");
    }
    return duration.get();
  }

  Authentication authentication() {
    var strategy = first("MILLRACE_AUTH", "CAMUNDA_AUTH_STRATEGY");
    var endpoint =
        first(
            "MILLRACE_OAUTH_URL",
            "CAMUNDA_OAUTH_URL",
            "ZEEBE_AUTHORIZATION_SERVER_URL",
            "CAMUNDA_AUTHORIZATION_SERVER_URL");
    var id = first("MILLRACE_CLIENT_ID", "ZEEBE_CLIENT_ID", "CAMUNDA_CLIENT_ID");
    var secret = first("MILLRACE_CLIENT_SECRET", "ZEEBE_CLIENT_SECRET", "CAMUNDA_CLIENT_SECRET");
    var isComplete = endpoint != null && id != null && secret != null;
    if (strategy == null) {
      return isComplete ? oauth(endpoint, id, secret) : Authentication.none();
    }
    return switch (strategy.toLowerCase(Locale.ROOT)) {
      case "none" -> Authentication.none();
      case "basic" ->
          Authentication.basic(
              required("MILLRACE_BASIC_USERNAME", "CAMUNDA_BASIC_AUTH_USERNAME"),
              required("MILLRACE_BASIC_PASSWORD", "CAMUNDA_BASIC_AUTH_PASSWORD"));
      case "bearer" -> Authentication.bearer(required("MILLRACE_TOKEN", "CAMUNDA_OAUTH_TOKEN"));
      case "oauth" -> {
        if (!isComplete) {
          throw MillraceException.invalid(
              "expected MILLRACE_OAUTH_URL, MILLRACE_CLIENT_ID and MILLRACE_CLIENT_SECRET for"
                  + " oauth, but one of them is missing");
        }
        yield oauth(endpoint, id, secret);
      }
      default ->
          throw MillraceException.invalid(
              "expected MILLRACE_AUTH to be none, basic, bearer or oauth, but got " + strategy);
    };
  }

  private String required(String... names) {
    var value = first(names);
    if (value == null) {
      throw MillraceException.invalid(
          "expected " + names[0] + " in the environment, but it is missing");
    }
    return value;
  }

  private OAuth oauth(String endpoint, String id, String secret) {
    var oauth = OAuth.at(URI.create(endpoint)).client(id, secret);
    var audience =
        first(
            "MILLRACE_OAUTH_AUDIENCE",
            "CAMUNDA_ZEEBE_OAUTH_AUDIENCE",
            "ZEEBE_TOKEN_AUDIENCE",
            "CAMUNDA_TOKEN_AUDIENCE");
    var scope = first("MILLRACE_OAUTH_SCOPE", "ZEEBE_TOKEN_SCOPE", "CAMUNDA_TOKEN_SCOPE");
    if (audience != null) {
      oauth.audience(audience);
    } else if (first("MILLRACE_OAUTH_URL") == null) {
      oauth.audience(CAMUNDA_AUDIENCE);
    }
    var resource =
        first("MILLRACE_OAUTH_RESOURCE", "ZEEBE_TOKEN_RESOURCE", "CAMUNDA_TOKEN_RESOURCE");
    if (resource != null) {
      oauth.resource(resource);
    }
    if (authorities() != null && endpoint.toLowerCase(Locale.ROOT).startsWith("https:")) {
      oauth.trust(Path.of(authorities()));
    }
    oauth.clientAuth(clientAuth());
    return scope == null ? oauth : oauth.scope(scope);
  }

  private OAuth.ClientAuth clientAuth() {
    var text = first("MILLRACE_OAUTH_CLIENT_AUTH");
    try {
      return text == null ? null : OAuth.ClientAuth.valueOf(text.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw MillraceException.invalid(
          "expected MILLRACE_OAUTH_CLIENT_AUTH to be post or basic, but got '" + text + "'");
    }
  }

  private String authorities() {
    return first(
        "MILLRACE_TLS_CA",
        "ZEEBE_CA_CERTIFICATE_PATH",
        "CAMUNDA_CUSTOM_ROOT_CERT_PATH",
        "CAMUNDA_CA_CERTIFICATE_PATH");
  }

  /**
   * Returns the settings of TLS, or null for plain text.
   *
   * @param isWanted whether the address asks for TLS, or null
   * @param isSecret whether the calls carry an OAuth token, which does not travel in plain text
   *     unless a variable says so
   */
  TlsFiles tls(Boolean isWanted, boolean isSecret) {
    var authorities = authorities();
    var certificate =
        first(
            "MILLRACE_TLS_CERT",
            "ZEEBE_CLIENT_SSL_CERT_CHAIN_PATH",
            "CAMUNDA_CUSTOM_CERT_CHAIN_PATH");
    var key =
        first(
            "MILLRACE_TLS_KEY",
            "ZEEBE_CLIENT_SSL_PRIVATE_KEY_PATH",
            "CAMUNDA_CUSTOM_PRIVATE_KEY_PATH");
    var isSecure = isWanted == null ? isSecure() : isWanted;
    if (isSecure == null) {
      isSecure = isSecret || authorities != null || certificate != null || serverName() != null;
    }
    if (!isSecure) {
      return null;
    }
    if ((certificate == null) != (key == null)) {
      throw MillraceException.invalid(
          "expected MILLRACE_TLS_CERT and MILLRACE_TLS_KEY in the environment, but one of them is"
              + " missing");
    }
    return new TlsFiles(authorities, certificate, key);
  }

  /** The name in the certificate of the gateway, or null. */
  String serverName() {
    return first(
        "MILLRACE_TLS_SERVER_NAME", "ZEEBE_OVERRIDE_AUTHORITY", "CAMUNDA_OVERRIDE_AUTHORITY");
  }

  private Boolean isSecure() {
    for (var name :
        List.of("MILLRACE_TLS", "CAMUNDA_SECURE_CONNECTION", "ZEEBE_INSECURE_CONNECTION")) {
      var text = first(name);
      if (text == null) {
        continue;
      }
      if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
        throw MillraceException.invalid(
            "expected " + name + " to be true or false, but got '" + text + "'");
      }
      return Boolean.parseBoolean(text) != name.equals("ZEEBE_INSECURE_CONNECTION");
    }
    return null;
  }
}
