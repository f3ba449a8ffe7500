import io.camunda.client.CamundaClient;
import io.camunda.client.api.command.FinalCommandStep;
import io.camunda.client.api.response.ActivatedJob;
import io.camunda.client.api.response.DeploymentEvent;
import io.camunda.client.api.search.enums.ElementInstanceType;
import io.camunda.client.api.search.response.SearchResponse;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Calls the operations of the REST API through camunda-client-java, unchanged. Arguments: the address
 * of the API without /v2, and the folder `test` of the repository. Prints one line for each call that
 * fails.
 */
class JavaClient {
  /** The answers follow the commands a little later. */
  static final Duration WAIT = Duration.ofSeconds(10);
  static int calls = 0;
  static int failures = 0;
  static CamundaClient client;
  static Path folder;

  public static void main(String[] arguments) throws Exception {
    folder = Path.of(arguments[1]);
    client = CamundaClient.newClientBuilder().restAddress(URI.create(arguments[0])).preferRestOverGrpc(true).build();
    for (Story story : List.<Story>of(JavaClient::cluster, JavaClient::instances, JavaClient::worker, JavaClient::messages, JavaClient::people, JavaClient::definitions)) {
      try {
        story.tell();
      } catch (Exception error) {
        failures++;
        System.out.println("FAILED the rest of the story: " + error);
      }
    }
    client.close();
    System.out.println(calls - failures + " of " + calls + " calls passed");
    System.exit(failures == 0 ? 0 : 1);
  }

  interface Story {
    void tell() throws Exception;
  }

  /** Sends a request; again while the answer is not the expected one. */
  static <T> T call(String name, Supplier<FinalCommandStep<T>> request, Predicate<T> expected) throws Exception {
    calls++;
    Instant end = Instant.now().plus(WAIT);
    while (true) {
      String problem;
      try {
        T answer = request.get().send().join();
        if (expected.test(answer)) return answer;
        problem = "the answer is not the expected one: " + answer;
      } catch (RuntimeException error) {
        problem = error + (error.getCause() == null ? "" : "; " + error.getCause());
      }
      if (Instant.now().isAfter(end)) {
        failures++;
        System.out.println("FAILED " + name + ": " + problem.substring(0, Math.min(400, problem.length())));
        return null;
      }
      Thread.sleep(100);
    }
  }

  static <T> T call(String name, Supplier<FinalCommandStep<T>> request) throws Exception {
    return call(name, request, answer -> true);
  }

  /** Searches until there is an item, and returns the first. */
  static <T> T search(String name, Supplier<FinalCommandStep<SearchResponse<T>>> request) throws Exception {
    return call(name, request, answer -> !answer.items().isEmpty()).items().get(0);
  }

  static DeploymentEvent deploy(String... files) throws Exception {
    return call("deploy", () -> {
      var command = client.newDeployResourceCommand().addResourceFile(folder.resolve(files[0]).toString());
      for (int index = 1; index < files.length; index++) command = command.addResourceFile(folder.resolve(files[index]).toString());
      return command;
    });
  }

  static long create(String process, Map<String, Object> variables) throws Exception {
    return call("create", () -> client.newCreateInstanceCommand().bpmnProcessId(process).latestVersion().variables(variables)).getProcessInstanceKey();
  }

  static ActivatedJob job(String type, long instance) throws Exception {
    var answer = call("activate", () -> client.newActivateJobsCommand().jobType(type).maxJobsToActivate(50).timeout(Duration.ofSeconds(2)), found ->
        found.getJobs().stream().anyMatch(job -> job.getProcessInstanceKey() == instance || instance == 0));
    return answer.getJobs().stream().filter(job -> job.getProcessInstanceKey() == instance || instance == 0).findFirst().get();
  }

  static void cluster() throws Exception {
    // A proxy shows the broker of each cluster.
    int brokers = Math.max(1, Integer.parseInt(System.getenv().getOrDefault("CLUSTERS", "0")));
    call("topology", () -> client.newTopologyRequest(), answer -> answer.getBrokers().size() == brokers);
    call("status", () -> client.newStatusRequest());
    call("pin clock", () -> client.newPinClockCommand().time(Instant.now()));
    call("reset clock", () -> client.newResetClockCommand());
  }

