"""Durable steps, as a handler sees them. They need Millrace at feature level 3."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine
    from datetime import datetime

    from millrace._steps.uses import Uses
    from millrace._time import Duration
    from millrace._values import Record
    from millrace.jobs import JobDefinition

_BACKOFF = (1.0, 60.0)


class RunningStep:
    """What the code of a step gets, if it needs an argument."""

    __slots__ = ("_is_dropped", "id")

    id: str
    """Idempotency key of the step. It is the same for each try, attempt and worker."""

    def __init__(self, id: str, is_dropped: Callable[[], bool]) -> None:
        self.id = id
        self._is_dropped = is_dropped

    @property
    def is_dropped(self) -> bool:
        """Whether its result is not wanted any more. `async` code is cancelled as well."""
        return self._is_dropped()


class Steps:
    """The part of `Job` for durable steps. A name may repeat in sequence, but not at one time.

    Whenever the job comes again, the handler runs from the top, and what has finished returns at
    once. While it only waits, the job is parked, and the handler is cancelled. A wrong argument
    causes an incident.
    """

    __slots__ = ()

    def _uses(self) -> Uses:
        raise NotImplementedError

    @property
    def sync(self) -> SyncSteps:
        """The same four calls for code in a thread. They block."""
        return SyncSteps(self._uses())

    def step(
        self,
        name: str,
        code: Callable[..., object],
        *,
        attempts: int = 1,
        backoff: tuple[Duration, Duration] = _BACKOFF,
    ) -> Coroutine[Any, Any, Any]:
        """Run `code` unless the journal has its result. Return that as it is read from JSON.

        `code` takes no argument, or a `RunningStep`. Like a handler it runs in a thread unless it
        is `async`, and a coroutine that it returns is awaited. It is tried `attempts` times, with
        pauses that double within `backoff`. Then it raises `StepFailedError`; a `BpmnError` stays
        one.
        """
        return self._uses().awaited("step", name, code, attempts, backoff)

    def sleep(self, name: str, time: Duration | datetime) -> Coroutine[Any, Any, None]:
        """Wait for a duration, or until a time that has a zone, by the clock of the broker."""
        return self._uses().awaited("sleep", name, time)

    def wait_for(
        self,
        name: str,
        *,
        correlation_key: str,
        timeout: Duration | None = None,
        message: str | None = None,
    ) -> Coroutine[Any, Any, dict[str, Any] | None]:
        """Wait for the message `message` (default: `name`), and return its variables.

        Return None after `timeout`. A message without variables gives `{}`, so test with `is None`.
        """
        return self._uses().awaited("wait", name, correlation_key, timeout, message)

    def call(
        self,
        name: str,
        job: str | JobDefinition[Any, Any] | None = None,
        variables: Record | None = None,
        *,
        process: str | None = None,
    ) -> Coroutine[Any, Any, dict[str, Any]]:
        """Start a job, or the latest version of a process, and return its result.

        It is cancelled if the caller ends first. Raises the `BpmnError` that it does not catch, and
        `StepFailedError` of the type `Canceled` if it is cancelled.
        """
        return self._uses().awaited("call", name, job, variables, process)


class SyncSteps:
    """`Job.sync`. A call raises `asyncio.CancelledError` when the job is parked or lost."""

    __slots__ = ("_uses",)

    def __init__(self, uses: Uses) -> None:
        self._uses = uses

    def step(
        self,
        name: str,
        code: Callable[..., object],
        *,
        attempts: int = 1,
        backoff: tuple[Duration, Duration] = _BACKOFF,
    ) -> Any:
        """Do what `Job.step` does. `code` runs in the calling thread."""
        return self._uses.blocking("step", name, code, attempts, backoff)

    def sleep(self, name: str, time: Duration | datetime) -> None:
        """Do what `Job.sleep` does."""
        self._uses.blocking("sleep", name, time)

    def wait_for(
        self,
        name: str,
        *,
        correlation_key: str,
        timeout: Duration | None = None,
        message: str | None = None,
    ) -> dict[str, Any] | None:
        """Do what `Job.wait_for` does."""
        variables = self._uses.blocking("wait", name, correlation_key, timeout, message)
        return cast("dict[str, Any] | None", variables)

    def call(
        self,
        name: str,
        job: str | JobDefinition[Any, Any] | None = None,
        variables: Record | None = None,
        *,
        process: str | None = None,
    ) -> dict[str, Any]:
        """Do what `Job.call` does."""
        return cast("dict[str, Any]", self._uses.blocking("call", name, job, variables, process))
