"""Converts between a handler's arguments and results and the entries of its job's journal.

The journal is the broker's record of the handler's durable steps, sleeps, waits and calls. A
handler that runs again (a replay) gets their results from there.
"""

import contextlib
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._json import dump_variables, load_variables
from millrace._steps.names import NAME_MAX, receive_name
from millrace._time import Duration, as_delay, checked_ms, epoch_ms, milliseconds, seconds
from millrace._worker.failures import asked_backoff, deciding
from millrace._worker.outcome import _shortened, text_of
from millrace.errors import BpmnError, RetryableError, StepFailedError

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from millrace._numbers import ReadNumber


def sleep_of(time: Duration | datetime) -> pb.NewEntry:
    """Make a sleep for a duration, or until a time."""
    if isinstance(time, datetime):
        return pb.NewEntry(sleep=pb.SleepEntry(until_ms=max(0, epoch_ms("the end", time))))
    return pb.NewEntry(sleep=pb.SleepEntry(duration_ms=remaining_ms("the time", as_delay(time))))


def remaining_ms(name: str, time: Duration) -> int:
    """Count a negative time as 0: the time until a deadline is negative in the replay after it."""
    is_over = isinstance(time, int | float | timedelta) and seconds(time) < 0
    return 0 if is_over else checked_ms(name, time)


def asked_pause_ms(error: BaseException | None) -> int:
    """Return the wait that the error of a step asks for."""
    return 0 if error is None else milliseconds(asked_backoff(deciding(error)) or 0)


def wait_of(message: str, correlation_key: str, timeout: Duration | None) -> pb.NewEntry:
    """Make a wait for a message."""
    if not isinstance(correlation_key, str):
        raise TypeError(f"Expected a text as correlation_key, but got {correlation_key!r}")
    timeout_ms = None if timeout is None else remaining_ms("timeout", timeout)
    wait = pb.WaitEntry(
        message_name=message, correlation_key=correlation_key, timeout_ms=timeout_ms
    )
    return pb.NewEntry(wait=wait)


def receive_of(names: Sequence[str], timeout: Duration | None) -> pb.NewEntry:
    """Make the entry of `job.receive`, a wait for a message that is sent to the run itself."""
    listed = [names] if isinstance(names, str) else list(names)
    if not listed or not all(isinstance(name, str) and name for name in listed):
        raise TypeError(f"Expected the name of a message, or a list of names, but got {names!r}")
    wanted = sorted(set(listed))
    timeout_ms = None if timeout is None else remaining_ms("timeout", timeout)
    receive = pb.ReceiveEntry(names=wanted, timeout_ms=timeout_ms)
    return pb.NewEntry(name=receive_name(wanted), receive=receive)


def value_text(value: object) -> str:
    """Return a result as JSON text. Raise INVALID_ARGUMENT if JSON cannot hold it."""
    return "" if value is None else dump_variables({"result": value})[len('{"result":') : -1]


def failed_step(error: BaseException, pack: Callable[[Any], Any], *, is_last: bool) -> pb.StepEntry:
    """Convert a step's error to the form of failure that all SDKs share."""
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
        type=kind[:NAME_MAX],
        message=_shortened(str(chosen) if isinstance(chosen, BpmnError) else text_of(error)),
        code=_shortened(str(code))[:NAME_MAX] if isinstance(code, str | int) else "",
    )
    value = value if ends_tries(failure) else retry_mark(is_retried=not is_last)
    return pb.StepEntry(value=value, failure=failure)


def retry_mark(*, is_retried: bool) -> str:
    """Return the value that is stored with a failed try: whether a retry follows.

    A replay follows this value, so a later change of the step's `attempts` does not change it.
    """
    return '{"retried":true}' if is_retried else '{"retried":false}'


def retry_mark_of(entry: pb.JournalEntry | pb.StepEntry) -> bool | None:
    """Return whether another try follows a failure; None if an older worker has written it."""
    return next((one for one in (True, False) if entry.value == retry_mark(is_retried=one)), None)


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
        has_undo=step.has_undo,
    )


def value_of(entry: pb.JournalEntry, read_number: ReadNumber) -> Any:
    """Read the value of an entry."""
    if not entry.value:
        return {} if entry.kind == pb.ENTRY_KIND_CALL else None
    return load_variables(f'{{"result":{entry.value}}}', read_number)["result"]


def error_of(
    name: str, entry: pb.JournalEntry, read_number: ReadNumber, unpack: Callable[[Any], Any]
) -> Exception:
    """Return what the handler gets for an entry that has failed."""
    failure = entry.failure
    if failure.type == "BpmnError":
        variables = unpack(value_of(entry, read_number)) if entry.value else None
        return BpmnError(failure.code, failure.message, variables=variables)
    return StepFailedError(name, failure.type, failure.message, failure.code or None)
