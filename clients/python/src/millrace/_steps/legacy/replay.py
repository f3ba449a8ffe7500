"""The step machine: it drives one run of a handler over its journal.

It hands results over in the journal's order, writes what is new, and parks the job. All of it runs
in the event loop of the worker.
"""

from __future__ import annotations

import asyncio
import contextvars
import functools
import math
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from millrace._steps.callers import ThreadCaller
from millrace._steps.calls import enqueue_for
from millrace._steps.entries import settled_of
from millrace._steps.groups import THREAD_REACTION_MAX
from millrace._steps.journal import POLL_MAX
from millrace._steps.legacy.checks import Checks
from millrace._steps.legacy.parking import TIME_LIMIT, Parking
from millrace._steps.legacy.past import Past
from millrace._steps.legacy.requests import Request, Requests
from millrace._steps.legacy.state import NEXT_STATES, State
from millrace._steps.legacy.time_limits import TimeLimits
from millrace._steps.legacy.unsent import Unsent
from millrace._steps.names import CALL, UNDOING, id_of
from millrace._steps.refusal import RefusalError, stopped
from millrace._steps.undoing import Undoing
from millrace._worker.outcome import GivenBack, of_error

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Sequence

    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace._steps.callers import Caller
    from millrace._steps.groups import Branch
    from millrace._steps.journal import Journal
    from millrace._steps.legacy.driver import RunStep, Use
    from millrace._steps.legacy.tasks import Branches
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed, Outcome
    from millrace.job import Job
    from millrace.jobs import NewJob

T = TypeVar("T")

_IDLE_TURNS = 40
"""Turns of the event loop after which a handler counts as idle. A result needs two or three to pass
each `gather` or task group."""
_IDLE_TURNS_ALONE = 3
"""The same once a handler without further tasks waits in a use."""
_BRANCH_PARK_DELAY = 1.0
"""Least idle time before parking when a further task or thread waits, in seconds. Parking cancels
its siblings, which may be on their way to a step."""
_REACTION_MAX = 0.2
"""A thread that acts so soon after the parking was woken by it, in seconds."""
_CANCEL_LAG_MAX = 1.0
"""A cancellation so soon after the end of a time limit is taken for its effect, in seconds."""


