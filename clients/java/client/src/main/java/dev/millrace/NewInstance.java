package dev.millrace;

import dev.millrace.api.CreateProcessInstanceOnceRequest;
import dev.millrace.api.CreateProcessInstanceRequest;
import java.util.List;

/**
 * The process to start.
 *
 * <pre>{@code
 * client.createInstance(NewInstance.of("order").variables(new Order(12)));
 * }</pre>
 */
public final class NewInstance {
  final String processId;
  final long processDefinitionKey;
  int version = -1;
  Object variables;
  String businessId;
  List<String> tags = List.of();
  String tenantId;
  String requestId = "";

  private NewInstance(String processId, long processDefinitionKey) {
    this.processId = processId;
    this.processDefinitionKey = processDefinitionKey;
  }

  /** Starts the latest version of the process with this id in the model. */
  public static NewInstance of(String processId) {
    return new NewInstance(processId, 0);
  }

  /** Starts exactly the definition with this key. */
  public static NewInstance ofDefinition(long processDefinitionKey) {
    return new NewInstance("", processDefinitionKey);
  }

  /** Starts this version. */
  public NewInstance version(int version) {
    this.version = version;
    return this;
  }

  /** Variables of the instance: a record, a map, or anything else that is a JSON object. */
  public NewInstance variables(Object variables) {
    this.variables = variables;
    return this;
  }

  /** An id that you choose, at most 256 characters. Called instances inherit it. */
  public NewInstance businessId(String businessId) {
    this.businessId = businessId;
    return this;
  }

  /** Tags of the instance. */
  public NewInstance tags(String... tags) {
    this.tags = List.of(tags);
    return this;
  }

  /** The tenant of the process. Default: that of the client. */
  public NewInstance tenantId(String tenantId) {
    this.tenantId = tenantId;
    return this;
  }

  /**
   * Makes the command safe to repeat: Millrace answers a second one with this id with the first
   * instance. At most 128 characters. Zeebe does not know it.
   */
  public NewInstance requestId(String requestId) {
    this.requestId = requestId;
    return this;
  }

  CreateProcessInstanceRequest request() {
    return new CreateProcessInstanceRequest()
        .bpmnProcessId(processId)
        .processDefinitionKey(processDefinitionKey)
        .version(version)
        .variables(variables)
        .tags(tags)
        .businessId(businessId);
  }

  CreateProcessInstanceOnceRequest requestOnce() {
    return new CreateProcessInstanceOnceRequest().instance(request()).requestId(requestId);
  }
}
