package dev.millrace;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Requests OAuth tokens with the client credentials grant, for {@link OAuth}. The client secret
 * goes either in the form or in a Basic header, whichever the endpoint accepts.
 */
final class TokenEndpoint {
  /** Longest time to connect to the endpoint, and to wait for its answer. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

  /** The fields of the request beside the credentials. */
  final Map<String, String> form = new LinkedHashMap<>(Map.of("grant_type", "client_credentials"));

  /** The id and the secret, under their names in the form. */
  final Map<String, String> credentials = new LinkedHashMap<>();

  /**
   * How the secret is sent: as configured, or as it has last worked. Null while that is unknown.
   */
  volatile OAuth.ClientAuth clientAuth;

  private final URI address;
  private volatile HttpClient http = HttpClient.newBuilder().connectTimeout(ANSWER_TIMEOUT).build();

  TokenEndpoint(URI address) {
    this.address = address;
  }

  /** Trusts the authorities in a PEM file beside those of the system. */
  void trust(Path file) {
    try (var pem = Files.newInputStream(file)) {
      var authorities =
          new ArrayList<Certificate>(
              CertificateFactory.getInstance("X.509").generateCertificates(pem));
      if (authorities.isEmpty()) {
        throw new IOException("it has none");
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      for (var manager : factory.getTrustManagers()) {
        if (manager instanceof X509TrustManager system) {
          authorities.addAll(List.of(system.getAcceptedIssuers()));
        }
      }
      var store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (var authority : authorities) {
        store.setCertificateEntry("authority-" + store.size(), authority);
      }
      factory.init(store);
      var tls = SSLContext.getInstance("TLS");
      tls.init(null, factory.getTrustManagers(), null);
      http = HttpClient.newBuilder().connectTimeout(ANSWER_TIMEOUT).sslContext(tls).build();
    } catch (IOException | GeneralSecurityException e) {
      throw new MillraceException(
          ErrorCode.INVALID_ARGUMENT,
          "",
          "expected certificates in PEM format in " + file + ", but " + e.getMessage(),
          e);
    }
  }

  /**
   * Requests a token. While it is unknown how to send the secret, it tries the form, and after a
   * refusal the Basic header. It blocks, because {@code sendAsync} completes in the common pool,
   * which job handlers can fill.
   */
  HttpResponse<String> ask() throws IOException, InterruptedException {
    if (clientAuth != null) {
      return post(clientAuth);
    }
    var first = post(OAuth.ClientAuth.POST);
    return isRefused(first) ? telling(first, post(OAuth.ClientAuth.BASIC)) : first;
  }

  /**
   * Picks the more informative answer. If both were refusals, a first 400 wins, because it names a
   * fault other than the credentials, such as the scope.
   */
  private static HttpResponse<String> telling(
      HttpResponse<String> first, HttpResponse<String> second) {
    return first.statusCode() == 400 && isRefused(second) ? first : second;
  }

  private static boolean isRefused(HttpResponse<String> answer) {
    return answer.statusCode() == 400 || answer.statusCode() == 401;
  }

  private HttpResponse<String> post(OAuth.ClientAuth way) throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(address)
            .timeout(ANSWER_TIMEOUT)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .header("Accept", "application/json");
    var fields = new LinkedHashMap<>(form);
    if (way == OAuth.ClientAuth.POST) {
      fields.putAll(credentials);
    } else {
      var id = encode(credentials.getOrDefault("client_id", ""));
      var secret = encode(credentials.getOrDefault("client_secret", ""));
      request.header("Authorization", Authentication.basic(id, secret).authorization());
    }
    var body =
        fields.entrySet().stream()
            .map(field -> encode(field.getKey()) + "=" + encode(field.getValue()))
            .collect(Collectors.joining("&"));
    request.POST(HttpRequest.BodyPublishers.ofString(body));
    var answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() == 200) {
      clientAuth = way;
    }
    return answer;
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
