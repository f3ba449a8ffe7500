"""Calls every operation of the REST API through camunda-orchestration-sdk, unchanged.

Arguments: the address of the API, and the folder `test` of the repository. Bodies are read by the
models of the SDK, and so are the answers. Prints one line for each call that fails.
"""

import importlib
import inspect
import pkgutil
import sys
import time
import typing
from pathlib import Path

import camunda_orchestration_sdk.api as api
from camunda_orchestration_sdk import CamundaClient

address, folder = sys.argv[1], Path(sys.argv[2])
client = CamundaClient(configuration={"CAMUNDA_REST_ADDRESS": address, "CAMUNDA_AUTH_STRATEGY": "NONE"})
calls = 0
failures = 0
# The answers follow the commands a little later.
WAIT_SECONDS = 10

modules = {
    module.name.rsplit(".", 1)[-1]: module.name
    for module in pkgutil.walk_packages(api.__path__, api.__name__ + ".")
    if not module.ispkg
}


def read(name: str, body: dict):
    """Makes the model that an operation takes as its body."""
    module = importlib.import_module(modules[name])
    annotation = inspect.signature(module.sync_detailed if hasattr(module, "sync_detailed") else module.sync).parameters["body"].annotation
    if isinstance(annotation, str):
        annotation = eval(annotation, vars(module))
    for model in typing.get_args(annotation) or (annotation,):
        if hasattr(model, "from_dict"):
            try:
                return model.from_dict(dict(body))
            except (KeyError, TypeError):
                continue
    raise TypeError(f"{name} takes no body")


def call(name: str, body: dict | None = None, until=None, **path):
    """Calls an operation; again while `until` does not hold for the answer."""
    global calls, failures
    calls += 1
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        try:
            arguments = dict(path) if body is None else {**path, "data": read(name, body)}
            answer = getattr(client, name)(**arguments)
            if until is None or until(answer):
                return answer
            problem = "the answer does not have what was expected"
        except Exception as error:  # noqa: BLE001 - every failure is a result here
            problem = f"{type(error).__name__}: {error}"
            if until is None:
                deadline = 0
        if time.monotonic() > deadline:
            failures += 1
            print(f"FAILED {name}: {problem[:400]}", flush=True)
            return None
        time.sleep(0.1)


def found(answer) -> bool:
    return len(answer.items) > 0


def search(name: str, condition: dict | None = None, **path):
    """Searches until there is an item, and returns the first."""
    answer = call(name, {} if condition is None else {"filter": condition}, until=found, **path)
    return None if answer is None else answer.items[0]


def job(kind: str, condition=lambda job: True):
    answer = call("activate_jobs", {"type": kind, "timeout": 60_000, "maxJobsToActivate": 50, "requestTimeout": 5_000, "worker": "python"})
    return next(job for job in answer.jobs if condition(job))


def create(process: str, variables: dict | None = None) -> str:
    answer = call("create_process_instance", {"processDefinitionId": process, "variables": variables or {}})
    return answer.process_instance_key


def cluster() -> None:
    for name in ("get_topology", "get_status", "get_license", "get_authentication"):
        call(name)
    call("pin_clock", {"timestamp": int(time.time() * 1000)})
    call("reset_clock")


def deployments():
    models = ["child.bpmn", "call-activity.bpmn", "discount.dmn", "order.form", "user-task-native-form.bpmn", "message-catch.bpmn"]
    scenarios = ["ad-hoc.bpmn", "conditional-start.bpmn", "invoice.rpa"]
    files = [folder / "models" / name for name in models] + [folder / "scenarios" / "models" / name for name in scenarios]
    files.append(folder / "conformance" / "rest" / "clients" / "start-form.bpmn")
    return client.deploy_resources_from_files([str(file) for file in files])


