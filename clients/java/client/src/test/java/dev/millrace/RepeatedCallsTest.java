package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.millrace.contract.v1.CommandsGrpc;
import dev.millrace.contract.v1.CreateProcessInstanceRequest;
import dev.millrace.contract.v1.CreateProcessInstanceResponse;
import dev.millrace.contract.v1.EnqueueJobRequest;
import dev.millrace.contract.v1.EnqueueJobResponse;
import dev.millrace.contract.v1.EnqueueJobsRequest;
import dev.millrace.contract.v1.EnqueueJobsResponse;
import dev.millrace.contract.v1.GetResultRequest;
import dev.millrace.contract.v1.GetResultResponse;
import dev.millrace.contract.v1.JobsGrpc;
import dev.millrace.contract.v1.ResultState;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls whose first answer gets lost. */
@Timeout(180)
class RepeatedCallsTest {
  private final List<String> sent = new CopyOnWriteArrayList<>();

  private <A> void answerSecond(String id, StreamObserver<A> observer, A answer) {
    sent.add(id);
    if (sent.size() == 1) {
      observer.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
    } else {
      observer.onNext(answer);
      observer.onCompleted();
    }
  }

  private final class Jobs extends JobsGrpc.JobsImplBase {
    @Override
    public void enqueueJob(EnqueueJobRequest request, StreamObserver<EnqueueJobResponse> answer) {
      answerSecond(request.getRequestId(), answer, EnqueueJobResponse.getDefaultInstance());
    }

    @Override
    public void enqueueJobs(
        EnqueueJobsRequest request, StreamObserver<EnqueueJobsResponse> answer) {
      answerSecond(
          request.getItems(0).getRequestId(), answer, EnqueueJobsResponse.getDefaultInstance());
    }

    @Override
    public void getResult(GetResultRequest request, StreamObserver<GetResultResponse> answer) {
      answerSecond(
          request.toString(),
          answer,
          GetResultResponse.newBuilder().setState(ResultState.RESULT_STATE_COMPLETED).build());
    }
  }

  private final class Commands extends CommandsGrpc.CommandsImplBase {
    @Override
    public void createProcessInstance(
        CreateProcessInstanceRequest request,
        StreamObserver<CreateProcessInstanceResponse> answer) {
      answerSecond(
          request.getRequestId(), answer, CreateProcessInstanceResponse.getDefaultInstance());
    }
  }

  private void assertRepeated(Runnable call) {
    sent.clear();
    call.run();
    assertFalse(sent.get(0).isEmpty());
    assertEquals(List.of(sent.get(0), sent.get(0)), sent);
  }

  @Test
  void areSentAgainWithTheSameId() throws IOException {
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new Jobs())
            .addService(new Commands())
            .build()
            .start();
    var wait = Duration.ofMinutes(1);
    try (var client =
        MillraceClient.builder()
            .address("grpc://127.0.0.1:" + server.getPort())
            .timeout(wait)
            .authentication(Authentication.none())
            .build()) {
      var job = new dev.millrace.api.EnqueueJobRequest().type("mail");
      assertRepeated(() -> client.api().enqueueJob(job));
      assertRepeated(() -> client.api().enqueueJobs(call -> call.items(job)));
      assertRepeated(() -> client.enqueue(NewJob.of("mail", null)));
      assertRepeated(() -> client.createInstance(NewInstance.of("order").requestId("order-7")));
      assertRepeated(() -> client.result(1, Void.class, wait));
    } finally {
      server.shutdownNow();
    }
  }
}