class Replay:
    """One run of a handler."""

    def __init__(self, held: HeldJob, job: Job[Any], journal: Journal, branches: Branches) -> None:
        self._held, self._job, self._journal, self._branches = held, job, journal, branches
        self.loop, self.rules = held.runner.loop, held.job_type.steps
        self.state = State.UNDOING if journal.is_undoing else State.REPLAYING
        self.past = Past(journal.settled, journal.positions, journal.open)
        self.checks = Checks(held, job, self.past)
        self.unsent = Unsent(journal)
        self.time_limits = TimeLimits(journal, self.past)
        self._requests = Requests(journal)
        self._parking = Parking(held, job, journal, branches)
        self._undoing = Undoing(held, journal) if journal.is_undoing else None
        self._pending: set[asyncio.Future[Any]] = set()
        self._callers: set[object] = set()
        """Those that were cancelled in a use. What they do next is their clean-up."""
        self._admissions: list[asyncio.Future[bool]] = []
        self._behind_past: list[Request] = []
        """New uses that are judged when the handler has all that it asks for from the journal."""
        self._behind_waits: list[asyncio.Future[bool]] = []
        """Steps that may cause the message of a wait. Each is told whether it may begin."""
        self._threads: set[Branch] = set()
        self._timed_out: list[Use] = []
        self.running: dict[asyncio.Task[None], Use | None] = {}
        self._is_blocked = journal.writing is not None
        """A write of an earlier run decides whether this one may begin anything."""
        self._is_parking = False
        """The latest write has `park`, and has parked the job or is under way."""
        self._went_on_after: float | None = None
        self._turns_left = 0
        self._timer: asyncio.TimerHandle | None = None
        self._began_at = self._active_at = self.loop.time()
        self._ending: Outcome | None = None
        self._has_handler_ended = False
        self._wound_down: asyncio.Future[None] | None = None
        self.drops_results = False
        """The results of running steps are not wanted any more."""
        self.is_past_journal = self.past.length == 0
        self.turn = 0
        """Counts the moments at which the handler was idle."""
        journal.on_change = self._on_change

    @property
    def is_stopped(self) -> bool:
        """Whether the handler has been told to stop."""
        return self.state is State.ENDED or self._held.lost is not None

    async def step(self, use: Use, run: RunStep) -> pb.JournalEntry:
        """Return the entry of a step."""
        context = contextvars.copy_context()
        return await self._settle(use, functools.partial(context.run, self._begin_step, use, run))

    async def open(self, use: Use, entry: pb.NewEntry) -> pb.JournalEntry:
        """Return an entry that needs no code."""
        return await self._settle(use, functools.partial(self.unsent.add, entry))

    def watch_thread(self, branch: Branch) -> None:
        """Hand over nothing while this thread is on its way to a use: that would decide a race."""

        def forget(_: object) -> None:
            self._threads.discard(branch)
            self._on_change()

        assert branch.task is not None
        self._threads.add(branch)
        self._active_at = self.loop.time()
        branch.task.add_done_callback(forget)

    def outcomes(self, entry: pb.JournalEntry) -> Sequence[pb.JournalEntry]:
        """Return those of a fan-out that was just handed over."""
        return self._journal.outcomes.pop(entry.fan_out.number, ())

    async def enqueue(self, job: NewJob) -> int:
        """Start a run, and return its key."""
        return await enqueue_for(self._held, job, self.rules.edition)

    async def refuse(self, outcome: Failed, *, drops_steps: bool = False) -> NoReturn:
        """Give the job an incident. The handler would take an error for a failure of its step."""
        self.drops_results |= drops_steps
        self.end(outcome)
        if not self.is_stopped:
            await self._wait(None, self.loop.create_future())
        raise asyncio.CancelledError

    def end(self, outcome: Outcome | None) -> None:
        """With an outcome, begin nothing more. The first counts, which may be the handler's."""
        if outcome is not None and self.state is not State.ENDING and not self.is_stopped:
            self._ending = outcome
            self._enter(State.ENDING)
            self._note_activity()

    def end_check(self) -> None:
        """End a replay of `check_replay`, which has got as far as it can."""
        # Behind a new use that fits, the handler may still ask for the rest.
        waiting = (request.use.id for request in self._requests.live)
        is_whole = all(self.past.has(one) or self.past.is_open(one) for one in waiting)
        self.end(self.checks.of_rest(is_whole=is_whole) or GivenBack())

    async def close(
        self, *, has_result: bool, may_pass: bool, limit: float | None, stop_limit: float
    ) -> None:
        """Wait for what the handler leaves behind: running steps, undos, and writes.

        `may_pass`: it has raised an error that a further attempt may not have.
        """
        was_stopped, self._has_handler_ended = self.is_stopped, True
        try:
            if not was_stopped:
                if self._undoing is None or (may_pass and not self._undoing.has_all):
                    self._enter(State.ENDING)
                    if has_result:  # The losers of a race are dropped.
                        self.unsent.drop_all()
                        self.drops_results = True
                self._wound_down = self.loop.create_future()
                self._note_activity(1)
                self._advance()
                if not self._wound_down.done():
                    await asyncio.wait((self._wound_down,), timeout=limit)
                if self.state is State.UNDOING and not self.is_stopped:
                    raise TimeoutError("The undos took longer than the timeout of the task")
        finally:
            self.abort()
            if self.running and not has_result:
                # The next attempt should not run beside code of this one.
                await asyncio.wait(self.running, timeout=stop_limit)

    def abort(self) -> None:
        """Cancel all uses and running steps. One that obeys may return half of its work."""
        if self.state is State.ENDED:
            return
        self._enter(State.ENDED)
        self.drops_results = True
        if self._timer is not None:
            self._timer.cancel()
        for future in [*self._pending, *self.running]:
            future.cancel()

    def _enter(self, state: State) -> None:
        assert state is self.state or state in NEXT_STATES[self.state], (self.state, state)
        self.state = state

    async def _settle(self, use: Use, begin: Callable[[], object]) -> pb.JournalEntry:
        note = self.time_limits.notes.get(use.id)
        is_checked = use.is_checked and note is None and self._undoing is None
        if is_checked and self.state is not State.ENDING and not self.is_stopped:
            self.end(self.checks.of_use(use))
        await self._admit(use.caller)
        result: asyncio.Future[pb.JournalEntry] = self.loop.create_future()
        request = Request(use, result, self.loop.time(), self.past.place, begin, note)
        is_new = self._requests.add(request) and not self.past.is_open(use.id)
        self.past.note_asked(use.id, has_undo=use.undo is not None)
        if self._undoing is not None:
            if use.undo is not None:
                self._undoing.note(use.id, use.undo)
        elif is_new and is_checked and (self._behind_past or self.past.has_ahead()):
            self._behind_past.append(request)
        elif is_new:
            self._begin(request)
        try:
            return await self._wait(use.caller.identity, result)
        except asyncio.CancelledError:
            self._note_cancellation(request)
            raise
        finally:
            self._requests.live.discard(request)

    async def _admit(self, caller: Caller) -> None:
        identity = caller.identity
        is_main = self._parking.is_main(identity)
        if self.is_stopped:
            # A branch that the cancellation has not reached was not idle.
            is_apart = self._has_handler_ended or not isinstance(identity, asyncio.Task)
            is_late = self.loop.time() > self._journal.parked_at + _REACTION_MAX
            is_own_work = isinstance(caller, ThreadCaller) and not caller.is_handling_error
            was_busy = not is_main or (is_late and is_own_work)
            if is_apart and was_busy and identity not in self._callers:
                self._note_activity()
            raise asyncio.CancelledError
        is_alone = is_main and self._branches.is_alone
        self._note_activity(_IDLE_TURNS_ALONE if is_alone else _IDLE_TURNS)
        while self._holds_new_uses():
            self._admissions.append(self.loop.create_future())
            await self._wait(identity, self._admissions[-1])
            if self.is_stopped:
                raise asyncio.CancelledError

    def _holds_new_uses(self) -> bool:
        is_busy = self.state in (State.COMMITTING, State.WAITING, State.ENDING) or self._is_blocked
        return is_busy or bool(self.unsent.caught) or self._journal.refusal is not None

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

    def _note_cancellation(self, request: Request) -> None:
        if request.use.id.kind == CALL and request.use.id in self._requests.unsettled:
            self.checks.lost_call = request.use.id
        now, expired_at = self.loop.time(), self._branches.expired_at
        is_by_limit = expired_at >= max(request.made_at, now - _CANCEL_LAG_MAX)
        if is_by_limit and not (self.is_stopped or self._undoing or self.rules.only_checks):
            note = self.time_limits.cancelled(request.use.id, expired_at, now - self._began_at)
            if note is not None:
                self.unsent.caught.append(note)
                self._timed_out.append(request.use)

    def _begin(self, request: Request) -> None:
        if self.state is not State.ENDING and not self.rules.only_checks:
            self._enter(State.RUNNING)
            request.begin()

    def _begin_step(self, use: Use, run: RunStep) -> None:
        has_grown = len(self._journal.settled) > self.past.length
        if self.rules.replays_each_step and has_grown and not self.running:
            self.end(GivenBack())
        elif self._may_run_code():
            if use.undo is not None:
                self.unsent.mark_start(use.id)
            self._start(self._run_step(use, run), use)

    def _may_run_code(self) -> bool:
        if self.loop.time() >= self._held.deadline:
            self._held.runner.lose(self._held, "ended")
        elif self._held.runner.is_draining or self._is_called_off():
            self.end(GivenBack())  # Another worker can go on from here.
        return self.state is not State.ENDING and not self.is_stopped

    def _is_called_off(self) -> bool:
        """Return whether the broker has begun to undo the run since the handler was called."""
        is_told = UNDOING in self._journal.positions and not self.past.has(UNDOING)
        return self._undoing is None and (is_told or self._journal.is_undoing)

    def _start(self, work: Coroutine[Any, Any, None], use: Use | None) -> None:
        self.is_past_journal = True
        # A task of its own: the step goes on when its caller is cancelled.
        task = self.loop.create_task(work)
        self._branches.forget(task)
        self.running[task] = use
        task.add_done_callback(self._on_step_end)

    async def _run_step(self, use: Use, run: RunStep) -> None:
        # Only by now has a task that was created before the step made its wait.
        if self.unsent.holds_up_steps():
            self._behind_waits.append(self.loop.create_future())
            # Another worker may finish the step meanwhile.
            if not await self._behind_waits[-1] or use.id not in self._requests.unsettled:
                return
        self.unsent.without_effect.discard(use.id)
        try:
            entry, is_last_failure = await run()
        except RefusalError as error:
            if not use.is_dropped:
                self.end(stopped(f"the result of {use.id}", error))
            return
        if not (self.drops_results or use.is_dropped or self.is_stopped):
            self.unsent.add(entry, is_withheld=is_last_failure)

    async def _run_undos(self, undoing: Undoing) -> None:
        self.end(await undoing.run(lambda: self.drops_results))

    def _on_step_end(self, task: asyncio.Task[None]) -> None:
        del self.running[task]
        if not task.cancelled() and (error := task.exception()) is not None:
            self.end(of_error(error, self._held.wire.retries, self._held.backoff))
        self._active_at = self.loop.time()
        self._on_change()

    def _note_activity(self, turns: int = _IDLE_TURNS) -> None:
        now = self.loop.time()
        if self._is_parking and self._went_on_after is None:
            self._went_on_after = now - self._active_at
        self._active_at = now
        self._resume_if_parked_early()
        if self._turns_left == 0:
            self.loop.call_soon(self._tick)
        self._turns_left = turns

    def _resume_if_parked_early(self) -> None:
        if self._is_parking and self._journal.is_parked and self._went_on_after is not None:
            self._is_parking = False
            self._journal.resume(self._went_on_after)

    def _tick(self) -> None:
        self._turns_left -= 1
        if self._turns_left > 0:
            self.loop.call_soon(self._tick)
        else:
            self.turn += 1
            self._advance()

    def _on_change(self) -> None:
        self._resume_if_parked_early()
        if self._is_parking and self._journal.is_parked:
            self._parking.plan_wake(self._active_at)
        if self._turns_left == 0:
            self._advance()

    def _is_due(self, time: float) -> bool:
        """Return whether a time has come. If not, look again by then."""
        if (left := time - self.loop.time()) > 0:
            self._timer = self.loop.call_later(min(left, POLL_MAX), self._on_change)
        return left <= 0

    def _advance(self) -> None:
        """Take the next action. The handler is idle."""
        journal = self._journal
        if self._timer is not None:
            self._timer.cancel()
        if self.is_stopped or journal.is_parked:
            return
        self._requests.take_settled()
        if journal.writing is None:
            self._is_blocked = self._is_parking = False
            self._went_on_after = None
            if self.state is State.WAITING:
                self._enter(State.RUNNING)
        self.end(GivenBack() if self._is_called_off() else journal.refusal)
        if self._is_called_off():
            for task, use in self.running.items():
                if use is not None and use.undo is None and not use.is_dropped:
                    use.is_dropped = True
                    task.cancel()
        if self.state is State.ENDING:
            self._wind_down()
        elif self.state is State.COMMITTING:
            self._go_on_committing()
        elif self.state is State.WAITING or self._is_blocked:
            return
        elif self._undoing is not None:
            self._go_on_undoing(self._undoing)
        else:
            self._go_on()

    def _go_on(self) -> None:
        if self._admissions and self.unsent.caught:
            self._commit()
        elif self._admissions:
            self._release(self._admissions)
        elif self._behind_waits and not self.unsent.holds_up_steps():
            self._release(self._behind_waits)
        elif self._requests.has_ready:
            self._hand_over()
        elif self._behind_past:
            self._judge_new_uses()
        elif self.rules.only_checks:
            if self._is_due(self._quiet_at()):
                self.end_check()
        elif self._journal.writing is not None:
            return
        elif (failure := self.unsent.take_failure()) is not None:
            self._hand_over_failure(failure)
        else:
            self._write_or_wait()

    def _go_on_undoing(self, undoing: Undoing) -> None:
        if undoing.has_begun or self._journal.writing is not None:
            return
        # An undo may read the variable that gets its step's result, so the replay ends first.
        if not self._has_handler_ended and self._goes_on_replaying():
            return
        if not undoing.has_all:
            self.end(undoing.refusal())
        else:
            undoing.has_begun = True
            self._start(self._run_undos(undoing), None)

    def _goes_on_replaying(self) -> bool:
        if self._admissions:
            self._release(self._admissions)
        elif self._requests.has_ready:
            self._hand_over()
        else:
            return not self._is_due(self._quiet_at())
        return True

    def _judge_new_uses(self) -> None:
        # One that has lost a race meanwhile must not run after all.
        held = [request for request in self._behind_past if not request.result.done()]
        for request in held:
            if (other := self.checks.departure(request.use, request.place)) is not None:
                # A thread or a busy task may still be on its way to that entry.
                if self.rules.is_strict and not self._is_due(self._quiet_at()):
                    return
                self.end(self.checks.of_departure(request.use, other))
        self._behind_past = []
        for request in held:
            self._begin(request)
        self._note_activity()

    def _hand_over(self) -> None:
        journal, (request, entry) = self._journal, self._requests.first()
        if self.rules.only_checks and self._requests.is_last and not self.past.has_ahead():
            # The code behind it may never have run.
            self.end_check()
            return
        if not request.result.done():
            is_on_its_way = any(not thread.using for thread in self._threads)
            if is_on_its_way and not self._is_due(self._active_at + THREAD_REACTION_MAX):
                return
            if request.note is not None and not self._is_due(request.made_at + request.note.wait):
                return
            if entry.fan_out.total and entry.fan_out.number not in journal.outcomes:
                if journal.writing is None:
                    journal.read_outcomes(entry.fan_out)
                return
            request.result.set_result(entry)
        self.past.move_to(self._requests.remove_first())
        self.is_past_journal |= self.past.place >= self.past.length - 1
        self.unsent.is_overtaken |= bool(self.unsent.caught)
        self._note_activity()

    def _hand_over_failure(self, entry: pb.NewEntry) -> None:
        # Another worker may have finished the step meanwhile, or its caller was cancelled.
        request = self._requests.unsettled.pop(id_of(entry), None)
        if request is not None and not request.result.done():
            self.unsent.caught.append(entry)
            self.past.move_to(len(self._journal.settled))
            request.result.set_result(settled_of(entry))
        elif request is not None and request.use.undo is not None:
            self.unsent.without_effect.add(request.use.id)
        self._note_activity()

    def _commit(self) -> None:
        """Write what the handler has gone on from."""
        timed_out, self._timed_out = self._timed_out, []
        for use in timed_out:
            # The called job would go on beside the fallback, and a message would be lost.
            if use.is_receive or (use.id.kind == CALL and self.rules.is_strict):
                return self.end(stopped(f"to go on without {use.id}", TIME_LIMIT))
            self.rules.warn_once(self._job, "worker-time-limit", f"check {use.id}. {TIME_LIMIT}")
            use.is_dropped = True
            if use.undo is not None:
                self.unsent.mark_abort(use.id)
        for task, owner in self.running.items():
            if owner in timed_out:
                task.cancel()
        self._enter(State.RUNNING)
        self._enter(State.COMMITTING)
        self.unsent.commit()
        return self._go_on_committing()

    def _go_on_committing(self) -> None:
        if self._journal.writing is not None:
            return
        if not self.unsent.is_commit_sent:
            self._write(park=False)
        elif self.unsent.agrees_with_journal(self._requests.first_position):
            self._enter(State.RUNNING)
            self._release(self._admissions)
        else:
            self.end(GivenBack())

    def _release(self, held: list[asyncio.Future[bool]]) -> None:
        _answer(held, may_go_on=True)
        self._note_activity()

    def _write_or_wait(self) -> None:
        self._enter(State.RUNNING)
        unsent, has_open = self.unsent, self._requests.has_open
        only_waits = has_open and not (self.running or unsent.has("step") or unsent.has("restart"))
        park_at = self._quiet_at() if only_waits else math.inf
        # Only the answer to a write tells of a cancellation that waits for an undo.
        awaits_news = has_open or bool(self.running and self._journal.may_undo)
        poll_at = self._journal.poll_at if awaits_news else math.inf
        if (now := self.loop.time()) >= park_at:
            self._park()
        elif unsent.is_due or now >= poll_at:
            self._write(park=False)
        elif awaits_news:
            self._timer = self.loop.call_later(min(poll_at, park_at) - now, self._on_change)

    def _quiet_at(self) -> float:
        """Return from when the handler can only go on by a use."""
        uses = [request.use for request in self._requests.live]
        is_sequential = all(self._parking.is_main(use.caller.identity) for use in uses)
        delay = max(self._journal.park_delay, 0 if is_sequential else _BRANCH_PARK_DELAY)
        return max(self._active_at + delay, self._parking.busy_until(uses, self._active_at))

    def _park(self) -> None:
        if self.unsent.caught:
            self._commit()
        elif (refusal := self._parking.refusal()) is not None:
            self.end(refusal)
        else:
            self._parking.warn()
            self._enter(State.WAITING)
            self._write(park=True)

    def _write(self, *, park: bool) -> None:
        self._is_parking = park
        self.unsent.write(park=park)

    def _wind_down(self) -> None:
        _answer(self._behind_waits, may_go_on=False)
        if self._journal.writing is not None:
            return
        self.unsent.keep_results()
        if self.unsent.is_due:
            self._write(park=False)
        elif self.running and not self.drops_results:
            return
        elif self._ending is not None:
            self._journal.stop(self._ending)
        elif self._wound_down is not None and not self._wound_down.done():
            self._wound_down.set_result(None)


def _answer(held: list[asyncio.Future[bool]], *, may_go_on: bool) -> None:
    for future in held:
        if not future.done():  # Its caller may have been cancelled.
            future.set_result(may_go_on)
    held.clear()
