"""The steps, sleeps, waits and calls of one run: their names, their tries, and their results."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import threading
from collections import Counter
from typing import TYPE_CHECKING, Any, NoReturn, Protocol

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._steps import entries
from millrace._steps.callers import LoopCaller, ThreadCaller, inside_step
from millrace._time import Duration, backoff_ms
from millrace._unopened import MEMBER, without_envelopes
from millrace._worker.failures import _rank, deciding, members
from millrace.errors import MillraceError, NonRetryableError, RetryableError, StepFailedError
from millrace.steps import RunningStep

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Coroutine, Iterator
    from datetime import datetime

    from millrace._numbers import ReadNumber
    from millrace._steps.callers import Caller
    from millrace._steps.entries import EntryId
    from millrace.codec._session import Session
    from millrace.job import Job
    from millrace.jobs import JobDefinition

_DOUBLINGS_MAX = 64
"""More doublings of a pause change nothing."""


class Driver(Protocol):
    """Settles entries: `Replay` with a broker, and the test kit without one."""

    loop: asyncio.AbstractEventLoop
    turn: int
    drops_results: bool

    async def step(
        self, caller: object, entry: EntryId, run: Callable[[], Awaitable[tuple[pb.NewEntry, bool]]]
    ) -> pb.JournalEntry:
        """Return the entry of a step."""

    async def open(self, caller: object, entry: pb.NewEntry) -> pb.JournalEntry:
        """Return the entry of a sleep, wait or call."""

    async def refuse(self, message: str, *, drops_steps: bool = False) -> NoReturn:
        """End the run with an incident."""


class _MisuseError(Exception):
    """A use that cannot be. It ends the run."""


class Uses:
    """`awaited` and `blocking` serve any thread. The rest runs in the driver's loop."""

    def __init__(
        self, driver: Driver, job: Job[Any], read_number: ReadNumber, codec: Session | None = None
    ) -> None:
        self._pack: Callable[[Any], Any] = _same if codec is None else codec.pack
        self._unpack: Callable[[Any], Any] = without_envelopes if codec is None else codec.unpack
        self._driver, self._read_number = driver, read_number
        self._job_id, self._tenant_id = job.id, job.tenant_id
        self._counts: Counter[tuple[str, str]] = Counter()
        self._in_use: dict[tuple[str, str], int] = {}
        """The uses that are not handed over, with the turns in which they were made."""
        self._open_waits: set[str] = set()
        """The waits that were not handed over. One that is cancelled stays open in the broker."""
        self._unstarted: dict[object, tuple[str, Coroutine[Any, Any, Any]]] = {}
        self._originals: dict[EntryId, BaseException] = {}
        self._failed: dict[BaseException, EntryId] = {}

    def awaited(self, kind: str, name: str, *arguments: Any) -> Coroutine[Any, Any, Any]:
        """Return a use, which begins when it is awaited."""
        token = object()

        async def use() -> Any:
            self._unstarted.pop(token, None)
            caller = LoopCaller(self._driver.loop)
            return await caller.wait(self._use(caller, kind, name, arguments))

        coroutine = use()
        self._unstarted[token] = (_label(kind, name), coroutine)
        return coroutine

    def blocking(self, kind: str, name: str, *arguments: Any) -> Any:
        """Make a use, and block this thread until its end."""
        if asyncio._get_running_loop() is self._driver.loop:
            raise NonRetryableError(
                f"Expected {_label(kind, name)} in a thread, but job.sync would block the event "
                "loop. In an async function, leave out 'sync' and await it"
            )
        caller = ThreadCaller(self._driver.loop, threading.current_thread())
        return caller.wait(self._use(caller, kind, name, arguments))

    def forgotten(self) -> NonRetryableError | None:
        """Return the error for a use that nobody has awaited when the handler returns."""
        made = list(self._unstarted.values())
        labels = [label for label, use in made if inspect.getcoroutinestate(use) == "CORO_CREATED"]
        # What was made since the handler was last idle has lost no race.
        labels += [_label(*key) for key, turn in self._in_use.items() if turn == self._driver.turn]
        if not labels:
            return None
        return NonRetryableError(
            f"The handler has returned, but it never awaited {labels[0]}. Await it, and each task "
            "that makes it. In a handler that is not async, use job.sync"
        )

    def uncaught(
        self, error: BaseException, is_unwritten: Callable[[EntryId], bool]
    ) -> BaseException:
        """Return what decides the outcome of a handler that has raised this error."""

        def decided(one: BaseException) -> BaseException:
            if not isinstance(one, StepFailedError):
                return one
            entry = self._failed.get(one)
            if entry is None or not is_unwritten(entry):
                return NonRetryableError(
                    f"The step or call {one.step!r} failed: {one}. The failure is in the journal, "
                    "so each attempt gets it again. Catch it, or rename it to run it anew"
                )
            failure = RetryableError(f"Step {one.step!r} failed: {one}")
            if isinstance(original := deciding(self._originals[entry]), RetryableError):
                failure.retries, failure.backoff = original.retries, original.backoff
                failure.variables = original.variables
            return failure

        if not any(isinstance(one, StepFailedError) for one in members(error)):
            return error
        return min(map(decided, members(error)), key=_rank)

    async def _use(self, caller: Caller, kind: str, name: str, arguments: tuple[Any, ...]) -> Any:
        is_nested = inside_step.get() is self
        try:
            if is_nested:
                raise _MisuseError(
                    "It is inside a step, whose code a replay skips. Move it out, or make the "
                    "outer step a plain function"
                )
            with _checked():
                entries.check_name(name)
            with self._taken(kind, name):
                entry: pb.JournalEntry = await getattr(self, f"_{kind}")(caller, name, *arguments)
            if kind != "step" and entry.failure.type == "JournalFull":
                raise _MisuseError(entry.failure.message)
        except _MisuseError as error:
            message = f"The worker refused {_label(kind, name)}. {error}"
            await self._driver.refuse(message, drops_steps=is_nested)
        unpack = self._unpack if MEMBER in entry.value else _same
        if not entry.HasField("failure"):
            return unpack(entries.value_of(entry, self._read_number))
        failure = entries.error_of(entry, self._read_number, unpack)
        self._failed[failure] = entry_id = (entry.kind, entry.name, entry.occurrence)
        raise failure from self._originals.get(entry_id)

    @contextlib.contextmanager
    def _taken(self, kind: str, name: str) -> Iterator[None]:
        if (kind, name) in self._in_use:
            raise _MisuseError(
                f"Another {kind} of that name has not ended. Give those that overlap different "
                "names, such as f'send-{order.id}'"
            )
        self._in_use[kind, name] = self._driver.turn
        try:
            yield
        finally:
            del self._in_use[kind, name]

    def _next(self, kind: str, name: str) -> int:
        self._counts[kind, name] += 1
        return self._counts[kind, name]

    async def _open(
        self, caller: Caller, name: str, describe: Callable[[], pb.NewEntry]
    ) -> pb.JournalEntry:
        with _checked():
            entry = describe()
        entry.name, entry.occurrence = name, self._next(str(entry.WhichOneof("kind")), name)
        return await self._driver.open(caller.identity, entry)

    async def _sleep(self, caller: Caller, name: str, time: Duration | datetime) -> pb.JournalEntry:
        return await self._open(caller, name, lambda: entries.sleep_of(time))

    async def _wait(
        self, caller: Caller, name: str, key: str, limit: Duration | None, message: str | None
    ) -> pb.JournalEntry:
        if name in self._open_waits:
            raise _MisuseError(
                "An earlier wait of that name was cancelled, and would take its message. Use the "
                "timeout of wait_for in place of a race"
            )
        self._open_waits.add(name)
        entry = await self._open(caller, name, lambda: entries.wait_of(message or name, key, limit))
        self._open_waits.remove(name)
        return entry

    async def _call(
        self,
        caller: Caller,
        name: str,
        job: str | JobDefinition[Any, Any] | None,
        variables: object,
        process: str | None,
    ) -> pb.JournalEntry:
        tenant = self._tenant_id
        return await self._open(
            caller, name, lambda: entries.call_of(job, process, self._pack(variables), tenant)
        )

    async def _step(
        self,
        caller: Caller,
        name: str,
        code: Callable[..., object],
        attempts: int,
        backoff: tuple[Duration, Duration],
    ) -> pb.JournalEntry:
        with _checked():
            if not callable(code):
                raise TypeError(f"Expected a function, such as lambda: send(mail), not {code!r}")
            if not isinstance(attempts, int) or attempts < 1:
                raise ValueError(f"Expected attempts to be at least 1, but got {attempts!r}")
            first_ms, last_ms = backoff_ms(backoff)
        key = f"{self._job_id}:{name}:{self._counts['step', name] + 1}"
        step = RunningStep(key, lambda: self._driver.drops_results)
        for failures in range(attempts - 1):
            entry = await self._try(caller, name, code, step, is_last=False)
            if not entry.HasField("failure") or entries.ends_tries(entry.failure):
                return entry
            # A replay has no original. Its journal has the sleep.
            original = self._originals.get((entry.kind, entry.name, entry.occurrence))
            with _checked():
                asked_ms = entries.asked_pause_ms(original)
            pause_ms = max(asked_ms, min(last_ms, first_ms * 2 ** min(failures, _DOUBLINGS_MAX)))
            with self._taken("sleep", name):
                await self._sleep(caller, name, pause_ms / 1_000)
        return await self._try(caller, name, code, step, is_last=True)

    async def _try(
        self,
        caller: Caller,
        name: str,
        code: Callable[..., object],
        step: RunningStep,
        *,
        is_last: bool,
    ) -> pb.JournalEntry:
        occurrence, now = self._next("step", name), self._driver.loop.time
        entry_id = (pb.ENTRY_KIND_STEP, name, occurrence)

        async def run() -> tuple[pb.NewEntry, bool]:
            began = now()
            inside_step.set(self)
            value, error = await caller.run(code, step)
            try:
                if error is None:
                    ended = pb.StepEntry(value=entries.value_text(self._pack(value)))
                else:
                    self._originals[entry_id] = error
                    ended = entries.failed_step(error, self._pack)
            except MillraceError as problem:
                message = f"The worker refused the result of the step {name!r}. {problem.reason}"
                raise NonRetryableError(message) from problem
            ended.duration_ms = round((now() - began) * 1_000)
            is_final = error is not None and (is_last or entries.ends_tries(ended.failure))
            return pb.NewEntry(name=name, occurrence=occurrence, step=ended), is_final

        return await self._driver.step(caller.identity, entry_id, run)


@contextlib.contextmanager
def _checked() -> Iterator[None]:
    try:
        yield
    except (MillraceError, TypeError, ValueError) as error:
        raise _MisuseError(getattr(error, "reason", error)) from error


def _same(value: object) -> object:
    return value


def _label(kind: str, name: object) -> str:
    return f"the {kind} {name[:100]!r}" if isinstance(name, str) else f"a {kind}"
