package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.millrace.contract.v1.DrainNotice;
import dev.millrace.contract.v1.JobBatch;
import dev.millrace.contract.v1.JobStreamGrpc;
import dev.millrace.contract.v1.Subscribed;
import dev.millrace.contract.v1.WorkRequest;
import dev.millrace.contract.v1.WorkResponse;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A broker takes back the jobs that a stream has not acknowledged when the worker closes it. */
@Timeout(60)
class StreamCloseTest {
  /** Sends a batch, and a drain notice right behind it. */
  private static final class Gateway extends JobStreamGrpc.JobStreamImplBase {
    /** The last acknowledged batch of each stream that the worker has closed. */
    final BlockingQueue<Long> acknowledgedAtClose = new LinkedBlockingQueue<>();

    @Override
    public StreamObserver<WorkRequest> work(StreamObserver<WorkResponse> responses) {
      return new StreamObserver<>() {
        private long acknowledged;

        @Override
        public void onNext(WorkRequest request) {
          acknowledged = Math.max(acknowledged, request.getDeliveryAck().getSequence());
          if (request.hasSubscribe()) {
            var open = Subscribed.newBuilder().setSubscription(1).setActive(true).setCreditsMax(9);
            var jobs = JobBatch.newBuilder().setSubscription(1).setSequence(1);
            responses.onNext(WorkResponse.newBuilder().setSubscribed(open).build());
            responses.onNext(WorkResponse.newBuilder().setJobs(jobs).build());
            responses.onNext(WorkResponse.newBuilder().setDrain(DrainNotice.newBuilder()).build());
          }
        }

        @Override
        public void onError(Throwable problem) {
          // The worker opens another stream.
        }

        @Override
        public void onCompleted() {
          acknowledgedAtClose.add(acknowledged);
          responses.onCompleted();
        }
      };
    }
  }

  @Test
  void acknowledgesItsJobsBeforeItCloses() throws Exception {
    var gateway = new Gateway();
    var address = new InetSocketAddress("127.0.0.1", 0);
    var server = NettyServerBuilder.forAddress(address).addService(gateway).build().start();
    var builder = MillraceClient.builder().address("grpc://127.0.0.1:" + server.getPort());
    try (var client = builder.authentication(Authentication.none()).build();
        var _ = Worker.builder(client).handle("lone", job -> null).start()) {
      // The first stream can be so slow that the usual timer acknowledges in time.
      for (var stream = 0; stream < 2; stream++) {
        assertEquals(1, gateway.acknowledgedAtClose.take());
      }
    } finally {
      server.shutdownNow();
    }
  }
}