def instances() -> None:
    root = create("call-activity", {"order": "A-7"})
    failed = job("work", lambda job: job.variables.to_dict().get("order") == "A-7")
    call("update_job", {"changeset": {"retries": 2}}, job_key=failed.job_key)
    call("fail_job", {"retries": 0, "errorMessage": "the bank is down"}, job_key=failed.job_key)
    called = failed.process_instance_key
    incident = search("search_process_instance_incidents", process_instance_key=root)
    call("get_incident", incident_key=incident.incident_key)
    search("search_incidents", {"processInstanceKey": called})
    search("search_element_instance_incidents", element_instance_key=failed.element_instance_key)
    search("search_process_instances", {"processInstanceKey": called})
    for name in ("get_process_instance", "get_process_instance_call_hierarchy", "get_process_instance_sequence_flows", "get_process_instance_statistics"):
        call(name, process_instance_key=called)
    search("search_element_instances", {"processInstanceKey": called})
    call("get_element_instance", element_instance_key=failed.element_instance_key)
    variable = search("search_variables", {"processInstanceKey": called})
    call("get_variable", variable_key=variable.variable_key)
    search("search_jobs", {"jobKey": failed.job_key})
    # The SDK cannot send an expression without a scope.
    call("evaluate_expression", {"expression": "=order", "scopeKey": called}, until=lambda answer: answer.result == "A-7")
    call("create_element_instance_variables", {"variables": {"fixed": True}}, element_instance_key=called)
    call("update_job", {"changeset": {"retries": 1}}, job_key=failed.job_key)
    call("resolve_incident", {}, incident_key=incident.incident_key)
    again = job("work", lambda job: job.process_instance_key == called)
    call("complete_job", {"variables": {"paid": True}}, job_key=again.job_key)

    single = create("child")
    definition = call("get_process_instance", until=lambda answer: True, process_instance_key=single).process_definition_key
    call("modify_process_instance", {"activateInstructions": [{"elementId": "task"}]}, process_instance_key=single)
    mapping = [{"sourceElementId": "task", "targetElementId": "task"}]
    call("migrate_process_instance", {"targetProcessDefinitionKey": definition, "mappingInstructions": mapping}, process_instance_key=single)
    refused = job("work", lambda job: job.process_instance_key == single)
    call("throw_job_error", {"errorCode": "NOBODY_CATCHES_IT"}, job_key=refused.job_key)
    call("cancel_process_instance", {}, process_instance_key=single)


def many() -> None:
    one = create("child")
    search("search_process_instances", {"processInstanceKey": one})
    definition = call("get_process_instance", process_instance_key=one).process_definition_key
    chosen = {"filter": {"processInstanceKey": one}}
    mapping = [{"sourceElementId": "task", "targetElementId": "task"}]
    plan = {"targetProcessDefinitionKey": definition, "mappingInstructions": mapping}
    call("migrate_process_instances_batch_operation", {**chosen, "migrationPlan": plan})
    call("resolve_incidents_batch_operation", chosen)
    moved = call("modify_process_instances_batch_operation", {**chosen, "moveInstructions": mapping}).batch_operation_key
    call("get_batch_operation", until=lambda answer: True, batch_operation_key=moved)
    for name in ("suspend_batch_operation", "resume_batch_operation", "cancel_batch_operation"):
        call(name, batch_operation_key=moved)
    cancelled = call("cancel_process_instances_batch_operation", chosen).batch_operation_key
    search("search_batch_operations", {"batchOperationKey": cancelled, "state": "COMPLETED"})
    search("search_batch_operation_items", {"batchOperationKey": cancelled, "state": "COMPLETED"})


def messages() -> None:
    call("publish_message", {"name": "nobody-waits", "correlationKey": "1", "timeToLive": 1000})
    create("message-catch", {"orderId": "python"})
    search("search_message_subscriptions", {"correlationKey": "python"})
    call("correlate_message", {"name": "paid", "correlationKey": "python"})
    search("search_correlated_message_subscriptions", {"correlationKey": "python"})
    call("broadcast_signal", {"signalName": "alarm"})
    call("evaluate_conditionals", {"variables": {"temperature": 31}})


