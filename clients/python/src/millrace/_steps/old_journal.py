"""Continues "old journals": those of format 0, which earlier SDK releases have begun.

A journal is the broker's record of a handler's durable steps, sleeps, waits and calls, from which a
replay of the handler gets their results. The classes here override the rules that differ.

In format 0, names repeat, as in the rounds of a loop. Each call of `job.patched` (a guarded change
of the code) has its own entry, and a race has none. A step is by default tried once, and its last
failure is written only if the handler goes on after it. Otherwise the job's next attempt runs it
again. A recorded failure cannot be deleted, so such a step runs again under another name, as a
"rerun". See "Old journals" in docs/reference/steps.md.
"""

import contextlib
import json
import math
from types import FunctionType
from typing import TYPE_CHECKING, Any

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._loops import running_loop
from millrace._steps.entries import ends_tries, retry_mark_of, settled_of
from millrace._steps.execution import Execution, Request
from millrace._steps.names import (
    CALL,
    DEPRECATED_PATCH,
    NOTE_OCCURRENCE_MIN,
    PATCH_PREFIX,
    RERUN_NAME,
    SEALED,
    SLEEP,
    STEP,
    EntryId,
    entry_name,
    follow_up_of,
    id_of,
    is_of_handler,
)
from millrace._steps.operations import Operations, waiter_of
from millrace._steps.refusal import MismatchError, checked, stopped
from millrace._steps.time_limits import is_within_limit
from millrace._steps.tries import as_by
from millrace._steps.unread import Unread
from millrace._worker.outcome import GivenBack
from millrace.errors import StepFailedError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from types import CellType

    from millrace._steps.base_operations import Named
    from millrace._steps.groups import Branch
    from millrace._steps.journal import Journal
    from millrace._steps.tries import Tries
    from millrace._steps.undoing import Undoing
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed
    from millrace.job import Job

_TIMED_OUT = "millrace:timed-out"
"""Names the steps that say which operation a time limit of asyncio has cancelled."""
_CHECKPOINT = (
    "The replays of this old journal may depend on it. Remove this job.progress, and let its loop "
    "begin at the first item: finished steps return at once"
)
_FEWER_ATTEMPTS = (
    "Its last round had more tries than its attempts allow. Restore them until this run has ended"
)
_KEY_ADDED = (
    "The journal has it without a key, so it would run twice. Pass "
    "key=item.id if await job.patched('keys', key='all') else None"
)
_STORED_FAILURE = (
    "The failure is in the journal, because another step followed it. A retry runs it again"
)
_TIME_LIMIT = (
    "The journal says that a time limit of asyncio has cancelled it. Remove that limit, pass "
    "timeout to it, and handle its time-out in the same way"
)
_REBOUND = (
    "An undo reads the variable {0!r}, which has changed since its step. Bind its value, as in "
    "lambda {0}={0}: ..., or take the step's result as an argument"
)


def _rerun_mark(position: int) -> EntryId:
    """Return the entry that says that the failure at this position has ended an attempt."""
    return EntryId(SLEEP, RERUN_NAME, position + 1)


class _Ahead(Unread):
    """The entries after the last one that the handler has received, which it has yet to ask for.

    Earlier ones may belong to steps that were removed from the code, and do not count. `place` is
    the position of that last entry.
    """

    def __init__(self, journal: Journal, *, has_codec: bool) -> None:
        super().__init__()
        self.place = -1
        self._positions = {
            entry: position
            for entry, position in journal.positions.items()
            if is_of_handler(entry) or (entry.name.startswith(SEALED) and not has_codec)
        }
        self._entries = dict.fromkeys([*self._positions, *journal.open])

    def __bool__(self) -> bool:
        return bool(self._entries) and self._is_ahead(next(reversed(self._entries)))

    def __iter__(self) -> Iterator[EntryId]:
        return filter(self._is_ahead, self._entries)

    def add(self, entry: EntryId, value: str = "") -> None:
        """Ignore later entries: they may be open sleeps or waits, which deliveries do not list."""

    def _is_ahead(self, entry: EntryId) -> bool:
        return self._positions.get(entry, math.inf) > self.place


