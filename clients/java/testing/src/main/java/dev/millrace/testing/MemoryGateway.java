package dev.millrace.testing;

import com.google.protobuf.Message;
import dev.millrace.contract.gateway.CompleteJobResponse;
import dev.millrace.contract.gateway.FailJobResponse;
import dev.millrace.contract.gateway.GatewayGrpc;
import dev.millrace.contract.gateway.ThrowErrorResponse;
import dev.millrace.contract.gateway.UpdateJobTimeoutResponse;
import dev.millrace.contract.v1.AttemptsGrpc;
import dev.millrace.contract.v1.CommandsGrpc;
import dev.millrace.contract.v1.FanOutsGrpc;
import dev.millrace.contract.v1.HandOverJobResponse;
import dev.millrace.contract.v1.JobsGrpc;
import dev.millrace.contract.v1.JournalGrpc;
import dev.millrace.contract.v1.ProgressGrpc;
import dev.millrace.contract.v1.ReportProgressResponse;
import dev.millrace.contract.v1.RunsGrpc;
import dev.millrace.contract.v1.SaveCheckpointResponse;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The gRPC server of the in-memory test broker, on a loopback port. It passes each supported call
 * to {@link MemoryRuns}, one at a time.
 */
final class MemoryGateway extends HandlerRegistry {
  private final MemoryRuns runs;
  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

  MemoryGateway(MemoryRuns runs) {
    super();
    this.runs = runs;
    add(JobsGrpc.getEnqueueJobMethod(), runs::enqueue);
    add(JobsGrpc.getGetResultMethod(), runs::result);
    add(RunsGrpc.getSendToRunMethod(), runs::send);
    add(RunsGrpc.getCancelRunMethod(), runs::cancel);
    add(CommandsGrpc.getAdvanceClockMethod(), runs::advance);
    add(GatewayGrpc.getPublishMessageMethod(), runs::publish);
    add(CommandsGrpc.getPublishMessageMethod(), runs::publishOnce);
    add(GatewayGrpc.getActivateJobsMethod(), runs::activate);
    add(
        JournalGrpc.getWriteJournalMethod(),
        call -> runs.held(call.getJobKey(), call.getLeaseToken()).write(call));
    add(
        FanOutsGrpc.getReadOutcomesMethod(),
        call -> runs.held(call.getJobKey(), call.getLeaseToken()).outcomes(call));
    command(
        GatewayGrpc.getCompleteJobMethod(),
        CompleteJobResponse.getDefaultInstance(),
        call -> runs.held(call.getJobKey(), call.getJobLeaseToken()).complete(call.getVariables()));
    command(
        GatewayGrpc.getFailJobMethod(),
        FailJobResponse.getDefaultInstance(),
        call -> runs.held(call.getJobKey(), call.getJobLeaseToken()).fail(call));
    command(
        GatewayGrpc.getThrowErrorMethod(),
        ThrowErrorResponse.getDefaultInstance(),
        call -> runs.held(call.getJobKey(), call.getJobLeaseToken()).throwError(call));
    command(
        GatewayGrpc.getUpdateJobTimeoutMethod(),
        UpdateJobTimeoutResponse.getDefaultInstance(),
        call -> runs.held(call.getJobKey(), call.getJobLeaseToken()));
    command(
        AttemptsGrpc.getSaveCheckpointMethod(),
        SaveCheckpointResponse.getDefaultInstance(),
        call ->
            runs.held(call.getJobKey(), call.getLeaseToken())
                .save(call.getVariables(), call.getInStep()));
    command(
        AttemptsGrpc.getHandOverJobMethod(),
        HandOverJobResponse.getDefaultInstance(),
        call -> runs.held(call.getJobKey(), call.getLeaseToken()).handOver());
    command(
        ProgressGrpc.getReportProgressMethod(),
        ReportProgressResponse.getDefaultInstance(),
        call -> {});
  }

  Server start() {
    try {
      return NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
          .fallbackHandlerRegistry(this)
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
    return methods.get(name);
  }

  private <Q, A> void command(MethodDescriptor<Q, A> method, A answer, Consumer<Q> effect) {
    add(
        method,
        request -> {
          effect.accept(request);
          return answer;
        });
  }

  private <Q, A> void add(MethodDescriptor<Q, A> method, Function<Q, A> answer) {
    var handler =
        ServerCalls.<Q, A>asyncUnaryCall(
            (request, caller) -> {
              try {
                WideIntegers.refuseIn((Message) request);
                caller.onNext(runs.exclusively(() -> answer.apply(request)));
                caller.onCompleted();
              } catch (StatusRuntimeException e) {
                caller.onError(e);
              }
            });
    methods.put(method.getFullMethodName(), ServerMethodDefinition.create(method, handler));
  }
}
