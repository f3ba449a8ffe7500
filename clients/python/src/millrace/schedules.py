"""Schedules, which start a job or a process at their times."""

from __future__ import annotations

import uuid
from dataclasses import dataclass, replace
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any, Literal, get_args

from millrace._connection import Connection, Method
from millrace._contract.millrace.v1 import schedules_pb2 as pb
from millrace._json import decoded, dump_variables, encoded, load_variables
from millrace._time import Duration, checked_ms, epoch_ms
from millrace.errors import invalid_argument
from millrace.jobs import JobDefinition, JobOptions, definition_of, options_to_wire

if TYPE_CHECKING:
    from millrace._numbers import ReadNumber
    from millrace._values import Record
    from millrace.codec import Codec

# The words are in the order of the contract.
Overlap = Literal["skip", "allow", "queue", "replace"]
"""What a time does while the run before has not ended."""
Missed = Literal["once", "skip", "all"]
"""Which times start after an outage or a pause: the latest, none, or the latest 100."""
_STATES = ("unknown", "running", "incident", "completed", "canceled", "not_started")

_PAGE_SIZE = 500
_EPOCH = datetime.fromtimestamp(0, timezone.utc)


@dataclass(frozen=True)
class ScheduleRun:
    """One start of a job or a process, at a time or on request."""

    scheduled_at: datetime
    key: int | None
    """Key of its process instance. None if it has not started."""
    state: str
    """`running`, `incident`, `completed`, `canceled` or `not_started`; `unknown` if the schedule
    has moved without the run."""
    error: str | None = None
    """The message of its incident, or why it could not start."""


@dataclass(frozen=True)
class Schedule:
    """A schedule with its state, and with the settings that `Schedules.set` describes."""

    id: str
    tenant_id: str
    job: str | None
    process: str | None
    cron: str | None
    time_zone: str | None
    every: timedelta | None
    variables: dict[str, Any] | None
    """Only `set` and `get` return them."""
    overlap: Overlap
    missed: Missed
    jitter: timedelta
    attempts: int | None
    backoff: tuple[timedelta, timedelta] | None
    priority: int | None
    is_paused: bool
    next_run_at: datetime | None
    """Its next time without jitter. None in a pause."""
    last_run: ScheduleRun | None
    waiting: int
    """Times that wait for the end of a run."""
    skipped: int
    """Times that `overlap` has skipped since the last run began."""
    changed: bool
    """Whether the call that has returned it has changed it."""


@dataclass(frozen=True)
class StartTimer:
    """A timer start event of a deployed process."""

    process_id: str
    tenant_id: str
    element_id: str
    timer: str
    """The text in the model."""
    next_run_at: datetime


@dataclass(frozen=True)
class ScheduleList:
    """Schedules, and the timer start events of deployed processes."""

    schedules: tuple[Schedule, ...]
    """Sorted by tenant and id."""
    has_more: bool
    """Whether `limit` has left some out."""
    start_timers: tuple[StartTimer, ...]
    gaps: tuple[str, ...]
    """A sentence for each partition or cluster whose schedules are missing."""


@dataclass(frozen=True)
class Backfill:
    """The times in the span of a backfill."""

    added: int
    repeated: int
    """Those that had started or were waiting."""