  static void instances() throws Exception {
    deploy("models/child.bpmn", "models/call-activity.bpmn");
    long root = create("call-activity", Map.of("order", "J-7"));
    long called = search("search instances", () -> client.newProcessInstanceSearchRequest().filter(filter -> filter.parentProcessInstanceKey(root))).getProcessInstanceKey();
    ActivatedJob failed = job("work", called);
    long element = failed.getElementInstanceKey();
    call("update job", () -> client.newUpdateJobCommand(failed.getKey()).update(2, 60_000L));
    call("fail job", () -> client.newFailCommand(failed.getKey()).retries(0).errorMessage("the bank is down"));
    long incident = search("incidents of an instance", () -> client.newIncidentsByProcessInstanceSearchRequest(root)).getIncidentKey();
    search("incidents of an element", () -> client.newIncidentsByElementInstanceSearchRequest(element));
    search("search incidents", () -> client.newIncidentSearchRequest().filter(filter -> filter.processInstanceKey(called)));
    call("get incident", () -> client.newIncidentGetRequest(incident), answer -> answer.getErrorMessage().equals("the bank is down"));
    call("get instance", () -> client.newProcessInstanceGetRequest(called), answer -> answer.getParentProcessInstanceKey() == root);
    call("call hierarchy", () -> client.newProcessInstanceGetCallHierarchyRequest(called), answer -> answer.size() == 2);
    call("sequence flows", () -> client.newProcessInstanceSequenceFlowsRequest(called), answer -> !answer.isEmpty());
    call("counts of an instance", () -> client.newProcessInstanceElementStatisticsRequest(called), answer -> !answer.isEmpty());
    call("get element", () -> client.newElementInstanceGetRequest(element), answer -> answer.getIncident());
    search("search elements", () -> client.newElementInstanceSearchRequest().filter(filter -> filter.processInstanceKey(called).type(ElementInstanceType.SERVICE_TASK)));
    search("search jobs", () -> client.newJobSearchRequest().filter(filter -> filter.jobKey(failed.getKey())));
    long variable = search("search variables", () -> client.newVariableSearchRequest().filter(filter -> filter.processInstanceKey(called))).getVariableKey();
    call("get variable", () -> client.newVariableGetRequest(variable));
    call("evaluate expression", () -> client.newEvaluateExpressionCommand().expression("=1 + 2"), answer -> answer.getResult().toString().startsWith("3"));
    call("set variables", () -> client.newSetVariablesCommand(called).variables(Map.of("fixed", true)));
    call("update retries", () -> client.newUpdateRetriesCommand(failed.getKey()).retries(1));
    call("resolve incident", () -> client.newResolveIncidentCommand(incident));
    ActivatedJob again = job("work", called);
    call("complete job", () -> client.newCompleteCommand(again.getKey()).variables(Map.of("paid", true)));

    long single = create("child", Map.of());
    long definition = call("get instance", () -> client.newProcessInstanceGetRequest(single)).getProcessDefinitionKey();
    call("modify", () -> client.newModifyProcessInstanceCommand(single).activateElement("task"));
    call("migrate", () -> client.newMigrateProcessInstanceCommand(single).migrationPlan(definition).addMappingInstruction("task", "task"));
    ActivatedJob refused = job("work", single);
    call("throw error", () -> client.newThrowErrorCommand(refused.getKey()).errorCode("NOBODY_CATCHES_IT"));
    call("cancel", () -> client.newCancelInstanceCommand(single));
  }

  /** The worker of the client polls by REST. */
  static void worker() throws Exception {
    int count = 20;
    CountDownLatch done = new CountDownLatch(count);
    try (var worker = client.newWorker().jobType("work").handler((jobs, job) -> {
      jobs.newCompleteCommand(job.getKey()).variables(Map.of("by", "java")).send().join();
      if (job.getVariablesAsMap().containsKey("worker")) done.countDown();
    }).open()) {
      for (int index = 0; index < count; index++) create("child", Map.of("worker", index));
      call("create with result", () -> client.newCreateInstanceCommand().bpmnProcessId("child").latestVersion().variables(Map.of("total", 12)).withResult(),
          answer -> answer.getVariablesAsMap().get("by").equals("java"));
      if (!done.await(WAIT.toSeconds(), TimeUnit.SECONDS)) throw new IllegalStateException(done.getCount() + " jobs did not come");
    }
  }

