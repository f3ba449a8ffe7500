package dev.millrace;

import dev.millrace.contract.gateway.PublishMessageRequest;
import dev.millrace.contract.v1.CreateProcessInstancesRequest;
import io.grpc.MethodDescriptor;
import java.util.Set;

/** Which commands can run twice without harm. */
final class Repeatable {
  /** They would start something a second time, or be refused after their own success. */
  private static final Set<String> ONCE =
      Set.of(
          "gateway_protocol.Gateway/CreateProcessInstance",
          "gateway_protocol.Gateway/CreateProcessInstanceWithResult",
          "gateway_protocol.Gateway/ModifyProcessInstance",
          "gateway_protocol.Gateway/BroadcastSignal",
          "gateway_protocol.Gateway/EvaluateConditional",
          "millrace.v1.Runs/RetryRun",
          "millrace.v1.Suspensions/SuspendProcessInstance",
          "millrace.v1.Suspensions/ResumeProcessInstance");

  private Repeatable() {}

  static boolean test(MethodDescriptor<?, ?> method, Object request) {
    if (request instanceof PublishMessageRequest message) {
      // A second one is refused while the first is kept.
      return !message.getMessageId().isEmpty() && message.getTimeToLive() > 0;
    }
    if (request instanceof CreateProcessInstancesRequest batch) {
      return batch.getItemsList().stream().noneMatch(item -> item.getRequestId().isEmpty());
    }
    if (request instanceof com.google.protobuf.Message message) {
      var requestId = message.getDescriptorForType().findFieldByName("request_id");
      if (requestId != null) {
        return !message.getField(requestId).equals("");
      }
    }
    return !ONCE.contains(method.getFullMethodName());
  }
}
