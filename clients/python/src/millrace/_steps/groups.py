"""`job.all` and `job.race`: operands that run side by side, each in a branch of its own.

One such call is a "group". An operand is a single durable operation (a step, sleep, wait or call),
or a function or coroutine that makes any number of them. The broker records each operation as an
entry of the job's journal. The "step machine" replays those entries to a handler that runs again.
It gives out one result at a time, in the journal's order, so a race has the same winner in each
replay. A group reaches the step machine through its `Watcher`.
"""

import asyncio
import contextvars
import functools
import inspect
import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

from millrace._worker.handlers import is_async, resolved
from millrace._worker.threads import cancellable, in_thread
from millrace.errors import BpmnError, StepFailedError

if TYPE_CHECKING:
    from collections.abc import Container, Iterator, Mapping

BRANCH_THREAD = "millrace-branch"
THREAD_REACTION_MAX = 2.0
"""How long the step machine waits for a thread to reach its next operation, in seconds. It holds
back the results of other branches meanwhile, to keep their order."""
_LABEL_MAX = 200
"""Longest label of an operand. It becomes part of an entry's name, whose length is limited."""


@dataclass(eq=False)
class Branch:
    """One operand of a group, or the handler itself."""

    parent: Branch | None = None
    race: str | None = None
    """The name of its race in the journal."""
    is_plain: bool = False
    """The operand is a single step, sleep, wait or call, whose entry decides a race."""
    is_seen: bool = True
    """The step machine can tell when this branch is blocked. That is false inside a task or thread
    that the user has started, where other code may be running beside it."""
    is_lost: bool = False
    is_cancelled: bool = False
    task: asyncio.Task[Any] | None = None
    using: set[asyncio.Task[Any]] = field(default_factory=set)
    """The tasks that run its operations. Each operation of a thread has its own."""
    awaited: asyncio.Future[Any] | None = None
    """The entry or the group that its own task or thread has last waited for."""
    woken_at: float = -math.inf
    """When its thread was started, or last got a result."""

    def chain(self) -> Iterator[Branch]:
        """Yield this branch and those around it, the innermost first."""
        branch: Branch | None = self
        while branch is not None:
            yield branch
            branch = branch.parent

    @property
    def has_lost(self) -> bool:
        """Whether it, or a branch around it, has lost a race."""
        return any(one.is_lost for one in self.chain())

    @property
    def is_blocked(self) -> bool:
        """Whether it waits for an operation or a group, so only the step machine can wake it."""
        return self.awaited is not None and not self.awaited.done()

    def cancel(self) -> None:
        """Cancel its tasks, and let it begin no further operation."""
        self.is_cancelled = True
        for task in {self.task, *self.using}:
            if task is not None:
                task.cancel()


current_branch: contextvars.ContextVar[Branch | None] = contextvars.ContextVar(
    "current_branch", default=None
)


class Watcher(Protocol):
    """The hooks through which the step machine orders the branches of a group."""

    async def started(self, branch: Branch, *, is_thread: bool) -> None:
        """Register a branch that has just started, and wait until the next one may start."""

    async def ended(self, branch: Branch, label: str, error: BaseException | None) -> None:
        """Record that a function in a race has ended, and wait until it is known to have won.

        If another operand has won, the wait is cancelled instead.
        """

    def decided(self) -> None:
        """Abort the running steps of the losers, now that the race has a winner."""

    async def result(self, future: asyncio.Future[Any]) -> Any:
        """Wait for the end of the group."""


