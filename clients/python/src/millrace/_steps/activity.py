"""Finds out when a handler with durable steps is idle: it has done all it can without a result.

The "step machine" gives the handler the results of its operations (steps, sleeps, waits and calls)
one at a time, and only while it is idle, so that each replay goes the same way. It also "parks" an
idle job, which ends the lease until a wait is over.

asyncio cannot be asked whether a task is idle, so this counts turns of the event loop since the
handler last did something. A branch is the handler itself, or an operand of `job.all` or
`job.race`. A group is one call of those two.
"""

import asyncio
import threading
from typing import TYPE_CHECKING, Any, NamedTuple

from millrace._steps.groups import BRANCH_THREAD, THREAD_REACTION_MAX
from millrace._worker.threads import THREAD_NAME

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._steps.groups import Branch


_TURNS_MIN = 3
"""Turns of the event loop after which a handler is idle, if all branches await an operation."""
_TURNS_MAX = 40
"""The same if that is not certain. A result needs two or three turns to pass each `gather` or task
group."""
_OWN_WORK_MAX = 60.0
"""How long a branch that is busy with its own code delays the parking of its job, in seconds."""
_OWN_TASKS_MAX = 1.0
"""The same while a task that the user has started waits between two tries of a step. That wait ends
by itself, and its branch is probably just waiting for the task."""


class Waiter(NamedTuple):
    """A task or thread that waits for the result of an operation or a group."""

    branch: Branch
    identity: object
    """Its task or thread."""
    label: str

    @property
    def is_branch(self) -> bool:
        """False for a task or thread that the handler has started by itself."""
        if isinstance(self.identity, threading.Thread):
            return self.identity.name in {THREAD_NAME, BRANCH_THREAD}
        return self.identity is self.branch.task

    @property
    def is_seen(self) -> bool:
        """Whether the step machine can tell when this waiter's code is blocked.

        It can for the handler and its operands. It cannot for a task or thread that the user has
        started, nor for anything inside one, because other code may be running beside it.
        """
        return self.is_branch and self.branch.is_seen


class Activity:
    """Calls `on_idle` when the handler has done all that it can do without input."""

    def __init__(
        self, loop: asyncio.AbstractEventLoop, root: Branch, on_idle: Callable[[], None]
    ) -> None:
        self._loop, self._on_idle = loop, on_idle
        self._turns: int | None = None
        self._has_own_tasks = False
        self._starting: dict[Branch, asyncio.Future[None]] = {}
        self.branches = {root}
        self.waiters: dict[asyncio.Future[Any], Waiter] = {}
        self.active_at = loop.time()
        self.is_reacting = False
        """The handler has got a result, and has not been idle since."""
        self.interrupted: str | None = None
        """The label of an operation that the handler has cancelled on its own, as by a timer, and
        not in reaction to a result. A replay would not repeat that, so it counts as a mistake."""

    @property
    def is_idle(self) -> bool:
        """Whether the step machine may act."""
        return self._turns is None and not self._starting

    @property
    def all_blocked(self) -> bool:
        """Whether each branch waits in an operation."""
        return all(one.is_blocked for one in self.branches)

    @property
    def quiet_at(self) -> float:
        """The time from which only a result is assumed to wake the handler, so it may be parked."""
        if self.all_blocked:
            return self.active_at
        has_own = any(not one.is_seen for one in self.waiters.values())
        return self.active_at + (_OWN_TASKS_MAX if has_own else _OWN_WORK_MAX)

    @property
    def threads_react_until(self) -> float:
        """Until when results are held back, so that a woken thread can reach an operation."""
        woken = (
            one.woken_at for one in self.branches if not one.is_blocked and len(self.branches) > 1
        )
        return max(woken, default=float("-inf")) + THREAD_REACTION_MAX

    def note(self) -> None:
        """Record that the handler has done something, which restarts the count of turns."""
        self.active_at = self._loop.time()
        if self._turns is None:
            self._loop.call_soon(self._tick)
        self._turns = 0

    async def wait[T](self, waiter: Waiter, future: asyncio.Future[T]) -> T:
        """Let a task or thread wait for the step machine."""
        branch = waiter.branch
        self.waiters[future] = waiter
        self._has_own_tasks |= not waiter.is_seen
        if waiter.is_branch:
            branch.awaited = future
            self._has_started(branch)
        self.note()
        try:
            return await future
        except asyncio.CancelledError:
            if not (self.is_reacting or branch.is_cancelled):
                self.interrupted = waiter.label
            raise
        finally:
            del self.waiters[future]
            if waiter.is_branch and isinstance(waiter.identity, threading.Thread):
                branch.woken_at = self._loop.time()
            self.note()

    async def watch(self, branch: Branch, *, is_thread: bool) -> bool:
        """Watch a new branch. Wait until a thread makes an operation; return whether it has."""
        assert branch.task is not None
        self.branches.add(branch)
        branch.task.add_done_callback(lambda _: self._has_ended(branch))
        if not is_thread:
            return True
        started = self._starting[branch] = self._loop.create_future()
        try:
            await asyncio.wait((started,), timeout=THREAD_REACTION_MAX)
        finally:
            del self._starting[branch]
            self.note()
        return started.done()

    def _has_started(self, branch: Branch) -> None:
        if (started := self._starting.get(branch)) is not None and not started.done():
            started.set_result(None)

    def _has_ended(self, branch: Branch) -> None:
        self.branches.discard(branch)
        self._has_started(branch)
        self.note()

    def _tick(self) -> None:
        self._turns = (self._turns or 0) + 1
        is_exact = self._turns == _TURNS_MIN and not self._has_own_tasks and self.all_blocked
        if self._turns < _TURNS_MAX and not is_exact:
            self._loop.call_soon(self._tick)
            return
        self._turns, self.is_reacting = None, False
        if self.is_idle:
            self._on_idle()
