"""The uses of one run of a handler: their names, their tries, and their results."""

from __future__ import annotations

import contextlib
import functools
import inspect
import itertools
import threading
from collections import Counter
from typing import TYPE_CHECKING, Any, NamedTuple

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._json import dump_variables
from millrace._loops import running_loop
from millrace._results import as_declared
from millrace._steps import calls, entries
from millrace._steps.callers import LoopCaller, ThreadCaller, inside_step
from millrace._steps.legacy.driver import DepartureError, MisuseError, Use, checked
from millrace._steps.legacy.failures import Failures, as_by
from millrace._steps.names import (
    KIND_NAMES,
    PATCH_PREFIX,
    RESTART,
    SLEEP,
    STEP,
    EntryId,
    entry_name,
    id_of,
    kind_of,
)
from millrace._steps.rules import stopped
from millrace._steps.tries import Tries, Try
from millrace._unopened import MEMBER, without_envelopes
from millrace._worker.outcome import Failed, text_of
from millrace.errors import MillraceError, NonRetryableError
from millrace.jobs import NewJob
from millrace.steps import Message

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Iterable, Iterator, Mapping, Sequence
    from datetime import datetime

    from millrace._numbers import ReadNumber
    from millrace._steps.callers import Caller
    from millrace._steps.legacy.driver import Driver, RunUndo
    from millrace._steps.legacy.undo import Undo
    from millrace._time import Duration
    from millrace.codec._session import Session
    from millrace.job import Job
    from millrace.steps import RunningStep


class _Named(NamedTuple):
    """Who makes a use, and under which name."""

    caller: Caller
    bare: str
    name: str
    """With the key."""

    def use(self, entry: EntryId, *, is_checked: bool = True) -> Use:
        return Use(self.caller, entry, self.bare != self.name, is_checked)


