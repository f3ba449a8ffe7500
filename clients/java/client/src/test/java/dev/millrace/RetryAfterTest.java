package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.contract.v1.CommandsGrpc;
import dev.millrace.contract.v1.CreateProcessInstanceRequest;
import dev.millrace.contract.v1.CreateProcessInstanceResponse;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RetryAfterTest {
  /** What a broker sends, with the text "larger than max". */
  private static final String DETAILS =
      "CAgSD2xhcmdlciB0aGFuIG1heBpfCih0eXBlLmdvb2dsZWFwaXMuY29tL2dvb2dsZS5ycGMuRXJyb3JJbmZvEjMKDFJBVEVfTElNSVRFRBIMbWlsbHJhY2UuZGV2GhUKDHJldHJ5QWZ0ZXJNcxIFNjEyNTAaNQoodHlwZS5nb29nbGVhcGlzLmNvbS9nb29nbGUucnBjLlJldHJ5SW5mbxIJCgcIPRCA5Zp3";

  @Test
  void aTypedReasonCountsBeforeTheText() throws IOException {
    var status = com.google.rpc.Status.parseFrom(Base64.getDecoder().decode(DETAILS));
    var problem = MillraceException.of(StatusProto.toStatusRuntimeException(status), "");
    assertEquals("RATE_LIMITED", problem.getTypedReason());
    assertEquals(Duration.ofMillis(61_250), problem.getRetryAfter());
    assertTrue(problem.isRetryable());
  }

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
