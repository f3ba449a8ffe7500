"""The uses of one run of a handler whose journal has no edition: their names and their tries."""

from __future__ import annotations

import contextlib
import functools
import itertools
from typing import TYPE_CHECKING, Any, NoReturn

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._steps import entries
from millrace._steps.callers import inside_step
from millrace._steps.groups import Group
from millrace._steps.legacy.driver import Use
from millrace._steps.legacy.failures import Failures
from millrace._steps.legacy.undo import Undo
from millrace._steps.names import (
    DEPRECATED_PATCH,
    KIND_NAMES,
    PATCH_PREFIX,
    SLEEP,
    STEP,
    EntryId,
    entry_name,
    id_of,
    kind_of,
)
from millrace._steps.refusal import DepartureError, MisuseError, RefusalError, checked, stopped
from millrace._steps.tries import Tries, Try, step_of
from millrace._steps.undoing import Undoable
from millrace._steps.uses import Uses, label_of
from millrace.errors import StepFailedError

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Callable, Iterator, Mapping, Sequence

    from millrace._numbers import ReadNumber
    from millrace._steps.groups import Branch
    from millrace._steps.legacy.driver import Driver
    from millrace._steps.uses import Named
    from millrace.codec._session import Session
    from millrace.job import Job
    from millrace.jobs import NewJob


