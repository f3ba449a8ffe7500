package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.millrace.contract.v1.Credit;
import dev.millrace.contract.v1.JobStreamGrpc;
import dev.millrace.contract.v1.Subscribed;
import dev.millrace.contract.v1.WorkRequest;
import dev.millrace.contract.v1.WorkResponse;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where the credits of a worker with one job type go. */
@Timeout(60)
class StreamPoolTest {
  private static final class Gateway extends JobStreamGrpc.JobStreamImplBase {
    final CompletableFuture<Credit> firstCredit = new CompletableFuture<>();
    private final boolean hasPools;

    Gateway(boolean hasPools) {
      this.hasPools = hasPools;
    }

    @Override
    public StreamObserver<WorkRequest> work(StreamObserver<WorkResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WorkRequest request) {
          if (request.hasCredit()) {
            firstCredit.complete(request.getCredit());
            return;
          }
          var answer = Subscribed.newBuilder().setSubscription(1).setCreditsMax(1_000);
          answer.setActive(request.hasSubscribe());
          if (hasPools) {
            answer.setPooled(request.getSubscribe().hasPool());
          }
          responses.onNext(WorkResponse.newBuilder().setSubscribed(answer).build());
        }

        @Override
        public void onError(Throwable problem) {
          // The worker opens another stream.
        }

        @Override
        public void onCompleted() {
          responses.onCompleted();
        }
      };
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 8, 0", "false, 8, 1", "true, 2, 1"})
  void creditsOfALoneJobType(boolean hasPools, int max, int subscription) throws Exception {
    var gateway = new Gateway(hasPools);
    var address = new InetSocketAddress("127.0.0.1", 0);
    var server = NettyServerBuilder.forAddress(address).addService(gateway).build().start();
    var builder = MillraceClient.builder().address("grpc://127.0.0.1:" + server.getPort());
    try (var client = builder.authentication(Authentication.none()).build();
        var worker =
            Worker.builder(client).max(8).handle("lone", job -> null, t -> t.max(max)).start()) {
      var expected = Credit.newBuilder().setSubscription(subscription).setCount(max).build();
      assertEquals(expected, gateway.firstCredit.get());
      assertEquals(max, worker.metrics().types().get("lone").requested());
    } finally {
      server.shutdownNow();
    }
  }
}
