package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.millrace.contract.v1.CommandsGrpc;
import dev.millrace.contract.v1.CreateProcessInstanceRequest;
import dev.millrace.contract.v1.CreateProcessInstanceResponse;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RetryAfterTest {
  @Test
  void theTimeThatTheGatewayNamesIsObeyed() throws IOException {
    var calls = new AtomicInteger();
    var commands =
        new CommandsGrpc.CommandsImplBase() {
          @Override
          public void createProcessInstance(
              CreateProcessInstanceRequest request,
              StreamObserver<CreateProcessInstanceResponse> answer) {
            var reason = "retry after " + (calls.incrementAndGet() == 1 ? 1 : 61_000) + " ms";
            answer.onError(Status.RESOURCE_EXHAUSTED.withDescription(reason).asRuntimeException());
          }
        };
    var address = new InetSocketAddress("127.0.0.1", 0);
    var server = NettyServerBuilder.forAddress(address).addService(commands).build().start();
    var builder = MillraceClient.builder().address("grpc://127.0.0.1:" + server.getPort());
    try (var client = builder.authentication(Authentication.none()).build()) {
      var order = NewInstance.of("order").requestId("order-7");
      var problem =
          assertThrows(
              MillraceException.class,
              () -> client.runInstance(order, Map.class, Duration.ofSeconds(10)));
      assertEquals(Duration.ofSeconds(61), problem.getRetryAfter());
      // The second wait would exceed the budget.
      assertEquals(2, calls.get());
    } finally {
      server.shutdownNow();
    }
  }
}
