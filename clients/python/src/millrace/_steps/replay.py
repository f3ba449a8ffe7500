"""Drives one run of a handler over its journal.

It hands results over in the journal's order, writes what is new, and parks the job. All of it runs
in the event loop of the worker.
"""

from __future__ import annotations

import asyncio
import contextlib
import heapq
import logging
import math
import threading
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from millrace._steps.branches import awaits_other_work
from millrace._steps.entries import id_of, settled_of
from millrace._worker.log import event
from millrace._worker.outcome import Failed, GivenBack
from millrace._worker.threads import THREAD_NAME

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace._steps.entries import EntryId
    from millrace._steps.journal import Journal
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Outcome

T = TypeVar("T")

_POLL_MAX = 1.0
"""Longest time between two writes while an entry is open and the job is not parked, in seconds."""
_POLL_MIN = 0.01
_IDLE_TURNS = 40
"""Turns of a busy event loop after which a handler counts as idle. A result needs two or three to
pass each `gather` or task group."""
_BRANCH_PARK_DELAY = 1.0
"""Least idle time before parking when a further task or thread waits, in seconds. Parking cancels
its siblings, which may be on their way to a step."""
_OTHER_WORK_MAX = 60.0
"""Longest time for which a branch that awaits something else delays the parking, in seconds."""


@dataclass(eq=False)
class _Request:
    """What a task or thread of the handler waits for."""

    caller: object
    result: asyncio.Future[pb.JournalEntry]


