package dev.millrace;

import dev.millrace.contract.gateway.PublishMessageRequest;
import dev.millrace.contract.v1.CreateProcessInstancesRequest;
import dev.millrace.contract.v1.EnqueueJobsRequest;
import io.grpc.MethodDescriptor;

/** Which commands can run twice without harm. */
final class Repeatable {
  private Repeatable() {}

  static boolean test(MethodDescriptor<?, ?> method, Object request) {
    if (request instanceof PublishMessageRequest message) {
      // A second one is refused while the first is kept.
      return !message.getMessageId().isEmpty() && message.getTimeToLive() > 0;
    }
    if (request instanceof CreateProcessInstancesRequest batch) {
      return batch.getItemsList().stream().noneMatch(item -> item.getRequestId().isEmpty());
    }
    if (request instanceof EnqueueJobsRequest batch) {
      return batch.getItemsList().stream().noneMatch(item -> item.getRequestId().isEmpty());
    }
    if (request instanceof com.google.protobuf.Message message) {
      var requestId = message.getDescriptorForType().findFieldByName("request_id");
      if (requestId != null) {
        return !message.getField(requestId).equals("");
      }
    }
    return !NotIdempotent.METHODS.contains(method.getFullMethodName());
  }
}