class Schedules:
    """`Client.schedules`. Only Millrace has them, from feature level 3.

    All calls are safe to repeat. Those that name a schedule raise NOT_FOUND if there is none,
    except for `set` and `remove`. `tenant_id` is that of the client by default.
    """

    def __init__(
        self, connection: Connection, read_number: ReadNumber, codec: Codec | None = None
    ) -> None:
        self._codec = codec
        self._connection = connection
        self._read_number = read_number

    async def set(
        self,
        id: str,
        *,
        job: str | JobDefinition[Any, Any] | None = None,
        process: str | None = None,
        cron: str | None = None,
        time_zone: str | None = None,
        every: Duration | None = None,
        variables: Record | None = None,
        overlap: Overlap = "skip",
        missed: Missed = "once",
        jitter: Duration = 0,
        attempts: int | None = None,
        backoff: tuple[Duration, Duration] | None = None,
        priority: int | None = None,
        tenant_id: str | None = None,
    ) -> Schedule:
        """Create a schedule, or replace its settings. A paused one stays paused.

        Raises INVALID_ARGUMENT, or NOT_FOUND if the process is not deployed.

        Args:
            id: 1 to 200 characters, unique in its tenant.
            job: a job type, or a definition, whose options apply but for ids and delays.
            process: in place of `job`, the id of a deployed process.
            cron: five fields, or six with seconds first.
            time_zone: an IANA name, for `cron`. Default: UTC.
            every: in place of `cron`, an interval of at least 1 s. It counts from 1970.
            variables: each run also gets `scheduledAt`, its time as ISO 8601 text in UTC.
            overlap: what a time does while the run before has not ended.
            missed: which times start after an outage or a pause.
            jitter: each run starts up to so much later, but before the next time.
            attempts: as in `JobOptions`.
            backoff: as in `JobOptions`.
            priority: as in `JobOptions`.
            tenant_id: default: that of the definition, else that of the client.

        """
        own = JobOptions(attempts=attempts, backoff=backoff, priority=priority, tenant_id=tenant_id)
        definition = definition_of(job or "", own)
        settings = {
            "job_type": definition.type,
            "job_options": options_to_wire(definition),
            "queue": definition.queue,
            "process_id": process,
            "cron": cron,
            "time_zone": time_zone,
            "every_ms": checked_ms("every", every or 0),
            "variables": dump_variables(
                await encoded(variables, self._codec, self._connection, definition.tenant_id, id)
            ),
            "overlap": _number_of("overlap", Overlap, overlap),
            "missed": _number_of("missed", Missed, missed),
            "jitter_ms": checked_ms("jitter", jitter),
        }
        answer = await self._call("SetSchedule", definition.tenant_id, id=id, settings=settings)
        return await self._opened(answer.schedule, changed=answer.changed)

    async def get(self, id: str, *, tenant_id: str | None = None) -> Schedule:
        """Return a schedule with its next time and its last run."""
        return await self._opened((await self._call("GetSchedule", tenant_id, id=id)).schedule)

    async def list(
        self, *, failing: bool = False, limit: int | None = None, tenant_id: str | None = None
    ) -> ScheduleList:
        """List the schedules that the caller may read; without a tenant, those of all tenants.

        `failing`: only those whose last run has an incident or could not start.
        """
        if limit is not None and limit < 1:
            raise invalid_argument(f"Expected a limit of at least 1, but got {limit}")
        schedules: list[Schedule] = []
        timers: list[StartTimer] = []
        gaps: dict[str, None] = {}
        token = ""
        while True:
            size = _PAGE_SIZE if limit is None else min(_PAGE_SIZE, limit - len(schedules))
            page = await self._call(
                "ListSchedules", tenant_id, only_failing=failing, page_size=size, page_token=token
            )
            schedules += map(self._read, page.schedules)
            timers += map(_timer_of, page.start_timers)
            gaps.update(dict.fromkeys(page.gaps))
            token = page.next_page_token
            if not token or (limit is not None and len(schedules) >= limit):
                return ScheduleList(tuple(schedules), bool(token), tuple(timers), tuple(gaps))

    async def pause(self, id: str, *, tenant_id: str | None = None) -> Schedule:
        """Stop the times of a schedule, and drop those that wait. Runs go on."""
        answer = await self._call("PauseSchedule", tenant_id, id=id)
        return self._read(answer.schedule, changed=answer.changed)

    async def resume(self, id: str, *, tenant_id: str | None = None) -> Schedule:
        """End a pause. `missed` decides about the times that have passed in it."""
        answer = await self._call("ResumeSchedule", tenant_id, id=id)
        return self._read(answer.schedule, changed=answer.changed)

    async def run(self, id: str, *, tenant_id: str | None = None) -> ScheduleRun:
        """Start a run now, also in a pause. One that waits for the run before has no `key`.

        Raises FAILED_PRECONDITION if it cannot start, or would be skipped.
        """
        answer = await self._call("RunSchedule", tenant_id, id=id, request_id=str(uuid.uuid4()))
        key = answer.process_instance_key or None
        return ScheduleRun(
            _time_of(answer.scheduled_at_ms), key, "running" if key else "not_started"
        )

    async def backfill(
        self, id: str, start: datetime, end: datetime, *, tenant_id: str | None = None
    ) -> Backfill:
        """Start the past times from `start` to `end`, both included, that have not started.

        Both need a time zone. Raises INVALID_ARGUMENT for more than 1,000 times.
        """
        span = {"from_ms": epoch_ms("start", start), "to_ms": epoch_ms("end", end)}
        answer = await self._call("BackfillSchedule", tenant_id, id=id, **span)
        return Backfill(answer.added, answer.repeated)

    async def remove(self, id: str, *, tenant_id: str | None = None) -> bool:
        """Remove a schedule with the times that wait. Return False if there was none."""
        return bool((await self._call("RemoveSchedule", tenant_id, id=id)).removed)

    async def _call(self, name: str, tenant_id: str | None, **members: Any) -> Any:
        request, answer = getattr(pb, f"{name}Request"), getattr(pb, f"{name}Response")
        tenant = self._connection.settings.tenant_id if tenant_id is None else tenant_id
        method = Method(pb, "Schedules", name, request, answer)
        message = request(tenant_id=tenant, **members)
        return await self._connection.call(method, message, is_idempotent=True)

    async def _opened(self, wire: pb.Schedule, *, changed: bool = False) -> Schedule:
        schedule, text = self._read(wire, changed=changed), wire.settings.variables
        if self._codec is None or not text:
            return schedule
        return replace(schedule, variables=await decoded(text, self._read_number, self._codec))

    def _read(self, wire: pb.Schedule, *, changed: bool = False) -> Schedule:
        given, options = wire.settings, wire.settings.job_options
        has_options = given.HasField("job_options")
        backoff = (_duration_of(options.backoff_from_ms), _duration_of(options.backoff_to_ms))
        text = given.variables
        return Schedule(
            id=wire.id,
            tenant_id=wire.tenant_id,
            job=given.job_type or None,
            process=given.process_id or None,
            cron=given.cron or None,
            time_zone=given.time_zone or None,
            every=_duration_of(given.every_ms) or None,
            variables=load_variables(text, self._read_number) if text else None,
            overlap=get_args(Overlap)[max(0, given.overlap - 1)],
            missed=get_args(Missed)[max(0, given.missed - 1)],
            jitter=_duration_of(given.jitter_ms),
            attempts=options.attempts if has_options else None,
            backoff=backoff if has_options else None,
            priority=options.priority if has_options else None,
            is_paused=wire.is_paused,
            next_run_at=_time_of(wire.next_run_at_ms) if wire.HasField("next_run_at_ms") else None,
            last_run=_run_of(wire.last_run) if wire.HasField("last_run") else None,
            waiting=wire.waiting,
            skipped=wire.skipped,
            changed=changed,
        )


def _number_of(name: str, kind: object, word: str) -> int:
    words = get_args(kind)
    if word not in words:
        raise invalid_argument(f"Expected {name} to be one of {', '.join(words)}, but got {word!r}")
    return words.index(word) + 1


def _duration_of(ms: int) -> timedelta:
    return timedelta(milliseconds=ms)


def _time_of(ms: int) -> datetime:
    return _EPOCH + _duration_of(ms)


def _run_of(run: pb.ScheduleRun) -> ScheduleRun:
    state = _STATES[run.state] if run.state < len(_STATES) else "unknown"
    key = run.process_instance_key or None
    return ScheduleRun(_time_of(run.scheduled_at_ms), key, state, run.error or None)


def _timer_of(one: pb.StartTimer) -> StartTimer:
    due = _time_of(one.next_run_at_ms)
    return StartTimer(one.process_id, one.tenant_id, one.element_id, one.timer, due)
