"""Makes the entries of a journal from what a handler gives, and reads them for it."""

from __future__ import annotations

import contextlib
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._json import dump_variables, load_variables
from millrace._time import Duration, checked_ms, epoch_ms, seconds
from millrace._worker.failures import deciding
from millrace._worker.outcome import _shortened, text_of
from millrace.errors import BpmnError, RetryableError, StepFailedError
from millrace.jobs import JobDefinition, JobOptions, definition_of, options_to_wire

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._numbers import ReadNumber

EntryId = tuple[int, str, int]
"""Kind, name and occurrence."""

KINDS = {
    "step": pb.ENTRY_KIND_STEP,
    "sleep": pb.ENTRY_KIND_SLEEP,
    "wait": pb.ENTRY_KIND_WAIT,
    "call": pb.ENTRY_KIND_CALL,
}

_NAME_MAX = 256
"""Longest name, and longest type and code of a failure, in UTF-16 units."""


def id_of(entry: pb.NewEntry) -> EntryId:
    """Return what identifies a new entry."""
    return KINDS[str(entry.WhichOneof("kind"))], entry.name, entry.occurrence


def check_name(name: object) -> None:
    """Raise ValueError for a name that no entry can have."""
    if not isinstance(name, str) or not 0 < len(name.encode("utf-16-le")) <= 2 * _NAME_MAX:
        raise ValueError(f"Expected a name first, a text of 1 to {_NAME_MAX} characters")


def sleep_of(time: Duration | datetime) -> pb.NewEntry:
    """Make a sleep for a duration, or until a time."""
    if isinstance(time, datetime):
        return pb.NewEntry(sleep=pb.SleepEntry(until_ms=max(0, epoch_ms("the end", time))))
    return pb.NewEntry(sleep=pb.SleepEntry(duration_ms=_remaining_ms("the time", time)))


def _remaining_ms(name: str, time: Duration) -> int:
    """Count a negative time as 0: the time until a deadline is negative in the replay after it."""
    is_over = isinstance(time, int | float | timedelta) and seconds(time) < 0
    return 0 if is_over else checked_ms(name, time)


def asked_pause_ms(error: BaseException | None) -> int:
    """Return the wait that the error of a step asks for."""
    chosen = None if error is None else deciding(error)
    if not isinstance(chosen, RetryableError) or chosen.backoff is None:
        return 0
    return _remaining_ms("backoff", chosen.backoff)


def wait_of(message: str, correlation_key: str, timeout: Duration | None) -> pb.NewEntry:
    """Make a wait for a message."""
    if not isinstance(correlation_key, str):
        raise TypeError(f"Expected a text as correlation_key, but got {correlation_key!r}")
    timeout_ms = None if timeout is None else _remaining_ms("timeout", timeout)
    wait = pb.WaitEntry(
        message_name=message, correlation_key=correlation_key, timeout_ms=timeout_ms
    )
    return pb.NewEntry(wait=wait)


def call_of(
    job: str | JobDefinition[Any, Any] | None,
    process: str | None,
    variables: object,
    tenant_id: str,
) -> pb.NewEntry:
    """Make a call by a job of the tenant `tenant_id`."""
    if bool(job) == bool(process):
        raise ValueError("Expected either a job or a process, as in call(name, 'send-mail')")
    text = dump_variables(variables)
    if not job:
        return pb.NewEntry(call=pb.CallEntry(process_id=process, variables=text))
    called = definition_of(job, JobOptions())
    if called.delay is not None or called.debounce is not None:
        raise ValueError(
            f"Expected a job that begins at once, but {called.type!r} has a delay or a debounce. "
            "Use sleep, and call it by its type"
        )
    if called.tenant_id and called.tenant_id != tenant_id:
        raise ValueError(
            f"Expected a job of the caller's tenant {tenant_id!r}, "
            f"but {called.type!r} is defined for {called.tenant_id!r}"
        )
    call = pb.CallEntry(job_type=called.type, variables=text)
    if (options := options_to_wire(called)) is not None:
        call.attempts, call.priority = options.attempts, options.priority
        call.backoff_from_ms, call.backoff_to_ms = options.backoff_from_ms, options.backoff_to_ms
    return pb.NewEntry(call=call)


def value_text(value: object) -> str:
    """Write a result. Raise INVALID_ARGUMENT if JSON cannot hold it."""
    return "" if value is None else dump_variables({"result": value})[len('{"result":') : -1]


def failed_step(error: BaseException, pack: Callable[[Any], Any]) -> pb.StepEntry:
    """Return a failure as a handler in any language sees it."""
    chosen = deciding(error)
    kind, value = type(chosen).__name__, ""
    if isinstance(chosen, BpmnError):
        kind, value = "BpmnError", dump_variables(pack(chosen.variables))
    elif isinstance(chosen, RetryableError) and chosen.retries == 0:
        kind = "NonRetryable"
    code = None
    with contextlib.suppress(Exception):  # Most errors have none, and a property may raise.
        code = chosen.code  # type: ignore[attr-defined]
    failure = pb.EntryFailure(
        type=kind[:_NAME_MAX],
        message=_shortened(str(chosen) if isinstance(chosen, BpmnError) else text_of(error)),
        code=_shortened(str(code))[:_NAME_MAX] if isinstance(code, str | int) else "",
    )
    return pb.StepEntry(value=value, failure=failure)


def ends_tries(failure: pb.EntryFailure) -> bool:
    """Return whether no further try of the step can help."""
    return failure.type in {"BpmnError", "NonRetryable"}


def settled_of(entry: pb.NewEntry) -> pb.JournalEntry:
    """Return a step as the broker would confirm it."""
    step = entry.step
    return pb.JournalEntry(
        kind=pb.ENTRY_KIND_STEP,
        name=entry.name,
        occurrence=entry.occurrence,
        value=step.value,
        failure=step.failure if step.HasField("failure") else None,
    )


def value_of(entry: pb.JournalEntry, read_number: ReadNumber) -> Any:
    """Read the value of an entry."""
    if not entry.value:
        return {} if entry.kind == pb.ENTRY_KIND_CALL else None
    return load_variables(f'{{"result":{entry.value}}}', read_number)["result"]


def error_of(
    entry: pb.JournalEntry, read_number: ReadNumber, unpack: Callable[[Any], Any]
) -> Exception:
    """Return what the handler gets for an entry that has failed."""
    failure = entry.failure
    if failure.type == "BpmnError":
        variables = unpack(value_of(entry, read_number)) if entry.value else None
        return BpmnError(failure.code, failure.message, variables=variables)
    return StepFailedError(entry.name, failure.type, failure.message, failure.code or None)
