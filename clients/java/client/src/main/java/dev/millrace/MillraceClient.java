package dev.millrace;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import dev.millrace.api.CreateProcessInstanceWithResultRequest;
import dev.millrace.api.EvaluateDecisionRequest;
import dev.millrace.api.MillraceApi;
import dev.millrace.api.PublishMessageRequest;
import dev.millrace.api.TopologyRequest;
import dev.millrace.api.WireCalls;
import dev.millrace.contract.gateway.CompleteJobRequest;
import dev.millrace.contract.gateway.DeployResourceRequest;
import dev.millrace.contract.gateway.DeployResourceResponse;
import dev.millrace.contract.gateway.Resource;
import dev.millrace.contract.gateway.TopologyResponse;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends commands. It is safe for use by many threads, and connects with its first call. Its methods
 * throw a {@link MillraceException} when a call fails. Variables are records, maps or anything else
 * that Jackson writes as a JSON object.
 */
public final class MillraceClient implements AutoCloseable {
  /** For commands. */
  private final Connection commands;

  /** Long calls have a connection of their own, so that no command waits behind them. */
  final Connection streams;

  final Json json;
  private final String tenantId;

  /** The tenants of a worker that names none. */
  final List<String> workerTenantIds;

  final Duration timeout;
  private final String addresses;

  private MillraceClient(Builder builder) {
    var environment = new Environment(System.getenv());
    var texts = builder.addresses.isEmpty() ? environment.addresses() : builder.addresses;
    var parsed = texts.stream().map(Address::parse).toList();
    var authentication =
        builder.authentication == null ? environment.authentication() : builder.authentication;
    addresses = String.join(",", parsed.stream().map(Address::toString).toList());
    timeout = builder.timeout == null ? environment.timeout() : builder.timeout;
    tenantId = builder.tenantId == null ? environment.tenantId() : builder.tenantId;
    workerTenantIds = environment.workerTenantIds(tenantId);
    var tls = builder.tls;
    var watches = Connection.watches(parsed, authentication, tls, environment);
    commands =
        Connection.to(parsed, watches, authentication, tls, environment, builder.interceptors);
    streams =
        Connection.to(parsed, watches, authentication, tls, environment, builder.interceptors);
    var owner = new StoreOwner(new StoreOwner.Cluster(commands), tenant(null));
    var codec = builder.codec == null ? null : new VariableCodec(builder.codec, owner);
    json =
        new Json(
            builder.mapping == null ? new Jackson2Mapping(Json.defaultMapper()) : builder.mapping,
            codec);
  }

  /** A client with the settings of the environment, such as {@code MILLRACE_ADDRESS}. */
  public static MillraceClient create() {
    return builder().build();
  }

  /** A client with settings of its own. What is left out comes from the environment. */
  public static Builder builder() {
    return new Builder();
  }

  /** Settings of a {@link MillraceClient}. */
  public static final class Builder {
    private final List<String> addresses = new ArrayList<>();
    private final List<ClientInterceptor> interceptors = new ArrayList<>();
    private Authentication authentication;
    private SslContext tls;
    private String tenantId;
    private Duration timeout;
    private JsonMapping mapping;
    private VariableCodec codec;

    private Builder() {}

    /**
     * Adds a gateway: {@code host}, {@code host:port}, or one of these with {@code grpc://} (plain
     * text) or {@code grpcs://} (TLS). Calls go to all gateways in turn. Default: {@code
     * 127.0.0.1:26500}.
     */
    public Builder address(String address) {
      addresses.add(address);
      return this;
    }

    /** How calls authenticate. */
    public Builder authentication(Authentication authentication) {
      this.authentication = authentication;
      return this;
    }

    /** Encrypts the connections with these settings; {@code GrpcSslContexts} makes them. */
    public Builder tls(SslContext tls) {
      this.tls = tls;
      return this;
    }

    /**
     * Does nothing.
     *
     * @throws IllegalArgumentException unless the year is 2027
     */
    public Builder edition(int year) {
      Defaults.checkEdition(year);
      return this;
    }

    /** The tenant of all calls. */
    public Builder tenantId(String tenantId) {
      this.tenantId = tenantId;
      return this;
    }

    /** Longest time for one attempt of a command. Default: 10 s. */
    public Builder timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /**
     * Reads and writes variables with a copy of this mapper, which gets the {@link
     * VariablesModule}. Default: one that ignores unknown properties.
     */
    public Builder objectMapper(ObjectMapper mapper) {
      return mapping(mapper == null ? null : new Jackson2Mapping(mapper));
    }