class Replay:
    """One run. `main_task` gives the task of the handler, unless it runs in a thread."""

    def __init__(
        self, held: HeldJob, journal: Journal, main_task: Callable[[], asyncio.Task[Any] | None]
    ) -> None:
        self._held, self._journal, self._main_task = held, journal, main_task
        self.loop = held.runner.loop
        self._waiting: dict[EntryId, _Request] = {}
        self._ready: list[tuple[int, _Request]] = []
        """A heap of the requests whose entries have settled, by position."""
        self._open: set[_Request] = set()
        self._pending: set[asyncio.Future[Any]] = set()
        self._callers: set[object] = set()
        """Those that were cancelled in a use. What they do next is their clean-up."""
        self._admissions: list[asyncio.Future[None]] = []
        self._running: set[asyncio.Task[None]] = set()
        self._behind_waits: list[asyncio.Future[bool]] = []
        """Steps that may cause the message of a wait. Each is told whether it may begin."""
        self._last_write_has_wait = False
        self._unsent: list[pb.NewEntry] = []
        self._withheld: set[EntryId] = set()
        """Failures that go to the handler first. The journal gets them only if it goes on."""
        self._unwritten: list[pb.NewEntry] = []
        """Such failures that the handler has got."""
        self._committing: list[pb.NewEntry] = []
        self._is_overtaken = False
        self._seen = self._replayed = len(journal.settled)
        self._is_blocked = journal.writing is not None
        """A write decides whether this run may begin anything."""
        self._is_parking = False
        self._went_on_after: float | None = None
        self._has_resumed = False
        self._turns_left = 0
        self._timer: asyncio.TimerHandle | None = None
        self._active_at = self.loop.time()
        self._wrote_at = -math.inf
        self._ending: Outcome | None = None
        self._has_handler_ended = False
        self._wound_down: asyncio.Future[None] | None = None
        self._is_aborted = False
        self.drops_results = False
        """The results of running steps are not wanted any more."""
        self.is_past_journal = self._replayed == 0
        self.turn = 0
        """Counts the moments at which the handler was idle."""
        journal.on_change = self._on_change

    @property
    def is_stopped(self) -> bool:
        """Whether the handler has been told to stop."""
        return self._is_aborted or self._held.lost is not None

    def is_unwritten(self, entry: EntryId) -> bool:
        """Return whether the next attempt would run this failed step again."""
        return any(id_of(one) == entry for one in self._unwritten)

    async def step(
        self,
        caller: object,
        entry: EntryId,
        run: Callable[[], Awaitable[tuple[pb.NewEntry, bool]]],
    ) -> pb.JournalEntry:
        """Return the entry of a step. `run` gives it, and whether its failure is the last one."""
        await self._admit(caller)
        request = self._request(caller, entry)
        if entry in self._waiting:
            if self.loop.time() >= self._held.deadline:
                self._held.runner.lose(self._held, "ended")
            elif self._held.runner.is_draining:
                self._end(GivenBack())  # Another worker can go on from here.
            else:
                self.is_past_journal = True
                # A task of its own: the step goes on when its caller is cancelled.
                task = self.loop.create_task(self._run(entry, run))
                self._running.add(task)
                task.add_done_callback(self._on_step_end)
        return await self._wait(caller, request.result)

    async def open(self, caller: object, entry: pb.NewEntry) -> pb.JournalEntry:
        """Return the entry of a sleep, wait or call."""
        await self._admit(caller)
        request = self._request(caller, id_of(entry))
        if id_of(entry) in self._waiting:
            self._unsent.append(entry)
        self._open.add(request)
        try:
            return await self._wait(caller, request.result)
        finally:
            self._open.discard(request)

    async def refuse(self, message: str, *, drops_steps: bool = False) -> NoReturn:
        """Give the job an incident. The handler would take an error for a failure of its step."""
        self.drops_results |= drops_steps
        self._end(Failed(message))
        if not self.is_stopped:
            await self._wait(None, self.loop.create_future())
        raise asyncio.CancelledError

    async def close(self, *, has_result: bool, limit: float | None, stop_limit: float) -> None:
        """Wait for what the handler leaves behind: running steps, and writes."""
        was_stopped, self._has_handler_ended = self.is_stopped, True
        try:
            if not was_stopped:
                if has_result:  # The losers of a race are dropped.
                    self._unsent.clear()
                    self.drops_results = True
                self._wound_down = self.loop.create_future()
                self._note_activity()
                self._advance()
                if not self._wound_down.done():
                    await asyncio.wait((self._wound_down,), timeout=limit)
        finally:
            self.abort()
            if self._running and not has_result:
                # The next attempt should not run beside code of this one.
                await asyncio.wait(self._running, timeout=stop_limit)

    def abort(self) -> None:
        """Cancel all uses and running steps. One that obeys may return half of its work."""
        if self._is_aborted:
            return
        self._is_aborted = self.drops_results = True
        if self._timer is not None:
            self._timer.cancel()
        for future in [*self._pending, *self._running]:
            future.cancel()

    async def _admit(self, caller: object) -> None:
        if self.is_stopped:
            # A branch that the cancellation has not reached was not idle.
            is_apart = self._has_handler_ended or not isinstance(caller, asyncio.Task)
            if is_apart and caller not in self._callers and not self._is_main(caller):
                self._note_activity()
            raise asyncio.CancelledError
        self._note_activity()
        has_failures = self._unwritten or self._committing
        is_ending = self._ending or self._has_handler_ended or self._journal.refusal
        if has_failures or is_ending or self._is_blocked:
            self._admissions.append(self.loop.create_future())
            await self._wait(caller, self._admissions[-1])
            if self.is_stopped:
                raise asyncio.CancelledError

    async def _wait(self, caller: object, future: asyncio.Future[T]) -> T:
        self._pending.add(future)
        try:
            return await future
        except asyncio.CancelledError:
            if self.is_stopped:
                self._callers.add(caller)
            else:
                self._note_activity()
            raise
        finally:
            self._pending.discard(future)

    def _request(self, caller: object, entry: EntryId) -> _Request:
        self._journal.merge()
        self._take_settled()
        request = _Request(caller, self.loop.create_future())
        if (position := self._journal.positions.get(entry)) is None:
            self._waiting[entry] = request
        else:
            heapq.heappush(self._ready, (position, request))
        return request

    async def _run(
        self, step: EntryId, run: Callable[[], Awaitable[tuple[pb.NewEntry, bool]]]
    ) -> None:
        # Only by now has a task that was created before the step made its wait.
        if self._is_opening_wait():
            self._behind_waits.append(self.loop.create_future())
            # Another worker may finish the step meanwhile.
            if not await self._behind_waits[-1] or step not in self._waiting:
                return
        entry, is_last_failure = await run()
        if not self.drops_results and not self.is_stopped:
            self._unsent.append(entry)
            if is_last_failure:
                self._withheld.add(id_of(entry))

    def _is_opening_wait(self) -> bool:
        is_sent = self._last_write_has_wait and self._journal.writing is not None
        return is_sent or any(entry.HasField("wait") for entry in self._unsent)

    def _release_steps(self, *, may_begin: bool) -> None:
        steps, self._behind_waits = self._behind_waits, []
        for step in steps:
            if not step.done():
                step.set_result(may_begin)

    def _on_step_end(self, task: asyncio.Task[None]) -> None:
        self._running.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self._end(Failed(str(error)))
        self._active_at = self.loop.time()
        self._on_change()

    def _end(self, outcome: Outcome) -> None:
        """Begin nothing more. The first outcome counts, which may be that of the handler."""
        if not self._has_handler_ended and not self.is_stopped:
            self._ending = self._ending or outcome
            self._note_activity()

    def _note_activity(self) -> None:
        now = self.loop.time()
        if self._is_parking and self._went_on_after is None:
            self._went_on_after = now - self._active_at
        self._active_at = now
        self._resume_if_parked_early()
        if self._turns_left == 0:
            self.loop.call_soon(self._tick)
        self._turns_left = _IDLE_TURNS

    def _resume_if_parked_early(self) -> None:
        if self._journal.is_parked and self._went_on_after is not None and not self._has_resumed:
            self._has_resumed = True
            self._held.runner.spawn(self._journal.resume(self._went_on_after))

    def _tick(self) -> None:
        self._turns_left -= 1
        # A loop of asyncio shows when it has nothing left to do. With others, all turns are taken.
        if self._turns_left > 0 and getattr(self.loop, "_ready", True):
            self.loop.call_soon(self._tick)
            return
        self._turns_left = 0
        self.turn += 1
        self._advance()

    def _on_change(self) -> None:
        self._resume_if_parked_early()
        if self._turns_left == 0:
            self._advance()

    def _advance(self) -> None:
        """Take the next action. The handler is idle."""
        journal = self._journal
        if self._timer is not None:
            self._timer.cancel()
        if self.is_stopped or journal.is_parked:
            return
        self._take_settled()
        if journal.writing is None:
            self._is_blocked = self._is_parking = False
            self._went_on_after = None
        if journal.refusal is not None and not self._has_handler_ended:
            self._ending = self._ending or journal.refusal
        if self._ending is not None or self._has_handler_ended:
            self._wind_down()
        elif not self._is_blocked:
            self._go_on()

    def _go_on(self) -> None:
        if self._admissions:
            self._commit_failures()
        if self._committing:
            self._go_on_committing()
        elif self._admissions:
            self._release()
        elif self._behind_waits and not self._is_opening_wait():
            self._release_steps(may_begin=True)
            self._note_activity()
        elif self._ready:
            self._hand_over()
        elif self._journal.writing is not None:
            return
        elif self._unsent and id_of(self._unsent[0]) in self._withheld:
            self._hand_over_failure(self._unsent.pop(0))
        else:
            self._write_or_wait()

    def _take_settled(self) -> None:
        settled = self._journal.settled
        for position in range(self._seen, len(settled)):
            entry = settled[position]
            request = self._waiting.pop((entry.kind, entry.name, entry.occurrence), None)
            if request is not None:
                heapq.heappush(self._ready, (position, request))
        self._seen = len(settled)

    def _hand_over(self) -> None:
        position, request = heapq.heappop(self._ready)
        self.is_past_journal |= position >= self._replayed - 1
        self._is_overtaken |= bool(self._unwritten)
        if not request.result.done():
            request.result.set_result(self._journal.settled[position])
        self._note_activity()

    def _hand_over_failure(self, entry: pb.NewEntry) -> None:
        self._withheld.discard(id_of(entry))
        # Another worker may have finished the step meanwhile, or its caller was cancelled.
        request = self._waiting.pop(id_of(entry), None)
        if request is not None and not request.result.done():
            self._unwritten.append(entry)
            request.result.set_result(settled_of(entry))
        self._note_activity()

    def _commit_failures(self) -> None:
        if self._unwritten:
            self._committing, self._unwritten = self._unwritten, []
            self._unsent[:0] = self._committing

    def _go_on_committing(self) -> None:
        if self._journal.writing is not None:
            return
        if self._unsent and self._unsent[0] is self._committing[0]:
            self._write(park=False)
        elif self._agrees_with_journal():
            self._committing = []
            self._release()
        else:
            self._end(GivenBack())

    def _agrees_with_journal(self) -> bool:
        """Return whether a replay would see the caught failures where this run has seen them."""
        journal, last = self._journal, -1
        for entry in self._committing:
            position = journal.positions.get(id_of(entry), -1)
            if (
                position <= last
                or journal.settled[position].failure.type != entry.step.failure.type
            ):
                return False
            last = position
        return not self._is_overtaken and not (self._ready and self._ready[0][0] < last)

    def _release(self) -> None:
        admissions, self._admissions = self._admissions, []
        for admission in admissions:
            with contextlib.suppress(asyncio.InvalidStateError):  # Its caller was cancelled.
                admission.set_result(None)
        self._note_activity()

    def _write_or_wait(self) -> None:
        journal, now = self._journal, self.loop.time()
        park_at = self._time_to_park(now)
        if now >= park_at and not self._unwritten:
            self._write(park=True)
            return
        if now >= park_at:
            self._commit_failures()
        due_at = min(self._wrote_at + _POLL_MAX, journal.next_due_at)
        poll_at = max(self._wrote_at + _POLL_MIN, due_at) if self._open else math.inf
        if self._unsent or now >= poll_at:
            self._write(park=False)
        elif self._open:
            self._timer = self.loop.call_later(min(poll_at, park_at) - now, self._on_change)

    def _time_to_park(self, now: float) -> float:
        if not self._open or self._running or any(one.HasField("step") for one in self._unsent):
            return math.inf
        is_sequential = all(self._is_main(request.caller) for request in self._open)
        delay = max(self._journal.park_delay, 0 if is_sequential else _BRANCH_PARK_DELAY)
        main = self._main_task()
        if now >= self._active_at + delay and main and awaits_other_work(main, self._pending):
            delay = max(delay, _OTHER_WORK_MAX)
            if now >= self._active_at + delay:
                wire = self._held.wire
                text = "parking cancels a task that awaits something else: put that into a step"
                event(
                    logging.WARNING, "worker-parked-early", text, type=wire.type, job_key=wire.key
                )
        return self._active_at + delay

    def _is_main(self, caller: object) -> bool:
        if isinstance(caller, threading.Thread):
            return caller.name == THREAD_NAME
        return caller is self._main_task()

    def _write(self, *, park: bool) -> None:
        withheld = (at for at, entry in enumerate(self._unsent) if id_of(entry) in self._withheld)
        count = next(withheld, len(self._unsent))
        entries, self._unsent = self._unsent[:count], self._unsent[count:]
        self._wrote_at = self.loop.time()
        self._last_write_has_wait = any(entry.HasField("wait") for entry in entries)
        self._is_blocked = self._is_parking = park
        self._journal.write(entries, park=park)

    def _wind_down(self) -> None:
        journal = self._journal
        self._release_steps(may_begin=False)
        if journal.writing is not None:
            return
        steps = [] if journal.refusal else [one for one in self._unsent if one.HasField("step")]
        self._unsent = [step for step in steps if id_of(step) not in self._withheld]
        if self._unsent:
            self._write(park=False)
        elif self._running and not self.drops_results:
            return
        elif self._ending is not None:
            journal.stop(self._ending)
        elif self._wound_down is not None and not self._wound_down.done():
            self._wound_down.set_result(None)
