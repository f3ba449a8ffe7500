package dev.millrace.testing;

import dev.millrace.contract.v1.WorkResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Notes the calls that a worker cancels, and the subscriptions that the broker refuses. */
final class SourceFaults implements ClientInterceptor {
  final List<String> seen = new CopyOnWriteArrayList<>();

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(watching(listener), headers);
      }

      @Override
      public void cancel(String message, Throwable cause) {
        seen.add(message);
        super.cancel(message, cause);
      }
    };
  }

  private <A> ClientCall.Listener<A> watching(ClientCall.Listener<A> listener) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onMessage(A message) {
        if (message instanceof WorkResponse work && work.getSubscribed().getCode() != 0) {
          seen.add(work.getSubscribed().getMessage());
        }
        super.onMessage(message);
      }
    };
  }
}