    /**
     * Reads and writes variables in place of an {@link #objectMapper}; see {@link Jackson3Mapping}.
     */
    public Builder mapping(JsonMapping mapping) {
      this.mapping = mapping;
      return this;
    }

    /** Seals and stores variables, also for the workers of this client. Default: none. */
    public Builder codec(VariableCodec codec) {
      this.codec = codec;
      return this;
    }

    /** Wraps all gRPC calls, as {@link Tracing#commands()} does. The first one is the outermost. */
    public Builder intercept(ClientInterceptor interceptor) {
      // gRPC calls the last one first.
      interceptors.add(0, interceptor);
      return this;
    }

    /**
     * Makes the client.
     *
     * @throws MillraceException if a setting is wrong
     */
    public MillraceClient build() {
      return new MillraceClient(this);
    }
  }

  /**
   * All calls of applications, among them searches, batch operations and user tasks.
   *
   * <pre>{@code
   * client.api().listRunsAll(list -> list.filter(runs -> runs.states(RunState.FAILED))).toList();
   * }</pre>
   */
  public MillraceApi api() {
    return new MillraceApi(new ApiCalls(this, tenant(null), json));
  }

  /** The generated calls below {@link #api()}, for methods that take or return protobuf's types. */
  WireCalls wire() {
    return new WireCalls(new ApiCalls(this, tenant(null), json));
  }

  /** An instance with an empty tenant gets the default one, not that of the client. */
  private WireCalls wire(NewInstance instance) {
    var tenant = tenant(instance.tenantId);
    return new WireCalls(new ApiCalls(this, tenant, json.forTenant(tenant)));
  }