class _OldExecution(Execution):
    unread: _Ahead

    def __init__(self, held: HeldJob, job: Job[Any], journal: Journal, root: Branch) -> None:
        super().__init__(held, job, journal, root)
        self.closures: list[tuple[str, CellType, object]] = []
        """The closure variables of undos (compensations), with their values at the time of the
        step."""
        self._withheld: list[tuple[Request, pb.NewEntry]] = []
        """Final failures of steps that are not written yet. If `_is_thrown`, the handler has
        received the first."""
        self._is_thrown = False
        self._reported = 0
        self._stored_failure: Failed | None = None
        self._written: tuple[int, pb.NewEntry] | None = None
        """A caught failure that is being written, and the position at which a replay must find
        it."""
        self.timed_out: dict[EntryId, EntryId] = {}
        """For each operation that a time limit has cancelled, the entry that records that."""
        note = EntryId(STEP, _TIMED_OUT, NOTE_OCCURRENCE_MIN + 1)
        while (position := journal.positions.get(note)) is not None:
            if not self.skip_to_rerun(position):
                kind, name, occurrence, _ = json.loads(journal.settled[position].value)
                self.timed_out[EntryId(kind, name, occurrence)] = note
            note = note.shifted(1)

    @property
    def is_in_step(self) -> bool:
        """Whether the code of a step or an undo runs."""
        return bool(self._running or self._undos)

    def skip_to_rerun(self, position: int) -> bool:
        """Return whether the failure at this position has a rerun.

        The handler then need not ask for the entries of its clean-up after that failure.
        """
        mark = self._journal.positions.get(_rerun_mark(position))
        for entry in self._journal.settled[position : mark or 0]:
            self.unread.take(id_of(entry))
        return mark is not None

    def mark_rerun(self, position: int, failure: str) -> None:
        """Stop the run, and let a manual retry repeat the step whose failure has this position."""
        _, name, occurrence = _rerun_mark(position)
        mark = pb.NewEntry(name=name, occurrence=occurrence, sleep=pb.SleepEntry(duration_ms=0))
        if self.undoing is None and not self.unread:
            self._unsent.append(mark)
            # The steps after the failure may have reverted earlier ones, so a person decides.
            self._stored_failure = stopped("to end the run", f"{failure}. {_STORED_FAILURE}")

    def stop(self, failure: Failed) -> None:
        """Leave the run to a worker with other code. Any thread may call this."""
        if running_loop() is self._loop:
            self._end(failure, is_unfit=True)
        else:
            self._loop.call_soon_threadsafe(self.stop, failure)

    async def settle(self, request: Request) -> pb.JournalEntry:
        entry_id = request.id
        if (note := self.timed_out.get(entry_id)) is not None:
            # A handler that still has its limit expects a cancellation, and not a result.
            has_timeout = request.has_timeout or entry_id.kind == SLEEP
            if is_within_limit() or not (request.waiter.is_seen and has_timeout):
                raise MismatchError(_TIME_LIMIT)
            self.unread.take(entry_id)
            request.id = note
            noted = await super().settle(request)
            failure = noted.failure if entry_id.kind in {STEP, CALL} else None
            return pb.JournalEntry(
                kind=entry_id.kind,
                name=entry_id.name,
                occurrence=entry_id.occurrence,
                failure=failure,
            )
        bare, bracket, _ = entry_id.name.partition("[")
        is_new = entry_id not in self._journal.positions and self.undoing is None
        if bracket and is_new and any(one[:2] == (entry_id.kind, bare) for one in self.unread):
            raise MismatchError(_KEY_ADDED)
        return await super().settle(request)

    async def win(self, end: Request) -> None:
        """Let the first function that ends win, without an entry."""

    def drop_losers(self) -> None:
        """Do nothing: in this format, the running steps of a race's losers finish."""

    def handler_ended(
        self, refusal: Failed | None, failed: EntryId | None, *, has_result: bool
    ) -> None:
        super().handler_ended(refusal or self._stored_failure, None, has_result=has_result)
        if has_result and refusal is None:
            self._withheld.clear()

    def _make_unread(self) -> Unread:
        return _Ahead(self._journal, has_codec=self._held.codec is not None)

    def _is_mismatch(self) -> bool:
        """Let a loop with keys visit its items in another order, unless a patch is still unread."""
        if not self.unread:
            return False
        waiting = [entry_id for entry_id, one in self._waiting.items() if not one.result.done()]
        return not (waiting and all(map(self._is_further_item, waiting)))

    def _is_further_item(self, entry_id: EntryId) -> bool:
        bare, bracket, key = entry_id.name.partition("[")
        known = (*self._journal.positions, *self._journal.open)
        has_loop = any(x.kind == entry_id.kind and x.name.startswith(bare + bracket) for x in known)
        is_passed = any(
            one.name.startswith(PATCH_PREFIX) or one.name.endswith(bracket + key)
            for one in self.unread
        )
        return bool(bracket) and has_loop and not is_passed

    def _record(self, step: Request, entry: pb.NewEntry) -> None:
        if entry.step.HasField("failure") and not retry_mark_of(entry.step):
            self._journal.unrecorded.discard(step.id)
            self._withheld.append((step, entry))
        else:
            super()._record(step, entry)

    def _advance(self) -> None:
        journal = self._journal
        if self._written is not None and journal.writing is None:
            (position, entry), self._written = self._written, None
            is_there = journal.positions.get(id_of(entry)) == position
            if not is_there or journal.settled[position].value != entry.step.value:
                self._end(journal.refusal or GivenBack())  # A replay would go another way.
        super()._advance()

    def _hand_over(self) -> None:
        position, count = self._ready[0][0], len(self._ready)
        # A step or call without an entry may be one of the unread ones under another name.
        has_new = any(one.id.kind in {STEP, CALL} and not one.result.done() for one in self._new)
        super()._hand_over()
        if len(self._ready) < count and (position < self.unread.place or not has_new):
            self.unread.place = position

    def _begin(self) -> None:
        if not self._withheld:
            super()._begin()
            return
        step, entry = self._withheld[0]
        if self._is_thrown:
            has_begun = any(not one.result.done() for one in self._new)
            if has_begun or (self._waiting and self._is_due(self.activity.quiet_at)):
                self._is_thrown, self._written = False, (len(self._journal.settled), entry)
                self._unsent.insert(0, self._withheld.pop(0)[1])
                self._write(park=False)
        elif self._unsent:
            self._write(park=False)
        elif step.result.done():  # Nobody waits for it.
            self._unsent.append(self._withheld.pop(0)[1])
            self._write(park=False)
        else:
            self._is_thrown = self.activity.is_reacting = True
            self.unread.place = len(self._journal.settled)
            step.result.set_result(settled_of(entry))
            self.activity.note()

    def _undo(self, undoing: Undoing) -> None:
        rebound = (name for name, cell, value in self.closures if _value_of(cell) is not value)
        if self._undos is None and (name := next(rebound, None)) is not None:
            self.stop(stopped("to undo the run", _REBOUND.format(name)))
        else:
            super()._undo(undoing)

    def _wind_down(self) -> None:
        if len(self._withheld) > self._reported:  # The next attempt repeats them.
            self._failed = [step.id for step, _ in self._withheld]
            self._reported = len(self._withheld)
        super()._wind_down()


