"""The client: one method for each common command."""

# ruff: noqa: ASYNC109
# The `timeout` of `run_instance` is how long the broker waits.

import functools
import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
lazy from collections.abc import Mapping, Sequence

lazy import grpc

from millrace._caller import Caller
from millrace._connection import Connection, Method
from millrace._contract.gateway import gateway_pb2 as pb
from millrace._format import FORMAT, ignore_option
from millrace._names import names
from millrace._numbers import number_reader
from millrace._results import as_stored
from millrace._suspensions import SuspensionCommands
from millrace._time import Duration, milliseconds, seconds
from millrace.errors import MillraceError, invalid_argument
from millrace.jobs import JobCommands
from millrace.limits import LimitCommands
from millrace.runs import Runs
from millrace.schedules import Schedules
from millrace.settings import TLS, Authorization, Settings, read_settings
lazy from millrace import api
lazy from millrace._oauth import OAuth
lazy from millrace._values import Record
lazy from millrace.api import Api
lazy from millrace.codec import Codec

Variables = dict[str, Any]
"""Variables of a process, by name."""

_RESULT_WAIT = 10.0
"""How long a call waits for the end of an instance by default, in seconds."""


@dataclass(frozen=True)
class ProcessInstance:
    """A process instance that was started."""

    key: int
    process_id: str
    version: int
    """Version of the process, from 1."""
    process_definition_key: int
    tenant_id: str


@dataclass(frozen=True)
class CompletedInstance(ProcessInstance):
    """A process instance that has completed."""

    variables: Variables = field(default_factory=dict)


@dataclass(frozen=True)
class DeployedResource:
    """A process, decision or form that was deployed."""

    kind: str
    """`process`, `decision`, `decisionRequirements` or `form`."""
    id: str
    """Id in the model."""
    version: int
    key: int


@dataclass(frozen=True)
class Deployment:
    """What a deployment contained."""

    key: int
    resources: tuple[DeployedResource, ...]
    warnings: tuple[str, ...]
    """Extensions in the files that will do nothing. Only Millrace sends them."""


@dataclass(frozen=True)
class Broker:
    """A broker of the cluster, with the role that it has for each partition."""

    node_id: int
    address: str
    version: str
    partitions: Mapping[int, str]


@dataclass(frozen=True)
class Topology:
    """The brokers of a cluster."""

    brokers: tuple[Broker, ...]
    cluster_size: int
    partitions_count: int
    gateway_version: str