class Uses:
    """`awaited` and `blocking` serve any thread. The rest runs in the driver's loop."""

    def __init__(
        self, driver: Driver, job: Job[Any], read_number: ReadNumber, codec: Session | None = None
    ) -> None:
        self._pack: Callable[[Any], Any] = _same if codec is None else codec.pack
        self._unpack: Callable[[Any], Any] = without_envelopes if codec is None else codec.unpack
        self._driver, self._read_number, self._has_codec = driver, read_number, codec is not None
        self._job_id, self._tenant_id = job.id, job.tenant_id
        self._counts: Counter[tuple[int, str]] = Counter()
        self._in_use: dict[tuple[str, str], int] = {}
        """The uses that are not handed over, with the turns in which they were made."""
        self._open_waits: set[str] = set()
        """The waits that were not handed over. One that is cancelled stays open in the broker."""
        self._unstarted: dict[object, tuple[str, Coroutine[Any, Any, Any]]] = {}
        self._rounds: dict[object, Undo] = {}
        self._returned: list[tuple[Undo, object]] = []
        """The undos of the steps that have returned since the last use, with the results."""
        self.failures = Failures(is_strict=driver.rules.is_strict)

    def awaited(self, kind: str, name: str, key: object, *given: Any) -> Coroutine[Any, Any, Any]:
        """Return a use, which begins when it is awaited."""
        token = object()

        async def use() -> Any:
            self._unstarted.pop(token, None)
            caller = LoopCaller(self._driver.loop)
            return await caller.wait(self._use(caller, kind, name, key, given))

        coroutine = use()
        self._unstarted[token] = (_label(kind, name), coroutine)
        return coroutine

    def blocking(self, kind: str, name: str, key: object, *given: Any) -> Any:
        """Make a use, and block this thread until its end."""
        if running_loop() is self._driver.loop:
            raise NonRetryableError(
                f"Expected {_label(kind, name)} in a thread, but job.sync would block the event "
                "loop. In an async function, leave out 'sync' and await it"
            )
        caller = ThreadCaller(self._driver.loop, threading.current_thread())
        return caller.wait(self._use(caller, kind, name, key, given))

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

    async def _use(
        self, caller: Caller, kind: str, name: str, key: object, given: tuple[Any, ...]
    ) -> Any:
        self._note_results()
        is_nested = inside_step.get() is self
        try:
            if is_nested:
                raise MisuseError(
                    "It is inside a step, whose code a replay skips. Move it out, or make the "
                    "outer step a plain function"
                )
            with checked():
                named = _Named(caller, name, entry_name(name, key))
            return await getattr(self, f"_{kind}")(named, *given)
        except DepartureError as error:
            outcome = stopped(_label(kind, name), str(error))
        except MisuseError as error:
            outcome = Failed(f"The worker refused {_label(kind, name)}. {error}")
        await self._driver.refuse(outcome, drops_steps=is_nested)

    def _outcome_of(self, name: str, entry: pb.JournalEntry) -> Any:
        unpack = self._unpack if MEMBER in entry.value else _same
        if entry.HasField("failure"):
            return entries.error_of(name, entry, self._read_number, unpack)
        return unpack(entries.value_of(entry, self._read_number))

    def _result_of(self, named: _Named, entry: pb.JournalEntry) -> Any:
        if entry.kind != STEP and entry.failure.type == "JournalFull":
            raise MisuseError(entry.failure.message)
        outcome = self._outcome_of(named.bare, entry)
        if not entry.HasField("failure"):
            return outcome
        raise outcome from self.failures.note(outcome, id_of(entry))

    @contextlib.contextmanager
    def _taken(self, kind: str, name: str) -> Iterator[None]:
        if (kind, name) in self._in_use:
            raise MisuseError(
                f"Another {kind} of that name has not ended. Give those that overlap different "
                "names or keys, such as key=order.id"
            )
        self._in_use[kind, name] = self._driver.turn
        try:
            yield
        finally:
            del self._in_use[kind, name]

    def _peek(self, kind: pb.EntryKind, name: str) -> EntryId:
        return EntryId(kind, name, self._counts[kind, name] + 1)

    def _next(self, kind: pb.EntryKind, name: str) -> EntryId:
        self._counts[kind, name] += 1
        return EntryId(kind, name, self._counts[kind, name])

    def _number(self, name: str, entry: pb.NewEntry) -> EntryId:
        _, entry.name, entry.occurrence = entry_id = self._next(kind_of(entry), name)
        return entry_id

    async def _open(
        self, named: _Named, entry: pb.NewEntry, *, is_checked: bool = True
    ) -> pb.JournalEntry:
        with self._taken(KIND_NAMES[kind_of(entry)], named.name):
            use = named.use(self._number(named.name, entry), is_checked=is_checked)
            return await self._driver.open(use, entry)

    async def _sleep(self, named: _Named, time: Duration | datetime) -> None:
        with checked():
            entry = entries.sleep_of(time)
        await self._open(named, entry)

    async def _wait(
        self, named: _Named, key: str, limit: Duration | None, message: str | None
    ) -> Any:
        if named.name in self._open_waits and ("wait", named.name) not in self._in_use:
            raise MisuseError(
                "An earlier wait of that name was cancelled, and would take its message. Use the "
                "timeout of wait_for, or job.receive, in place of a race"
            )
        with checked():
            wait = entries.wait_of(message or named.bare, key, limit)
        self._open_waits.add(named.name)
        entry = await self._open(named, wait)
        self._open_waits.remove(named.name)
        return self._result_of(named, entry)

    async def _receive(
        self, named: _Named, names: Sequence[str], limit: Duration | None
    ) -> Message | None:
        with checked():
            entry = entries.receive_of(names, limit)
        use = Use(named.caller, self._number(entry.name, entry), is_receive=True)
        named = _Named(named.caller, entry.name, entry.name)
        value = self._result_of(named, await self._driver.open(use, entry))
        return None if value is None else Message(value["name"], value["data"])

    async def _call(
        self, named: _Named, job: Any, variables: object, process: str, options: Mapping[str, Any]
    ) -> Any:
        with checked():
            call = calls.call_of(job, process, self._tenant_id, options, self._driver.rules.edition)
            call.variables = dump_variables(self._pack(variables))
        entry = await self._open(named, pb.NewEntry(call=call))
        if entry.HasField("fan_out"):
            raise DepartureError("The journal has it as call_all. Guard that with job.patched")
        return self._as_declared(job, self._result_of(named, entry))

    async def _call_all(
        self, named: _Named, job: Any, inputs: Iterable[Any], most: int, options: Mapping[str, Any]
    ) -> list[Any]:
        with checked():
            end = options.get("on_exhausted") or getattr(job, "on_exhausted", None)
            options = {**options, "on_exhausted": end or "fail"}
            call = calls.call_of(job, None, self._tenant_id, options)
            packed = map(self._pack, inputs)
            asked = calls.call_all_of(call, packed, most, has_digest=not self._has_codec)
        entry = await self._open(named, asked)
        self._result_of(named, entry)
        now, then = asked.call_all, entry.fan_out
        if now.total != then.total or len({now.digest, then.digest} - {0}) > 1:
            raise DepartureError(
                f"Its {now.total} inputs are not the {then.total} with which it began, so the "
                "outcomes would be mixed up. Make the inputs in a step, or sort them"
            )
        outcomes = self._driver.outcomes(entry)
        return [self._as_declared(job, self._outcome_of(named.bare, one)) for one in outcomes]

    def _as_declared(self, job: object, outcome: object) -> Any:
        with checked():
            return as_declared(job, outcome, self._driver.rules.edition)

    async def _restart(self, named: _Named, variables: object) -> None:
        with checked():
            restart = pb.RestartEntry(variables=dump_variables(self._pack(variables)))
        await self._open(
            _Named(named.caller, RESTART.name, RESTART.name), pb.NewEntry(restart=restart)
        )

    async def _patch(self, named: _Named) -> bool:
        """Only a true answer is written. A false one stays so, like the entries that show it."""
        entry, past = pb.NewEntry(step=pb.StepEntry(value="true")), self._driver.past
        with checked():
            patch = self._number(entry_name(PATCH_PREFIX + named.name), entry)
        if not past.has(patch) and past.was_passed():
            return False
        await self._driver.open(Use(named.caller, patch, is_checked=False), entry)
        return True

    async def _enqueue(
        self, named: _Named, job: Any, variables: Any, options: Mapping[str, Any]
    ) -> int:
        with checked():
            new = NewJob(job, variables, **options)

        async def enqueue(step: RunningStep) -> dict[str, str]:
            with_id = calls.once(new, step.id, self._tenant_id, self._driver.rules.edition)
            return {"key": str(await self._driver.enqueue(with_id))}

        return int((await self._step(named, enqueue))["key"])

    async def _step(self, named: _Named, *given: Any) -> Any:
        with self._taken("step", named.name):
            with checked():
                tries = Tries(*given)
            if tries.undo is not None:
                tries.undo.follow(self._rounds)
            result = self._result_of(named, await self._try_all(named, tries))
            if tries.undo is not None:
                self._returned.append((tries.undo, result))
            return result

    def _note_results(self) -> None:
        for undo, result in self._returned:
            undo.note_result(result)
        self._returned.clear()

    async def _try_all(self, named: _Named, tries: Tries) -> pb.JournalEntry:
        past, name = self._driver.past, named.name
        first = self._peek(STEP, name)
        if past.is_unmarked_try(first, self._peek(SLEEP, name)):
            raise DepartureError(
                "Its last round had more tries than its attempts allow now. Restore them until "
                "this run has ended"
            )
        key = f"{self._job_id}:{name}:{first.occurrence}"
        for count in itertools.count(1):
            own = self._next(STEP, name)
            step = past.latest_of(own)
            use = named.use(step, is_checked=step == first)
            if tries.undo is not None:
                use.undo = functools.partial(
                    self._undo_of, tries.undo, f"{key}:undo", tries.timeout
                )
            is_last = count >= tries.attempts or step != own
            run = functools.partial(self._try, use, tries, key, is_last=is_last)
            entry = await self._driver.step(use, run)
            if not entry.HasField("failure"):
                break
            if tries.attempts == 1 and not entries.ends_tries(entry.failure):
                self.failures.single_tries.add(step)
            if not past.is_tried_again(entry, self._peek(SLEEP, name), is_wanted=not is_last):
                break
            with checked():  # A replay has no original. Its journal has the sleep.
                asked_ms = entries.asked_pause_ms(self.failures.originals.pop(step, None))
                pause = entries.sleep_of(max(asked_ms, tries.pause_ms(count)) / 1_000)
            await self._open(named, pause, is_checked=not entries.retry_mark_of(entry))
        return entry

    async def _try(
        self, use: Use, tries: Tries, key: str, *, is_last: bool
    ) -> tuple[pb.NewEntry, bool]:
        began, name = self._driver.loop.time(), use.id.name
        inside_step.set(self)
        one = Try(key, tries.timeout, lambda: use.is_dropped or self._driver.drops_results)
        value, error = await one.run(use.caller, tries.code)
        try:
            if error is None:
                ended = pb.StepEntry(value=entries.value_text(self._pack(value)))
                if use.undo is not None:
                    ended.has_undo = True
            else:
                self.failures.originals[use.id] = error
                ended = entries.failed_step(error, self._pack, is_last=is_last)
        except MillraceError as problem:
            message = f"The worker refused the result of the step {name!r}. {problem.reason}"
            raise NonRetryableError(message) from None
        is_final = error is not None and (is_last or entries.ends_tries(ended.failure))
        return self._entry_of(use.id, ended, began), is_final

    def _undo_of(self, undo: Undo, key: str, timeout: Duration | None) -> RunUndo:
        self._note_results()
        code, loop = undo.restored(), self._driver.loop

        async def run(done: pb.JournalEntry, step: EntryId) -> pb.NewEntry:
            began, one = loop.time(), Try(key, timeout, lambda: self._driver.drops_results)
            inside_step.set(self)
            given = (self._outcome_of(done.name, done), one.step)[: undo.argument_count()]
            _, error = await one.run(LoopCaller(loop), functools.partial(code, *given))
            if error is not None:
                raise as_by(error, f"Step {step.name!r} failed: {text_of(error)}") from error
            return self._entry_of(step, pb.StepEntry(), began)

        return run

    def _entry_of(self, step: EntryId, ended: pb.StepEntry, began: float) -> pb.NewEntry:
        ended.duration_ms = round((self._driver.loop.time() - began) * 1_000)
        return pb.NewEntry(name=step.name, occurrence=step.occurrence, step=ended)


def _same(value: object) -> object:
    return value


def _label(kind: str, name: object) -> str:
    if kind == name and kind in {"receive", "restart"}:
        return f"job.{kind}"
    return f"the {kind} {name[:100]!r}" if isinstance(name, str) else f"a {kind}"
