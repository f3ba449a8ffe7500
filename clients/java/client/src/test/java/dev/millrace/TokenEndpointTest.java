package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Camunda's variables, with an endpoint that takes the secret by Basic only. */
class TokenEndpointTest {
  private final List<String> forms = new CopyOnWriteArrayList<>();
  private final Map<String, String> variables = new HashMap<>();
  private HttpServer server;
  private String url;

  @BeforeEach
  void start() throws IOException {
    var known = Authentication.basic("shop", "a%3Ab+c").authorization();
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        call -> {
          forms.add(new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          var isKnown = known.equals(call.getRequestHeaders().getFirst("Authorization"));
          call.sendResponseHeaders(isKnown ? 200 : 401, 0);
          call.getResponseBody().write("{\"access_token\":\"t\"}".getBytes(StandardCharsets.UTF_8));
          call.close();
        });
    server.start();
    url = "http://127.0.0.1:" + server.getAddress().getPort();
    variables.put("CAMUNDA_AUTHORIZATION_SERVER_URL", url);
    variables.put("CAMUNDA_CLIENT_ID", "shop");
    variables.put("CAMUNDA_CLIENT_SECRET", "a:b c");
    variables.put("CAMUNDA_TOKEN_RESOURCE", "shop");
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void theVariablesOfCamundaBringAToken() {
    assertEquals("Bearer t", new Environment(variables).authentication().authorization());
    assertEquals(
        "grant_type=client_credentials&audience=zeebe.camunda.io&resource=shop", forms.get(1));
  }

  @Test
  void basicIsTriedAndKept() throws IOException, InterruptedException {
    var endpoint = new TokenEndpoint(URI.create(url));
    endpoint.credentials.putAll(Map.of("client_id", "shop", "client_secret", "a:b c"));
    assertEquals(200, endpoint.ask().statusCode());
    assertEquals(200, endpoint.ask().statusCode());
    assertEquals(
        List.of(true, false, false),
        forms.stream().map(form -> form.contains("client_secret")).toList());
  }

  @Test
  @Timeout(60)
  void aTokenComesWhileHandlersFillTheCommonPool() {
    var release = new Semaphore(0);
    var tasks = 2 * ForkJoinPool.getCommonPoolParallelism();
    for (var index = 0; index < tasks; index++) {
      ForkJoinPool.commonPool().execute(release::acquireUninterruptibly);
    }
    try {
      assertEquals("Bearer t", new Environment(variables).authentication().authorization());
    } finally {
      release.release(tasks);
    }
  }

  @Test
  void aChosenWayIsTheOnlyOne() {
    variables.put("MILLRACE_OAUTH_CLIENT_AUTH", "post");
    var oauth = new Environment(variables).authentication();
    var refusal = assertThrows(MillraceException.class, oauth::authorization);
    assertTrue(refusal.getMessage().contains("answered 401"), refusal.getMessage());
    assertEquals(1, forms.size());
    variables.put("MILLRACE_OAUTH_CLIENT_AUTH", "jwt");
    assertThrows(MillraceException.class, new Environment(variables)::authentication);
  }

  @Test
  void tenantsOfCamundasClients() {
    var environment =
        new Environment(
            Map.of(
                "CAMUNDA_DEFAULT_TENANT_ID",
                "north",
                "ZEEBE_DEFAULT_JOB_WORKER_TENANT_IDS",
                "a, b,"));
    assertEquals("north", environment.tenantId());
    assertEquals(List.of("a", "b"), environment.workerTenantIds("north"));
  }
}