class Client(JobCommands, LimitCommands, SuspensionCommands):
    """A client of one cluster.

        async with Client("127.0.0.1:26500") as client:
            await client.deploy("order.bpmn")
            instance = await client.create_instance("order", {"total": 12})

    It connects with the first call, and every failed call raises `MillraceError`. Commands are
    repeated only when that can do no harm. Times are seconds, or a `timedelta`.

    One client serves any number of event loops and threads, also after a fork. Code that is not
    `async`, and any under gevent or uWSGI, uses `SyncClient`.
    """

    def __init__(
        self,
        address: str | None = None,
        *,
        tls: bool | TLS | None = None,
        authorization: str | Authorization | OAuth | None = None,
        tenant_id: str | None = None,
        deadline: Duration | None = None,
        interceptors: Sequence[grpc.aio.ClientInterceptor] = (),
        exact_numbers: bool | None = None,
        codec: Codec | None = None,
        edition: int | None = None,
    ) -> None:
        """Create a client. What is not given comes from the environment, then from the defaults.

        Args:
            address: `host:port`, or several gateways of one cluster, separated by commas.
                `grpcs://host:port` uses TLS. Default: `127.0.0.1:26500`.
            tls: True for the authorities of the system, or certificates.
            authorization: the value of the header, a function that returns it, or `OAuth`.
            tenant_id: tenant of requests that name none.
            deadline: how long one attempt of a command may take. Default: 10 s.
            interceptors: interceptors of gRPC, such as those of OpenTelemetry.
            exact_numbers: how numbers with more digits than a float holds arrive. False: as a plain
                `float`. True: as a subclass whose text has all digits, so that
                `Decimal(str(number))` is exact. Default: True. Either kind is sent with all its
                digits if it is unchanged.
            codec: seals variables and stores large ones; see `millrace.codec`.
            edition: has no effect. Only 2027 is accepted.

        """
        ignore_option("edition", edition, FORMAT)
        settings = read_settings(
            os.environ,
            address=address,
            tls=tls,
            authorization=authorization,
            tenant_id=tenant_id,
            deadline=None if deadline is None else seconds(deadline),
        )
        self._connection = self._connect(settings, interceptors)
        self._codec = codec
        self._read_number = number_reader(is_exact=exact_numbers is not False)
        self._caller = Caller(self._connection, self._read_number, codec)

    def _connect(
        self, settings: Settings, interceptors: Sequence[grpc.aio.ClientInterceptor]
    ) -> Connection:
        return Connection(settings, interceptors)

    @functools.cached_property
    def api(self) -> Api:
        """All calls of the contract, such as searches, batch operations and user tasks."""
        return self._caller.api

    @functools.cached_property
    def schedules(self) -> Schedules:
        """The schedules of the cluster."""
        return Schedules(self._connection, self._read_number, self._codec)

    @functools.cached_property
    def runs(self) -> Runs:
        """Finds, retries and cancels runs, and sends them messages."""
        return Runs(self)

    async def __aenter__(self) -> Client:
        self._connection.reopen()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self, grace: Duration = 1.0) -> None:
        """Close the connections. Calls that are under way have `grace` to end.

        Later calls raise CLOSED, until `async with` opens the client again.
        """
        await self._connection.close(seconds(grace))

    async def topology(self) -> Topology:
        """Return the brokers of the cluster."""
        answer = await self._caller.api.topology()
        brokers = tuple(
            Broker(
                broker.node_id,
                f"{broker.host}:{broker.port}",
                broker.version,
                {one.partition_id: one.role for one in broker.partitions},
            )
            for broker in answer.brokers
        )
        return Topology(
            brokers, answer.cluster_size, answer.partitions_count, answer.gateway_version
        )

    async def deploy(
        self, *files: str | Path | tuple[str, bytes], tenant_id: str | None = None
    ) -> Deployment:
        """Deploy processes, decisions and forms: all or none.

        Each is the path of a file, or its name and its content. A file that has not changed makes
        no new version.
        """
        contents = (file if isinstance(file, tuple) else _read(file) for file in files)
        resources = [api.Resource(name=name, content=content) for name, content in contents]
        answer = await self._caller.api.deploy_resource(resources, tenant_id=tenant_id)
        return Deployment(
            answer.key,
            tuple(_deployed(deployment) for deployment in answer.deployments),
            tuple(warning.message for warning in answer.warnings),
        )

    async def create_instance(
        self,
        process_id: str,
        variables: Record | None = None,
        *,
        version: int = -1,
        tenant_id: str | None = None,
        request_id: str | None = None,
    ) -> ProcessInstance:
        """Start a process instance of the latest version, or of `version`.

        With a `request_id` that you choose, the command is safe to repeat: Millrace answers a
        second one with the first instance.
        """
        instance = api.CreateProcessInstanceRequest(
            bpmn_process_id=process_id, version=version, variables=variables, tenant_id=tenant_id
        )
        calls = self._caller.api
        if request_id is None:
            return ProcessInstance(*_started(await calls.create_process_instance(**vars(instance))))
        answer = await calls.create_process_instance_once(instance, request_id=request_id)
        return ProcessInstance(*_started(answer))

    async def run_instance(
        self,
        process_id: str,
        variables: Record | None = None,
        *,
        version: int = -1,
        tenant_id: str | None = None,
        timeout: Duration = _RESULT_WAIT,
        fetch: Sequence[str] = (),
    ) -> CompletedInstance:
        """Start a process instance and wait until it has completed.

        Raises DEADLINE_EXCEEDED when it takes longer than `timeout`; the instance continues.
        `fetch` names the variables to return; default: all.
        """
        instance = api.CreateProcessInstanceRequest(
            bpmn_process_id=process_id, version=version, variables=variables, tenant_id=tenant_id
        )
        answer = await self._caller.api.create_process_instance_with_result(
            instance, request_timeout=timeout, fetch_variables=names("fetch", fetch)
        )
        return CompletedInstance(*_started(answer), answer.variables)

    async def cancel_instance(self, key: int) -> None:
        """Cancel a process instance. Raises NOT_FOUND when it has ended."""
        await self._caller.api.cancel_process_instance(key)

    async def set_variables(
        self, element_instance_key: int, variables: Record, *, local: bool = False
    ) -> None:
        """Set variables of a process instance or of one of its elements.

        `local`: only there. Otherwise a variable is set in the scope that has it.
        """
        await self._caller.api.set_variables(element_instance_key, variables, local=local)

    async def publish_message(
        self,
        name: str,
        correlation_key: str = "",
        variables: Record | None = None,
        *,
        time_to_live: Duration | None = None,
        message_id: str = "",
        tenant_id: str | None = None,
    ) -> int:
        """Publish a message, and return its key.

        It is kept for `time_to_live`. Until then, a second message with the same `message_id` is
        refused with ALREADY_EXISTS; so with both, the command is safe to repeat. 0 drops it.
        By default, a message that nothing takes is kept for an hour, but only for the runs and
        instances that are open now. Zeebe drops it.
        """
        if time_to_live is None:
            message = api.PublishMessageRequest(
                name=name,
                correlation_key=correlation_key,
                message_id=message_id,
                variables=variables,
                tenant_id=tenant_id,
            )
            try:
                early = await self._caller.api.publish_message_once(message, buffer_for_open=True)
            except MillraceError as error:
                if error.code != "UNIMPLEMENTED":
                    raise
                time_to_live = 0
            else:
                return early.message_key
        # The generated API marks a whole call as idempotent or not, but here it depends on the
        # request.
        is_kept = bool(message_id) and milliseconds(time_to_live) > 0
        answer = await self._caller.api_with(is_idempotent=is_kept).publish_message(
            name,
            correlation_key=correlation_key,
            time_to_live=time_to_live,
            message_id=message_id,
            variables=variables,
            tenant_id=tenant_id,
        )
        return answer.key

    async def broadcast_signal(
        self,
        name: str,
        variables: Record | None = None,
        *,
        tenant_id: str | None = None,
    ) -> int:
        """Broadcast a signal to everything that waits for it, and return its key."""
        answer = await self._caller.api.broadcast_signal(
            name, variables=variables, tenant_id=tenant_id
        )
        return answer.key

    async def evaluate_decision(
        self,
        decision_id: str,
        variables: Record | None = None,
        *,
        tenant_id: str | None = None,
    ) -> Any:
        """Evaluate the latest version of a decision, and return its output."""
        answer = await self._caller.api.evaluate_decision(
            decision_id=decision_id, variables=variables, tenant_id=tenant_id
        )
        if answer.failed_decision_id:
            raise invalid_argument(
                f"Expected decision {answer.failed_decision_id!r} to have a result, "
                f"but {answer.failure_message}"
            )
        return answer.decision_output

    async def resolve_incident(self, key: int) -> None:
        """Try a step again that has an incident. Raises NOT_FOUND when it is resolved already."""
        await self._caller.api.resolve_incident(key)

    async def update_retries(self, job_key: int, retries: int) -> None:
        """Set how often a job can still be tried. An incident must be resolved afterwards."""
        await self._caller.api.update_job_retries(job_key, retries)

    async def complete_job(self, job_key: int, variables: object = None) -> None:
        """Complete a job that a handler has left to another program.

        A result that is no object becomes the variable `value`, as that of an enqueued job does.
        """
        # Send no marker for "no result": in a BPMN process it would become a variable.
        stored = None if variables is None else as_stored(variables)
        await self._caller.api.complete_job(job_key, variables=stored)

    async def fail_job(
        self,
        job_key: int,
        message: str,
        *,
        retries: int,
        backoff: Duration = 0,
        variables: Record | None = None,
    ) -> None:
        """Fail a job that a handler has left to another program. Raises NOT_FOUND if it has ended.

        `retries`: the attempts that are left, usually `job.retries - 1`; with 0 it fails for good.
        `backoff`: the wait before the next one. Default: that of an enqueued job, else none.
        """
        await self._caller.api.fail_job(
            job_key, retries, error_message=message, retry_back_off=backoff, variables=variables
        )

    async def throw_error(
        self, job_key: int, code: str, message: str = "", *, variables: Record | None = None
    ) -> None:
        """End a job as its handler would with a `BpmnError`. Raises NOT_FOUND if it has ended."""
        await self._caller.api.throw_error(
            job_key, code, error_message=message, variables=variables
        )

    async def delete_resource(self, key: int) -> None:
        """Delete a deployed process, decision or form."""
        await self._caller.api.delete_resource(key)

    def _tenant(self, tenant_id: str | None) -> str:
        return self._connection.settings.tenant_id if tenant_id is None else tenant_id


