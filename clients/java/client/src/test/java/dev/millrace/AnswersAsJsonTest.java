package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.contract.v1.GetRunRequest;
import dev.millrace.contract.v1.GetRunResponse;
import dev.millrace.contract.v1.RunsGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class AnswersAsJsonTest {
  @Test
  void bothJacksonsAndHandlersWriteTheFields() throws IOException {
    var runs =
        new RunsGrpc.RunsImplBase() {
          @Override
          public void getRun(GetRunRequest request, StreamObserver<GetRunResponse> answer) {
            var found = GetRunResponse.newBuilder();
            found.getRunBuilder().setKey(7).setType("mail").setEnqueuedAtMs(1_000).addTags("a");
            found.getRunBuilder().setStateValue(2).setInput("{\"total\":19.90}");
            answer.onNext(found.build());
            answer.onCompleted();
          }
        };
    var address = new InetSocketAddress("127.0.0.1", 0);
    var server = NettyServerBuilder.forAddress(address).addService(runs).build().start();
    var builder = MillraceClient.builder().address("grpc://127.0.0.1:" + server.getPort());
    try (var client = builder.authentication(Authentication.none()).build()) {
      var run = client.api().getRun(get -> get.ref(ref -> ref.key(7))).run().orElseThrow();
      var text = Json.defaultMapper().writeValueAsString(run);
      for (var member :
          List.of(
              "\"key\":7",
              "\"state\":\"WAITING\"",
              "\"tags\":[\"a\"]",
              "\"input\":{\"total\":19.90}",
              "\"result\":null",
              "\"enqueuedAt\":\"1970-01-01T00:00:01Z\"")) {
        assertTrue(text.contains(member), member + " in " + text);
      }
      var members = JsonMembers.of(text);
      assertEquals(members, JsonMembers.of(JsonMapper.shared().writeValueAsString(run)));
      var ofJackson3 = new Json(Jackson3Mapping.of(JsonMapper.shared()), VariableCodec.create());
      for (var json : List.of(client.json, ofJackson3)) {
        assertEquals(members, JsonMembers.of(json.encode(run)));
      }
    } finally {
      server.shutdownNow();
    }
  }
}