  /**
   * Sends a command that {@link #api()} lacks, with the same retries and errors.
   *
   * <pre>{@code
   * client.call(RunsGrpc.getGetRunJournalMethod(), request);
   * }</pre>
   */
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return commands.call(method, request, timeout, Repeatable.test(method, request));
  }

  /** Sends a command once. */
  <Q, A> A callOnce(MethodDescriptor<Q, A> method, Q request, Duration limit) {
    return commands.callOnce(method, request, limit);
  }

  /** Deploys files with processes, decisions and forms, all or none. */
  public DeployResourceResponse deploy(Path... files) {
    var resources = new ArrayList<Resource>();
    for (var file : files) {
      try {
        resources.add(resource(file.getFileName().toString(), Files.readAllBytes(file)));
      } catch (IOException e) {
        throw new UncheckedIOException("expected a file, but " + e, e);
      }
    }
    return deployAll(resources);
  }

  /** Deploys one file from memory. Its name ends with .bpmn, .dmn or .form. */
  public DeployResourceResponse deploy(String name, byte[] content) {
    return deployAll(List.of(resource(name, content)));
  }

  /** Deploys files from memory together, all or none. */
  public DeployResourceResponse deployAll(List<Resource> files) {
    var request = DeployResourceRequest.newBuilder().setTenantId(tenant(null)).setStrict(true);
    return wire().deployResource(request.addAllResources(files));
  }

  private static Resource resource(String name, byte[] content) {
    return Resource.newBuilder().setName(name).setContent(ByteString.copyFrom(content)).build();
  }

  /** Deletes a process definition, a decision requirements graph or a form. */
  public void deleteResource(long key) {
    api().deleteResource(call -> call.resourceKey(key));
  }

  /** Starts an instance of a process. Returns when the instance has started. */
  public ProcessInstance createInstance(NewInstance instance) {
    if (!instance.requestId.isEmpty()) {
      var answer = wire(instance).createProcessInstanceOnce(instance.requestOnce());
      return new ProcessInstance(
          answer.getProcessInstanceKey(),
          answer.getBpmnProcessId(),
          answer.getProcessDefinitionKey(),
          answer.getVersion(),
          answer.getRepeated());
    }
    var answer = wire(instance).createProcessInstance(instance.request());
    return new ProcessInstance(
        answer.getProcessInstanceKey(),
        answer.getBpmnProcessId(),
        answer.getProcessDefinitionKey(),
        answer.getVersion(),
        false);
  }

  /** Does the same as with a timeout of 30 s. */
  public <T> T runInstance(NewInstance instance, Class<T> resultType) {
    return runInstance(instance, resultType, Duration.ofSeconds(30));
  }

  /**
   * Starts an instance, waits until it has completed, and returns its variables. An instance that
   * takes longer than the timeout continues, and the error is {@link ErrorCode#DEADLINE_EXCEEDED}.
   */
  public <T> T runInstance(NewInstance instance, Class<T> resultType, Duration wait) {
    String variables;
    if (instance.requestId.isEmpty()) {
      var request =
          new CreateProcessInstanceWithResultRequest()
              .request(instance.request())
              .requestTimeout(wait);
      variables = wire(instance).createProcessInstanceWithResult(request).getVariables();
    } else {
      var request = instance.requestOnce().awaitResult(true).requestTimeout(wait);
      variables = wire(instance).createProcessInstanceOnce(request).getVariables();
    }
    return read(variables, Types.of(resultType), "runInstance");
  }

  /** The same for a generic type. */
  public <T> T runInstance(NewInstance instance, TypeReference<T> resultType, Duration wait) {
    return runInstance(instance, Types.tokenOf(resultType), wait);
  }

  /**
   * Ends an instance and everything in it. The error is {@link ErrorCode#NOT_FOUND} when it has
   * ended already.
   */
  public void cancelInstance(long instanceKey) {
    api().cancelProcessInstance(call -> call.processInstanceKey(instanceKey));
  }

  /**
   * Sets variables of a process instance or of an element instance. Each variable is set in the
   * nearest outer scope that has it, otherwise in the process instance.
   */
  public void setVariables(long scopeKey, Object variables) {
    setVariables(scopeKey, variables, false);
  }

  /** Sets variables in exactly this scope. */
  public void setLocalVariables(long scopeKey, Object variables) {
    setVariables(scopeKey, variables, true);
  }

  private void setVariables(long scopeKey, Object variables, boolean isLocal) {
    api()
        .setVariables(
            call -> call.elementInstanceKey(scopeKey).variables(variables).local(isLocal));
  }

  /**
   * Tries the failed step of an instance again. A job without retries needs some first: see {@link
   * #updateJobRetries}.
   */
  public void resolveIncident(long incidentKey) {
    api().resolveIncident(call -> call.incidentKey(incidentKey));
  }

  /** Publishes a message, and returns its key. */
  public long publishMessage(Message message) {
    var request =
        new PublishMessageRequest()
            .name(message.name)
            .correlationKey(message.correlationKey)
            .timeToLive(message.timeToLive)
            .messageId(message.id)
            .variables(message.variables);
    if (!message.hasTimeToLive) {
      try {
        return api().publishMessageOnce(it -> it.message(request).bufferForOpen(true)).messageKey();
      } catch (MillraceException e) {
        // Zeebe has only its own call.
        if (e.code() != ErrorCode.UNIMPLEMENTED) {
          throw e;
        }
      }
    }
    return api().publishMessage(request).key();
  }

  /** Sends a signal to all elements that wait for it, and returns its key. */
  public long broadcastSignal(String name, Object variables) {
    return api().broadcastSignal(call -> call.signalName(name).variables(variables)).key();
  }

  /**
   * Completes a job, for example one that a person or another system has worked on. Jobs of a
   * worker are completed when their handler returns. For a result that is no JSON object, use
   * {@link #completeJob(JobDefinition, long, Object)}.
   */
  public void completeJob(long jobKey, Object result) {
    api().completeJob(call -> call.jobKey(jobKey).variables(result));
  }

  /**
   * Completes a job of a definition with what its handler could return, such as a list or a number.
   */
  public <O> void completeJob(JobDefinition<?, O> definition, long jobKey, O result) {
    var text = Json.forCall(() -> json.encodeRunResult(result, true));
    wire().completeJob(CompleteJobRequest.newBuilder().setJobKey(jobKey).setVariables(text));
  }

  /**
   * Reports that an attempt failed.
   *
   * @param retries the attempts that are left; with 0 the broker raises an incident
   * @param message the text for the incident
   * @param backoff the wait before the next attempt
   */
  public void failJob(long jobKey, int retries, String message, Duration backoff) {
    api()
        .failJob(
            call ->
                call.jobKey(jobKey).retries(retries).errorMessage(message).retryBackOff(backoff));
  }

  /** Throws a BPMN error at the element of a job. An error event in the diagram catches it. */
  public void throwError(long jobKey, BpmnError error) {
    api()
        .throwError(
            call ->
                call.jobKey(jobKey)
                    .errorCode(error.getCode())
                    .errorMessage(error.getText())
                    .variables(error.getVariables()));
  }

  /** Sets the attempts that a job has left, at least 1. */
  public void updateJobRetries(long jobKey, int retries) {
    api().updateJobRetries(call -> call.jobKey(jobKey).retries(retries));
  }

  /** Evaluates the latest version of a decision. The result is null when no rule matched. */
  public <T> T evaluateDecision(String decisionId, Object variables, Class<T> resultType) {
    var object = Payload.received(json.writeForCall(variables, false), false, json);
    var answer =
        wire()
            .evaluateDecision(
                new EvaluateDecisionRequest().decisionId(decisionId).variables(object));
    if (!answer.getFailedDecisionId().isEmpty()) {
      throw new MillraceException(
          ErrorCode.FAILED_PRECONDITION,
          "EvaluateDecision",
          "expected a result, but decision "
              + answer.getFailedDecisionId()
              + " failed: "
              + answer.getFailureMessage(),
          null);
    }
    return json.readAnswer(
        answer.getDecisionOutput(), Types.of(resultType), "EvaluateDecision", false);
  }

  /** The same for a generic type, such as the list of a decision that collects. */
  public <T> T evaluateDecision(String decisionId, Object variables, TypeReference<T> resultType) {
    return evaluateDecision(decisionId, variables, Types.tokenOf(resultType));
  }

  /** Enqueues a job, which needs no deployment. Retries of the call start no second one. */
  public <O> JobRun<O> enqueue(NewJob<O> job) {
    return new Enqueuer(this).enqueue(job);
  }

  /** Enqueues any number of jobs. Each has its run or its error, in the same order. */
  public <O> List<Enqueued<O>> enqueueAll(List<NewJob<O>> jobs) {
    return new Enqueuer(this).enqueueAll(jobs);
  }

  /** Waits for what the handler of a job returns; see {@link #result(long, Class, Duration)}. */
  public <O> O result(JobRun<O> run, Duration wait) {
    return result(run.key(), run.resultType(), wait);
  }

  /**
   * Returns the result of a job or the variables of another instance, before or after its end. The
   * wait outlasts an outage.
   *
   * @throws NoResult if it was cancelled, has ended as failed or has an incident
   * @throws MillraceException with {@link ErrorCode#DEADLINE_EXCEEDED} if it runs after the wait
   */
  public <T> T result(long instanceKey, Class<T> resultType, Duration wait) {
    return new Enqueuer(this).result(instanceKey, Types.of(resultType), wait);
  }

  /** The same for a generic type, such as {@code new TypeReference<List<Item>>() {}}. */
  public <T> T result(long instanceKey, TypeReference<T> resultType, Duration wait) {
    return new Enqueuer(this).result(instanceKey, resultType.getType(), wait);
  }

  /** Sends to, cancels and retries runs. */
  public Runs runs() {
    return new Runs(this);
  }

  /**
   * Replays the open runs of a job type against a handler, and names those that a worker would
   * refuse or hand back, and those whose handler a worker would refuse in a new run. Run it with
   * the old code too, to check a rollback. No step runs and nothing is written, but code outside of
   * steps does run. Each run gets 30 s. It needs the permission to read.
   */
  public ReplayReport checkReplay(String type, JobHandler handler) throws InterruptedException {
    return DryReplays.check(this, type, handler);
  }

  /** The same for the handler of a definition. */
  public <I, O> ReplayReport checkReplay(
      JobDefinition<I, O> definition, JobDefinition.Handler<I, O> handler)
      throws InterruptedException {
    return checkReplay(
        definition.type(), job -> handler.handle(job, job.variables(definition.inputType)));
  }

  /** Sets, controls and lists schedules. */
  public Schedules schedules() {
    return new Schedules(this);
  }

  /** Sets, removes and lists the limits of job types. */
  public Limits limits() {
    return new Limits(this);
  }

  /** Suspends and resumes instances, processes and job types. */
  public Suspensions suspensions() {
    return new Suspensions(api());
  }

  /** Returns the brokers and partitions of the cluster. */
  public TopologyResponse topology() {
    return wire().topology(new TopologyRequest());
  }

  String write(Object variables, String... keys) {
    return json.writeForCall(variables, true, keys);
  }

  <T> T read(String text, Type type, String method) {
    return json.readAnswer(text, type, method, true);
  }

  String tenant(String wanted) {
    var id = wanted == null ? tenantId : wanted;
    return id == null ? "" : id;
  }

  /** The gateways, for the log. */
  String addresses() {
    return addresses;
  }

  /** Ends all calls and closes the connections. Close its workers first. */
  @Override
  public void close() {
    commands.close();
    streams.close();
  }
}