class _GroupWatcher:
    """The journal knows nothing of a group, so the broker treats it as any other race."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver

    async def started(self, branch: Branch, *, is_thread: bool) -> None:
        """Start the next operand at once."""
        if is_thread:
            self._driver.watch_thread(branch)

    async def ended(self, branch: Branch, label: str, error: BaseException | None) -> None:
        """Let the first function win."""

    def decided(self) -> None:
        """Let running steps and calls go on."""

    async def result(self, future: asyncio.Future[Any]) -> Any:
        """Wait for the end of the group."""
        return await future


class LegacyUses(Uses):
    """A driver settles their entries."""

    def __init__(
        self, driver: Driver, job: Job[Any], read_number: ReadNumber, codec: Session | None = None
    ) -> None:
        super().__init__(driver.loop, driver.rules, job, read_number, codec)
        self._driver = driver
        self._in_use: dict[tuple[str, str], int] = {}
        """The uses that are not handed over, with the turns in which they were made."""
        self._open_waits: set[str] = set()
        """The waits that were not handed over. One that is cancelled stays open in the broker."""
        self._patches: dict[str, bool] = {}
        """The answers of those with a key."""
        self._rounds: dict[object, Undo] = {}
        self._returned: list[tuple[Undo, object]] = []
        """The undos of the steps that have returned since the last use, with the results."""
        self.failures = Failures(is_strict=driver.rules.is_strict)

    def kept(self, undo: Callable[..., object] | None) -> Undo | None:
        """Note the variables that an undo sees now."""
        return None if undo is None else Undo(undo)

    def _latest_labels(self) -> list[str]:
        return [label_of(*key) for key, turn in self._in_use.items() if turn == self._driver.turn]

    def _admit(self, named: Named) -> None:
        self._note_results()

    async def _refuse(self, named: Named, error: MisuseError, *, is_nested: bool) -> NoReturn:
        outcome = stopped(named.label, error)
        if not isinstance(error, RefusalError):
            outcome.retries = 0
        await self._driver.refuse(outcome, drops_steps=is_nested)

    def _raise(self, error: Exception, entry: pb.JournalEntry) -> NoReturn:
        past = self._driver.past
        if isinstance(error, StepFailedError) and entry.kind == STEP and past.has(id_of(entry)):
            past.watch(error)
        raise error from self.failures.note(error, id_of(entry))

    def _outcomes(self, entry: pb.JournalEntry) -> Sequence[pb.JournalEntry]:
        return self._driver.outcomes(entry)

    async def _start_run(self, job: NewJob) -> int:
        return await self._driver.enqueue(job)

    async def _fork(
        self, named: Named, operands: Mapping[str, Any], plain: set[object], *, is_race: bool
    ) -> Any:
        race = "race" if is_race else None
        return await Group(operands, _GroupWatcher(self._driver)).run(
            named.branch, race, plain, is_seen=False
        )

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

    async def _open(
        self, named: Named, entry: pb.NewEntry, *, is_checked: bool = True
    ) -> pb.JournalEntry:
        if entry.HasField("receive"):
            use = Use(named.caller, self._number(named.name, entry), is_receive=True)
            return await self._driver.open(use, entry)
        is_wait = entry.HasField("wait")
        with self._taken(KIND_NAMES[kind_of(entry)], named.name):
            if is_wait and named.name in self._open_waits:
                raise MisuseError(
                    "An earlier wait of that name was cancelled, and would take its message. Use "
                    "the timeout of wait_for, or job.receive, in place of a race"
                )
            if is_wait:
                self._open_waits.add(named.name)
            use = _use_of(named, self._number(named.name, entry), is_checked=is_checked)
            settled = await self._driver.open(use, entry)
            if is_wait:
                self._open_waits.remove(named.name)
            return settled

    async def _patch(self, named: Named, is_deprecated: bool) -> bool:
        """Each call has its own marker, so a key only says which calls share an answer."""
        if named.name in self._patches:
            return self._patches[named.name]
        marker = pb.StepEntry(value=DEPRECATED_PATCH if is_deprecated else "true")
        entry, past = pb.NewEntry(step=marker), self._driver.past
        with checked():
            patch = self._number(entry_name(PATCH_PREFIX + named.bare), entry)
        # Only a true answer is written. A false one stays so, like the entries that show it.
        is_taken = past.has(patch) or not past.was_passed()
        if named.name != named.bare:
            self._patches[named.name] = is_taken or is_deprecated
        if is_taken:
            await self._driver.open(Use(named.caller, patch, is_checked=False), entry)
        return is_taken or is_deprecated

    async def _step(self, named: Named, *given: Any) -> Any:
        undo: Undo | None = given[4] if len(given) > 4 else None
        with self._taken("step", named.name):
            with checked():
                fields: tuple[Any, ...] = given if undo is None else (*given[:4], undo.code)
                tries = Tries(*fields)
            if undo is not None:
                undo.follow(self._rounds)
            result = self._result_of(named, await self._try_all(named, tries, undo))
            if undo is not None:
                self._returned.append((undo, result))
            return result

    def _note_results(self) -> None:
        for undo, result in self._returned:
            undo.note_result(result)
        self._returned.clear()

    async def _try_all(self, named: Named, tries: Tries, undo: Undo | None) -> pb.JournalEntry:
        past, name, attempts = self._driver.past, named.name, tries.attempts or 1
        first = self._peek(STEP, name)
        if past.is_unmarked_try(first, self._peek(SLEEP, name)):
            raise DepartureError(
                "Its last round had more tries than its attempts allow now. Restore them until "
                "this run has ended"
            )
        key = f"{self._job.id}:{name}:{first.occurrence}"
        for count in itertools.count(1):
            own = self._next(STEP, name)
            step = past.latest_of(own)
            use = _use_of(named, step, is_checked=step == first)
            if undo is not None:
                code = functools.partial(self._restored, undo)
                result_of = functools.partial(self._outcome_of, name)
                use.undo = Undoable(self, key, tries, code, result_of)
            is_last = count >= attempts or step != own
            run = functools.partial(self._try, use, tries, key, is_last=is_last)
            entry = await self._driver.step(use, run)
            if not entry.HasField("failure"):
                break
            if attempts == 1 and not entries.ends_tries(entry.failure):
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
        inside_step.set(self)
        one = Try(key, tries.timeout, lambda: use.is_dropped or self._driver.drops_results)
        _, error = ended = await one.run(use.caller, tries.code)
        if error is not None:
            self.failures.originals[use.id] = error
        step = step_of(ended, self._pack, is_last=is_last, has_undo=use.undo is not None)
        is_final = error is not None and (is_last or entries.ends_tries(step.failure))
        return one.entry(use.id, step), is_final

    def _restored(self, undo: Undo) -> Callable[..., object]:
        self._note_results()
        return undo.restored()


def _use_of(named: Named, entry: EntryId, *, is_checked: bool) -> Use:
    return Use(named.caller, entry, named.bare != named.name, is_checked)