def people() -> None:
    waiting = create("user-task-native-form", {"total": 1})
    task = search("search_user_tasks", {"processInstanceKey": waiting}).user_task_key
    call("get_user_task", user_task_key=task)
    call("get_user_task_form", user_task_key=task)
    search("search_user_task_variables", user_task_key=task)
    search("search_user_task_effective_variables", user_task_key=task)
    call("assign_user_task", {"assignee": "ann"}, user_task_key=task)
    call("unassign_user_task", user_task_key=task)
    call("update_user_task", {"changeset": {"priority": 70}}, user_task_key=task)
    call("complete_user_task", {"variables": {"approved": True}}, user_task_key=task)
    tools = create("ad-hoc", {"chosen": ["look"]})
    element = search("search_element_instances", {"processInstanceKey": tools, "type": "AD_HOC_SUB_PROCESS"})
    call("activate_ad_hoc_sub_process_activities", {"elements": [{"elementId": "act"}]}, ad_hoc_sub_process_instance_key=element.element_instance_key)


def control() -> None:
    """Suspensions, lease tokens and priorities."""
    key = create("child", {"order": "S-1"})
    call("suspend_process_instance", {}, process_instance_key=key)
    search("search_process_instances", {"processInstanceKey": key, "state": "SUSPENDED"})
    call("resume_process_instance", {}, process_instance_key=key)
    for name, before, after in (("suspend", "ACTIVE", "SUSPENDED"), ("resume", "SUSPENDED", "ACTIVE")):
        search("search_process_instances", {"processInstanceKey": key, "state": before})
        call(f"{name}_process_instances_batch_operation", {"filter": {"processInstanceKey": key}})
        search("search_process_instances", {"processInstanceKey": key, "state": after})
    waiting = search("search_jobs", {"processInstanceKey": key}).job_key
    call("update_job", {"changeset": {"priority": 1_000}}, job_key=waiting)
    activation = {"type": "work", "timeout": 60_000, "maxJobsToActivate": 50, "requestTimeout": 5_000, "withLease": True}

    def leased():
        return next(job for job in call("activate_jobs", activation).jobs if job.job_key == waiting)

    first = leased()
    assert first.priority == 1_000, f"the priority is {first.priority}"
    call("fail_job", {"retries": 1, "jobLeaseToken": first.job_lease_token}, job_key=waiting)
    second = leased()
    try:
        client.complete_job(job_key=waiting, data=read("complete_job", {"jobLeaseToken": first.job_lease_token}))
    except Exception as error:  # noqa: BLE001 - the text says which refusal it is
        assert "does not match" in str(error), error
    else:
        raise AssertionError("a stale lease token was accepted")
    call("complete_job", {"jobLeaseToken": second.job_lease_token}, job_key=waiting)


def definitions(deployed) -> None:
    definition = search("search_process_definitions", {"processDefinitionId": "child"}).process_definition_key
    for name in ("get_process_definition", "get_process_definition_xml"):
        call(name, process_definition_key=definition)
    with_form = search("search_process_definitions", {"processDefinitionId": "start-form"}).process_definition_key
    call("get_start_process_form", process_definition_key=with_form)
    call("get_process_definition_statistics", {}, process_definition_key=definition)
    decision = search("search_decision_definitions")
    call("get_decision_definition", decision_definition_key=decision.decision_definition_key)
    call("get_decision_definition_xml", decision_definition_key=decision.decision_definition_key)
    requirements = search("search_decision_requirements")
    call("get_decision_requirements", decision_requirements_key=requirements.decision_requirements_key)
    call("get_decision_requirements_xml", decision_requirements_key=requirements.decision_requirements_key)
    call("evaluate_decision", {"decisionDefinitionId": "discount", "variables": {"total": 50}})
    evaluated = search("search_decision_instances")
    call("get_decision_instance", decision_evaluation_instance_key=evaluated.decision_evaluation_instance_key)
    call("get_form_by_key", form_key=deployed.forms[0].form_key)
    resource = search("search_resources").resource_key
    for name in ("get_resource", "get_resource_content", "get_resource_content_binary"):
        call(name, resource_key=resource)
    call("delete_resource", {}, resource_key=resource)


cluster()
deployed = deployments()
for story in (instances, many, messages, people, control, lambda: definitions(deployed)):
    try:
        story()
    except Exception as error:  # noqa: BLE001
        failures += 1
        print(f"FAILED the rest of the story: {type(error).__name__}: {error}", flush=True)
print(f"{calls - failures} of {calls} calls passed")
sys.exit(1 if failures else 0)
