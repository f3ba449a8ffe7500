package dev.millrace;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Gets tokens with OAuth 2.0 client credentials (RFC 6749, section 4.4). All calls share one token,
 * which is fetched by one request at a time.
 *
 * <pre>{@code
 * OAuth.at(URI.create("https://login.example.com/oauth/token")).client(id, secret).audience("zeebe")
 * }</pre>
 */
public final class OAuth implements Authentication {
  /** How long before its end a token is replaced; half of its life at most. */
  private static final Duration REFRESH_AHEAD = Duration.ofSeconds(30);

  /**
   * A refused token that is younger is kept. The endpoint would give an equal one, and with a wrong
   * audience every call would ask for a token.
   */
  private static final Duration REFUSED_AGE_MIN = Duration.ofSeconds(10);

  /** Counts for a token without expires_in. */
  private static final Duration TOKEN_LIFE = Duration.ofMinutes(5);

  /** How long calls are refused after a first failure. It doubles with each further one. */
  private static final Duration FAILURE_MEMORY = Duration.ofSeconds(1);

  private static final Duration FAILURE_MEMORY_MAX = Duration.ofSeconds(10);

  private static final ObjectMapper MAPPER = new ObjectMapper();

  private record Token(String header, long fetchedAt, long refreshAt, long endsAt) {}

  /** How the client secret reaches the endpoint (RFC 6749, section 2.3.1). */
  public enum ClientAuth {
    /** In the form. */
    POST,
    /** By HTTP Basic authentication. */
    BASIC
  }

  private final TokenEndpoint endpoint;

  private Token token;

  /** The request that is under way, or null. */
  private CompletableFuture<Token> fetching;

  private MillraceException failure;
  private int failures;
  private long refusedUntil;

  private OAuth(URI endpoint) {
    this.endpoint = new TokenEndpoint(endpoint);
  }

  /** Asks this endpoint for tokens. */
  public static OAuth at(URI endpoint) {
    return new OAuth(endpoint);
  }

  /** The name and the secret of this program. */
  public OAuth client(String id, String secret) {
    endpoint.credentials.put("client_id", id);
    endpoint.credentials.put("client_secret", secret);
    return this;
  }

  /** The service that the token is for. Some endpoints demand it. */
  public OAuth audience(String audience) {
    endpoint.form.put("audience", audience);
    return this;
  }

  /** The permissions of the token, separated by spaces. */
  public OAuth scope(String scope) {
    endpoint.form.put("scope", scope);
    return this;
  }

  /** The resource indicator of RFC 8707. Default: not sent. */
  public OAuth resource(String resource) {
    endpoint.form.put("resource", resource);
    return this;
  }

  /**
   * How the secret is sent. Default (null): in the form, then by Basic if the endpoint answers 400
   * or 401; the way that worked is kept.
   */
  public OAuth clientAuth(ClientAuth clientAuth) {
    endpoint.clientAuth = clientAuth;
    return this;
  }

  /**
   * Trusts the certificate authorities in a PEM file, beside those of the system.
   *
   * @throws MillraceException if the file cannot be read, or has no certificate
   */
  public OAuth trust(Path authorities) {
    endpoint.trust(authorities);
    return this;
  }

  @Override
  public String authorization() {
    CompletableFuture<Token> awaited;
    synchronized (this) {
      var now = System.nanoTime();
      var isDue = token == null || now - token.refreshAt >= 0;
      if (isDue && fetching == null && (failure == null || now - refusedUntil >= 0)) {
        fetching = fetch();
        fetching.whenComplete(this::fetched);
      }
      // A token that is still valid is used while the next one is fetched, and when that fails.
      if (token != null && now - token.endsAt < 0) {
        return token.header;
      }
      if (fetching == null) {
        throw failure;
      }
      awaited = fetching;
    }
    try {
      return awaited.join().header;
    } catch (CompletionException e) {
      throw problem(e);
    }
  }

  private synchronized void fetched(Token fresh, Throwable problem) {
    fetching = null;
    if (problem == null) {
      token = fresh;
      failure = null;
      failures = 0;
      return;
    }
    failure = problem(problem);
    var memory = FAILURE_MEMORY.toNanos() << Math.min(failures, 4);
    refusedUntil = System.nanoTime() + Math.min(memory, FAILURE_MEMORY_MAX.toNanos());
    failures++;
  }

  @Override
  public synchronized boolean replace(String refused) {
    if (token == null || !token.header.equals(refused)) {
      return true;
    }
    if (System.nanoTime() - token.fetchedAt < REFUSED_AGE_MIN.toNanos()) {
      return false;
    }
    token = null;
    return true;
  }

  /** Replaces the token that counts now, unless it is young. */
  synchronized void replaceCurrent() {
    if (token != null) {
      replace(token.header);
    }
  }

  private CompletableFuture<Token> fetch() {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            var answer = endpoint.ask();
            return read(answer.statusCode(), answer.body());
          } catch (IOException | InterruptedException e) {
            throw new CompletionException(e);
          }
        },
        Thread.ofPlatform().daemon().name("millrace-token")::start);
  }

  private static Token read(int status, String body) {
    if (status != 200) {
      var code = status == 429 || status >= 500 ? ErrorCode.UNAVAILABLE : ErrorCode.UNAUTHENTICATED;
      var shown = body.substring(0, Math.min(body.length(), 200));
      throw MillraceException.unsent(
          code,
          "token",
          "expected the token endpoint to give a token, but it answered " + status + ": " + shown,
          null);
    }
    JsonNode answer;
    try {
      answer = MAPPER.readTree(body);
    } catch (IOException e) {
      answer = MAPPER.createObjectNode();
    }
    if (!answer.path("access_token").isTextual()) {
      throw MillraceException.unsent(
          ErrorCode.UNAUTHENTICATED,
          "token",
          "expected the token endpoint to answer with access_token, but it did not",
          null);
    }
    // Some endpoints send a text.
    var seconds = answer.path("expires_in").asLong();
    var life = (seconds > 0 ? Duration.ofSeconds(seconds) : TOKEN_LIFE).toNanos();
    var now = System.nanoTime();
    return new Token(
        "Bearer " + answer.get("access_token").textValue(),
        now,
        now + life - Math.min(REFRESH_AHEAD.toNanos(), life / 2),
        now + life);
  }

  private static MillraceException problem(Throwable problem) {
    var cause = problem instanceof CompletionException ? problem.getCause() : problem;
    if (cause instanceof MillraceException known) {
      return known;
    }
    return MillraceException.unsent(
        ErrorCode.UNAVAILABLE,
        "token",
        "expected the token endpoint to answer, but " + cause,
        cause);
  }
}