def _started(
    one: api.CreateProcessInstanceResponse
    | api.CreateProcessInstanceOnceResponse
    | api.CreateProcessInstanceWithResultResponse,
) -> tuple[int, str, int, int, str]:
    key, definition_key = one.process_instance_key, one.process_definition_key
    return key, one.bpmn_process_id, one.version, definition_key, one.tenant_id


def _read(path: str | Path) -> tuple[str, bytes]:
    try:
        return Path(path).name, Path(path).read_bytes()
    except OSError as error:
        raise invalid_argument(f"Expected a readable file, but {error}") from error


def _deployed(one: api.Deployment) -> DeployedResource:
    if process := one.process:
        key = process.process_definition_key
        return DeployedResource("process", process.bpmn_process_id, process.version, key)
    if decision := one.decision:
        key = decision.decision_key
        return DeployedResource("decision", decision.dmn_decision_id, decision.version, key)
    if form := one.form:
        return DeployedResource("form", form.form_id, form.version, form.form_key)
    if graph := one.decision_requirements:
        id, key = graph.dmn_decision_requirements_id, graph.decision_requirements_key
        return DeployedResource("decisionRequirements", id, graph.version, key)
    return DeployedResource("decisionRequirements", "", 0, 0)


SET_VARIABLES = Method(
    pb, "Gateway", "SetVariables", pb.SetVariablesRequest, pb.SetVariablesResponse
)
COMPLETE_JOB = Method(pb, "Gateway", "CompleteJob", pb.CompleteJobRequest, pb.CompleteJobResponse)