class OldOperations(Operations):
    """The durable operations of one attempt, over an old journal."""

    keeps_text = True
    _on_exhausted = "incident"
    _execution: _OldExecution

    def __init__(self, held: HeldJob, job: Job[Any], journal: Journal, root: Branch) -> None:
        super().__init__(held, job, journal, _OldExecution(held, job, journal, root))
        self._single_tries: set[EntryId] = set()
        self._has_old_way = False
        """A patch has answered False, so the handler runs code that no new run reaches."""

    def admits_checkpoint(self) -> bool:
        """Return whether to save a checkpoint. In this format, it outlasts its step."""
        if self._execution.is_in_step or not self._counts:
            return True
        self._execution.stop(stopped("a checkpoint between steps", _CHECKPOINT))
        return False

    def note_undo(self, undo: Callable[..., object] | None) -> None:
        """Record the values of an undo's closure variables, to detect later that one was rebound.

        In this format, an undo expects the values that they had at its step. But undos run after
        the replay, when a loop may have changed them, and `_undo` then stops the run.
        """
        if isinstance(undo, FunctionType) and self._execution.undoing is not None:
            for name, cell in zip(undo.__code__.co_freevars, undo.__closure__ or (), strict=True):
                if (value := _value_of(cell)) is not None:
                    self._execution.closures.append((name, cell, value))

    def _pack(self, value: object) -> Any:
        return self._coded(value)

    def _on_mistake(self, problem: str) -> None:
        if self._rules.only_checks and not self._has_old_way:
            super()._on_mistake(f"This run can go on, but a new one would stop. {problem}")

    def _is_left_open(self, request: Request) -> bool:
        return not request.waiter.branch.has_lost and super()._is_left_open(request)

    async def _patch(self, named: Named, is_deprecated: bool) -> bool:
        """Give each call its own entry. A key only says which calls share an answer."""
        if named.name in self._patches:
            return self._patches[named.name]
        execution = self._execution
        marker = pb.NewEntry(step=pb.StepEntry(value=DEPRECATED_PATCH if is_deprecated else "true"))
        with checked():
            patch = self._number(entry_name(PATCH_PREFIX + named.bare), marker)
        # Only True is written. The answer is False while later entries are unread, in each replay.
        is_taken = patch in self._journal.positions or not execution.unread
        self._has_old_way |= not (is_taken or is_deprecated)
        if named.name != named.bare:
            self._patches[named.name] = is_taken or is_deprecated
        if is_taken:
            await execution.settle(
                Request(patch, waiter_of(named), execution.received, False, marker)
            )
        return is_taken or is_deprecated

    def _try_of(self, own: EntryId, tries: Tries, count: int) -> tuple[EntryId, bool]:
        positions, execution = self._journal.positions, self._execution
        if count == 1 and self._is_unmarked(own.shifted(-1)) and self._follows_pause(own):
            raise MismatchError(_FEWER_ATTEMPTS)
        step = own
        while step in positions and _rerun_mark(position := positions[step]) in positions:
            rerun = follow_up_of(own.name, "rerun", position)
            if execution.undoing is not None and rerun not in positions:
                break  # An undo starts no rerun, and needs the failure to reach later steps.
            execution.skip_to_rerun(position)
            step = rerun
        if (tries.attempts or 1) == 1:
            self._single_tries.add(step)
        return step, step != own or count >= (tries.attempts or 1)

    def _is_retried(self, failed: pb.JournalEntry, *, is_last: bool) -> bool:
        """Return whether a retry follows. Release 0.4.0 did not record it, so `attempts` decide."""
        if not self._is_unmarked(id_of(failed)):
            return bool(retry_mark_of(failed))
        following = id_of(failed).shifted(1)
        is_free = following not in self._journal.positions or self._follows_pause(following)
        return not is_last and is_free

    def _is_unmarked(self, step: EntryId) -> bool:
        """Return whether a try has failed, and does not say whether another one follows."""
        if (position := self._journal.positions.get(step)) is None:
            return False
        entry = self._journal.settled[position]
        may_go_on = entry.HasField("failure") and not ends_tries(entry.failure)
        return may_go_on and retry_mark_of(entry) is None

    def _follows_pause(self, step: EntryId) -> bool:
        """Return whether the next sleep of its name lies between the try before and this one."""
        at = self._journal.positions
        pause = EntryId(SLEEP, step.name, self._counts[SLEEP, step.name] + 1)
        return at.get(step.shifted(-1), 0) < at.get(pause, -1) < at.get(step, math.inf)

    def _as_final(self, error: BaseException) -> BaseException:
        """Let the next attempt of the job repeat a step whose failure is not written."""
        step = self._failures.get(error)
        if not isinstance(error, StepFailedError) or step is None:
            return super()._as_final(error)
        if (position := self._journal.positions.get(step)) is None and step in self._raised:
            failure = as_by(self._raised[step], f"Step {error.step!r} failed: {error}")
            failure.__cause__, error.__cause__ = error, self._raised[step]
            return failure
        if position is not None and step in self._single_tries and error.type != "NonRetryable":
            self._execution.mark_rerun(position, f"Step {error.step!r} failed: {error}")
        return super()._as_final(error)


def _value_of(cell: CellType) -> object:
    """Return None for a variable that has no value yet."""
    with contextlib.suppress(ValueError):
        return cell.cell_contents
    return None
