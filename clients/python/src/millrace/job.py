"""A job as its handler sees it."""

from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Literal, Protocol
lazy import logging
lazy from collections.abc import Mapping, Sequence

from millrace._job_log import JobLog, Overridable
from millrace._json import JOB_ID_HEADER, broker_header
from millrace._time import Duration, checked_ms, seconds
from millrace.errors import NonRetryableError
from millrace.steps import Steps
lazy from millrace._contract.gateway.gateway_pb2 import ActivatedJob
lazy from millrace._steps.base_operations import BaseOperations
lazy from millrace._values import Record

LostReason = Literal["gone", "ended", "replaced", "closing", "timeout"]
"""Why a handler is told to stop. `gone`: the job was cancelled, or another worker has it; `ended`:
its lease has ended; `closing`: the worker stops; `timeout`: the handler took too long."""


@dataclass(frozen=True)
class RunOfJob:
    """The run that an enqueued, scheduled or called job belongs to."""

    id: str | None
    """The `id` that it was enqueued with. A scheduled run has `schedule:<id of the schedule>`."""
    enqueued_at: datetime
    """By the clock of the broker."""
    attempts: int
    """The attempts that it was given. `Job.attempt` is the number of this one."""
    tags: tuple[str, ...]


class CompleteLater:
    """Returned by a handler: another program will end the job, and the worker is free at once.

    That program passes `job.key` to `Client.complete_job`, `fail_job` or `throw_error`. Unless it
    does so `within` this time, a worker gets the job again, with the same retries.
    """

    def __init__(self, within: Duration) -> None:
        self.within = checked_ms("within", within) / 1_000
        """In seconds."""


class Lease(Protocol):
    """How long the worker has a job."""

    @property
    def lost(self) -> LostReason | None:
        """Why the handler should end; None while it should not."""

    async def extend(self, duration: float) -> None:
        """Let the lease end in `duration` seconds."""

    def progress(self, variables: object) -> None:
        """Save a checkpoint."""