  static void messages() throws Exception {
    deploy("models/message-catch.bpmn", "scenarios/models/conditional-start.bpmn", "models/signal-start.bpmn");
    call("publish", () -> client.newPublishMessageCommand().messageName("nobody-waits").correlationKey("1").timeToLive(Duration.ofSeconds(1)));
    create("message-catch", Map.of("orderId", "java"));
    search("search subscriptions", () -> client.newMessageSubscriptionSearchRequest().filter(filter -> filter.correlationKey("java")));
    call("correlate", () -> client.newCorrelateMessageCommand().messageName("paid").correlationKey("java"));
    search("search correlated", () -> client.newCorrelatedMessageSubscriptionSearchRequest().filter(filter -> filter.correlationKey("java")));
    call("broadcast", () -> client.newBroadcastSignalCommand().signalName("alarm"));
    call("evaluate conditions", () -> client.newEvaluateConditionalCommand().variables(Map.of("temperature", 31)));
  }

  static void people() throws Exception {
    deploy("models/order.form", "models/user-task-native-form.bpmn", "scenarios/models/ad-hoc.bpmn");
    long waiting = create("user-task-native-form", Map.of("total", 1));
    long task = search("search tasks", () -> client.newUserTaskSearchRequest().filter(filter -> filter.processInstanceKey(waiting))).getUserTaskKey();
    call("get task", () -> client.newUserTaskGetRequest(task), answer -> answer.getElementId().equals("task"));
    call("get form of task", () -> client.newUserTaskGetFormRequest(task), answer -> answer.getFormId().equals("order-form"));
    search("variables of task", () -> client.newUserTaskVariableSearchRequest(task));
    search("effective variables of task", () -> client.newUserTaskEffectiveVariableSearchRequest(task));
    call("assign", () -> client.newAssignUserTaskCommand(task).assignee("ann"));
    call("unassign", () -> client.newUnassignUserTaskCommand(task));
    call("update task", () -> client.newUpdateUserTaskCommand(task).priority(70));
    call("complete task", () -> client.newCompleteUserTaskCommand(task).variables(Map.of("approved", true)));
    long tools = create("ad-hoc", Map.of("chosen", List.of("look")));
    long element = search("search ad-hoc", () -> client.newElementInstanceSearchRequest().filter(filter -> filter.processInstanceKey(tools).type(ElementInstanceType.AD_HOC_SUB_PROCESS))).getElementInstanceKey();
    call("activate ad-hoc", () -> client.newActivateAdHocSubProcessActivitiesCommand(String.valueOf(element)).activateElement("act"));
  }

  static void definitions() throws Exception {
    deploy("models/discount.dmn", "scenarios/models/invoice.rpa", "conformance/rest/clients/start-form.bpmn");
    long form = search("search definitions", () -> client.newProcessDefinitionSearchRequest().filter(filter -> filter.processDefinitionId("start-form"))).getProcessDefinitionKey();
    call("get definition", () -> client.newProcessDefinitionGetRequest(form));
    call("get xml", () -> client.newProcessDefinitionGetXmlRequest(form), answer -> answer.contains("start-form"));
    call("get start form", () -> client.newProcessDefinitionGetFormRequest(form), answer -> answer.getFormId().equals("order-form"));
    long child = search("search definitions", () -> client.newProcessDefinitionSearchRequest().filter(filter -> filter.processDefinitionId("child"))).getProcessDefinitionKey();
    call("counts of a definition", () -> client.newProcessDefinitionElementStatisticsRequest(child), answer -> !answer.isEmpty());
    call("evaluate decision", () -> client.newEvaluateDecisionCommand().decisionId("discount").variables(Map.of("total", 50)), answer -> answer.getDecisionOutput().equals("0"));
    long decision = search("search decisions", () -> client.newDecisionDefinitionSearchRequest()).getDecisionKey();
    call("get decision", () -> client.newDecisionDefinitionGetRequest(decision));
    call("get decision xml", () -> client.newDecisionDefinitionGetXmlRequest(decision), answer -> answer.contains("<decision"));
    long requirements = search("search requirements", () -> client.newDecisionRequirementsSearchRequest()).getDecisionRequirementsKey();
    call("get requirements", () -> client.newDecisionRequirementsGetRequest(requirements));
    call("get requirements xml", () -> client.newDecisionRequirementsGetXmlRequest(requirements));
    String evaluated = search("search evaluations", () -> client.newDecisionInstanceSearchRequest()).getDecisionInstanceId();
    call("get evaluation", () -> client.newDecisionInstanceGetRequest(evaluated));
    long resource = deploy("scenarios/models/invoice.rpa").getResource().get(0).getResourceKey();
    call("get resource", () -> client.newResourceGetRequest(resource));
    call("get content", () -> client.newResourceContentGetRequest(resource));
    call("delete resource", () -> client.newDeleteResourceCommand(resource));
  }
}