class Group:
    """One call of `job.all`, or of `job.race` if its branches have a race."""

    def __init__(self, operands: Mapping[str, Any], watcher: Watcher) -> None:
        self._operands, self._watcher = operands, watcher
        self._branches: dict[str, Branch] = {}
        self._values: dict[str, Any] = {}
        self._result: asyncio.Future[Any] = asyncio.get_running_loop().create_future()

    async def run(
        self, parent: Branch, race: str | None, plain: Container[object], *, is_seen: bool
    ) -> Any:
        """Return all values, or the label and the value of the winner.

        `plain` are the operands that are a single operation. `race` is None for `job.all`.
        """
        for label, operand in self._operands.items():
            is_plain = inspect.iscoroutine(operand) and operand in plain
            self._branches[label] = Branch(parent, race, is_plain, is_seen)
        if not self._branches:
            return []
        try:
            # Single operations start first, as in TypeScript, so that the journals are equal.
            for label, branch in sorted(self._branches.items(), key=lambda x: not x[1].is_plain):
                if not branch.is_cancelled:
                    branch.task = asyncio.create_task(self._follow(label, branch))
                    branch.task.add_done_callback(functools.partial(self._on_end, label))
                    is_thread = _needs_thread(self._operands[label])
                    await self._watcher.started(branch, is_thread=is_thread)
                else:
                    close_unstarted([self._operands[label]])
            result = await self._watcher.result(self._result)
        except Exception, asyncio.CancelledError:
            self._result.cancel()
            await self._stop()
            raise
        await self._stop()
        return result

    async def _stop(self) -> None:
        """Cancel the branches that are left. Their clean-ups come before what follows the group."""
        self._cancel_all()
        if tasks := [x.task for x in self._branches.values() if x.task and not x.task.done()]:
            await asyncio.wait(tasks)

    def _cancel_all(self) -> None:
        for branch in self._branches.values():
            if not branch.is_cancelled and not (branch.task and branch.task.done()):
                branch.cancel()

    async def _follow(self, label: str, branch: Branch) -> Any:
        current_branch.set(branch)
        branch.task = asyncio.current_task()  # An eager task begins before `run` has it.
        operand = self._operands[label]
        try:
            if _needs_thread(operand):
                value = await resolved(cancellable, in_thread(operand, name=BRANCH_THREAD))
            else:
                value = await (resolved(operand) if callable(operand) else operand)
        except (StepFailedError, BpmnError) as error:
            # Only these errors decide a race. Any other may not recur in the next attempt.
            await self._decide(label, branch, error)
            raise
        await self._decide(label, branch, None)
        return value

    async def _decide(self, label: str, branch: Branch, error: BaseException | None) -> None:
        if branch.race is None:
            return
        if branch.is_cancelled:
            raise asyncio.CancelledError
        if not branch.is_plain:
            await self._watcher.ended(branch, label, error)
        losers = [one for one in self._branches.values() if one is not branch]
        for loser in losers:
            loser.is_lost = True
        self._watcher.decided()
        for loser in losers:
            loser.cancel()

    def _on_end(self, label: str, task: asyncio.Task[Any]) -> None:
        branch, error = self._branches[label], None if task.cancelled() else task.exception()
        close_unstarted([self._operands[label]])
        if self._result.done() or branch.is_lost:
            return
        if task.cancelled():
            self._result.cancel()
        elif error is not None:
            self._cancel_all()
            self._result.set_exception(error)
        elif branch.race is not None:
            self._result.set_result((label, task.result()))
        else:
            self._values[label] = task.result()
            if len(self._values) == len(self._branches):
                self._result.set_result([self._values[one] for one in self._branches])


def check_operands(operands: Mapping[str, object], *, is_race: bool) -> None:
    """Raise TypeError or ValueError for invalid operands."""
    if is_race and (not operands or max(map(len, operands)) > _LABEL_MAX):
        raise ValueError(
            f"Expected operands with labels of up to {_LABEL_MAX} characters, as in "
            "job.race(stop=job.receive('stop'), work=work())"
        )
    for label, operand in operands.items():
        if not (callable(operand) or is_unstarted(operand)):
            raise TypeError(
                f"Expected a new operation, a new coroutine or a function as the operand "
                f"{label!r}, but got {type(operand).__name__}. What has begun elsewhere cannot be "
                "withdrawn"
            )


def is_unstarted(operand: object) -> bool:
    """Return whether it is a coroutine that nobody has awaited."""
    return inspect.iscoroutine(operand) and inspect.getcoroutinestate(operand) == "CORO_CREATED"


def close_unstarted(operands: list[Any]) -> None:
    """Close unstarted coroutines, so that Python does not warn that they were never awaited."""
    for operand in filter(is_unstarted, operands):
        operand.close()


def _needs_thread(operand: Any) -> bool:
    return callable(operand) and not is_async(operand)