class Job[V: Mapping[str, Any]](Steps):
    """A job that this worker holds.

    `Job[ChargeCardVariables]` says which variables there are, for type checkers. `millrace types
    --lang python` writes such types from a diagram.
    """

    __slots__ = ("_lease", "_wire", "attempt", "headers", "variables")

    variables: V
    """The variables that were fetched. For numbers with more digits than a float holds, see
    `exact_numbers` of `Client`."""
    headers: Mapping[str, str]
    """Task headers in the model."""
    attempt: int
    """Counts the attempts from 1, over all workers. It rises with each failure that uses a retry,
    and with each lost lease. With Zeebe: how often this process has received the job."""

    def __init__(
        self,
        wire: ActivatedJob,
        variables: V,
        headers: Mapping[str, str],
        lease: Lease,
        attempt: int,
    ) -> None:
        self._wire = wire
        self._lease = lease
        self.variables = variables
        self.headers = headers
        self.attempt = attempt

    @property
    def key(self) -> int:
        """Key of the job. It changes when the process instance moves; `id` does not."""
        return self._wire.key

    @property
    def id(self) -> str:
        """Idempotency key of the job, an opaque text that differs between installations.

        It stays the same when the job comes again, also from another partition or cluster.
        """
        return broker_header(self._wire.customHeaders, JOB_ID_HEADER) or str(self._wire.key)

    @property
    def type(self) -> str:
        """Job type in the model."""
        return self._wire.type

    @property
    def process_instance_key(self) -> int:
        """Key of the process instance."""
        return self._wire.processInstanceKey

    @property
    def process_id(self) -> str:
        """Id of the process in the model."""
        return self._wire.bpmnProcessId

    @property
    def process_version(self) -> int:
        """Version of the process, from 1."""
        return self._wire.processDefinitionVersion

    @property
    def process_definition_key(self) -> int:
        """Key of this version of the process."""
        return self._wire.processDefinitionKey

    @property
    def element_id(self) -> str:
        """Id of the element in the model."""
        return self._wire.elementId

    @property
    def element_instance_key(self) -> int:
        """Key of this run of the element, for `Client.set_variables`."""
        return self._wire.elementInstanceKey

    @property
    def retries(self) -> int:
        """Tries that are left, this one included."""
        return self._wire.retries

    @property
    def deadline(self) -> datetime:
        """End of the first lease, by the clock of the broker."""
        return datetime.fromtimestamp(self._wire.deadline / 1_000, UTC)

    @property
    def tenant_id(self) -> str:
        """Tenant of the process instance."""
        return self._wire.tenantId

    @property
    def tags(self) -> Sequence[str]:
        """Tags of the process instance."""
        return self._wire.tags

    @Overridable
    def run(self) -> RunOfJob | None:
        """Return its run. None for the job of a deployed process."""
        wire = self._wire
        if not wire.HasField("runEnqueuedAt"):
            return None
        enqueued_at = datetime.fromtimestamp(wire.runEnqueuedAt / 1_000, UTC)
        return RunOfJob(wire.runId or None, enqueued_at, wire.runAttempts, tuple(wire.tags))

    @property
    def lost(self) -> LostReason | None:
        """Why the handler should end; None while it should not.

        An `async` handler is cancelled and needs not ask. A handler in a thread can, and then just
        returns: once it has seen a reason, neither its result nor its error counts.
        """
        return self._lease.lost

    async def extend_lease(self, duration: Duration) -> None:
        """Let the lease end in `duration`. The worker renews it by itself while a handler runs."""
        await self._lease.extend(seconds(duration))

    def progress(self, variables: Record) -> None:
        """Save a checkpoint: variables local to the element, which the next attempt finds.

        It returns at once and may be called from any thread. Checkpoints are written in order and
        before the outcome. A failure is logged as `worker-progress-failed`, and not raised.
        """
        self._lease.progress(variables)

    @property
    def is_parked(self) -> bool:
        """Whether a handler with steps is cancelled only to go on later from its journal.

        It waits, its worker stops, its lease has ended, or a check has stopped its replay.
        """
        return getattr(self._lease, "is_parked", False)

    def report(self, done: int, of: int | None = None, message: str = "") -> None:
        """Show how far the job has come, in whole units of your choice.

        It returns at once and may be called from any thread. The latest report is sent each second.
        """
        if (report := getattr(self._lease, "report", None)) is not None:
            report(done, of, message)

    async def emit(self, name: str, data: Record | None = None) -> None:
        """Add output to the run, for the readers of `client.runs.events`.

        It is sent in batches and in order, and is stored before the next step ends or the job does.
        This returns once it is queued. It raises `NonRetryableError` for data above 64 KiB, and
        with a broker that keeps no output. In a thread, use `job.sync.emit`.
        """
        if (emit := getattr(self._lease, "emit", None)) is not None:
            await emit(name, data)

    def _emit_blocking(self, name: str, data: Record | None) -> None:
        if (emit := getattr(self._lease, "emit_blocking", None)) is not None:
            emit(name, data)

    @Overridable
    def log(self) -> logging.LoggerAdapter[logging.Logger]:
        """Return the logger `millrace.job`, with the fields `type` and `job_key`.

        A handler's lines from the level info on also go to the broker, unless `send_logs` is off.
        """
        send = getattr(self._lease, "add_line", None)
        return JobLog({"type": self.type, "job_key": self.key}, send)

    def _operations(self) -> BaseOperations:
        if (operations_of := getattr(self._lease, "operations", None)) is None:
            raise NonRetryableError(
                "Expected durable steps in a handler, but this is the job of an interceptor"
            )
        operations: BaseOperations = operations_of(self)
        return operations

    def __repr__(self) -> str:
        return f"<Job {self.key} {self.type!r} of {self.process_id!r}>"
