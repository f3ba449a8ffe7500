package dev.millrace.shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.millrace.Authentication;
import dev.millrace.ErrorCode;
import dev.millrace.MillraceException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.security.oauth2.client.AuthorizedClientServiceOAuth2AuthorizedClientManager;
import org.springframework.security.oauth2.client.InMemoryOAuth2AuthorizedClientService;
import org.springframework.security.oauth2.client.OAuth2AuthorizeRequest;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.InMemoryClientRegistrationRepository;
import org.springframework.security.oauth2.core.AuthorizationGrantType;

/** Spring Security gets the tokens, and the client sends them. */
@Timeout(180)
class SpringSecurityTest {
  private final AtomicInteger requests = new AtomicInteger();

  private void answer(HttpExchange exchange) throws IOException {
    var isKnown =
        Authentication.basic("shop", "right")
            .authorization()
            .equals(exchange.getRequestHeaders().getFirst("Authorization"));
    var body =
        isKnown
            ? "{\"access_token\":\"t"
                + requests.incrementAndGet()
                + "\",\"token_type\":\"Bearer\",\"expires_in\":3600}"
            : "{\"error\":\"invalid_client\"}";
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.getResponseHeaders().add("Content-Type", "application/json");
      exchange.sendResponseHeaders(isKnown ? 200 : 400, body.length());
      exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
    }
  }

  private static Authentication tokens(String endpoint, String secret) {
    var registrations =
        new InMemoryClientRegistrationRepository(
            ClientRegistration.withRegistrationId("millrace")
                .authorizationGrantType(AuthorizationGrantType.CLIENT_CREDENTIALS)
                .tokenUri(endpoint)
                .clientId("shop")
                .clientSecret(secret)
                .build());
    var manager =
        new AuthorizedClientServiceOAuth2AuthorizedClientManager(
            registrations, new InMemoryOAuth2AuthorizedClientService(registrations));
    var request =
        OAuth2AuthorizeRequest.withClientRegistrationId("millrace").principal("shop").build();
    return Authentication.tokens(() -> manager.authorize(request).getAccessToken().getTokenValue());
  }

  private static ErrorCode codeOf(Authentication failing) {
    return assertThrows(MillraceException.class, failing::authorization).code();
  }

  @Test
  void tokensAreSharedAndFailuresHaveCodes() throws IOException {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/token", this::answer);
    server.createContext("/hangs-up", HttpExchange::close);
    server.start();
    try {
      var url = "http://127.0.0.1:" + server.getAddress().getPort();
      var tokens = tokens(url + "/token", "right");
      assertEquals(
          List.of("Bearer t1", "Bearer t1"),
          List.of(tokens.authorization(), tokens.authorization()));
      assertEquals(ErrorCode.UNAUTHENTICATED, codeOf(tokens(url + "/token", "wrong")));
      assertEquals(ErrorCode.UNAVAILABLE, codeOf(tokens(url + "/hangs-up", "right")));
      assertEquals(ErrorCode.UNAUTHENTICATED, codeOf(Authentication.tokens(() -> null)));
    } finally {
      server.stop(0);
    }
  }
}
