"""Knows the tasks and timers that a handler makes, because parking would cancel them.

asyncio has no way to ask what a task awaits. So the public methods of the event loop that make
tasks, timers and calls of executors are wrapped. For other code than a handler's they do as before.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import math
import weakref
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Callable, Container

_LIMITS = ("asyncio.timeouts", "asyncio.tasks", "async_timeout", "anyio")
"""The modules whose timers are time limits."""
_SLEEPS = "asyncio.futures"
_EXPIRY_TURNS = 5
"""Turns of the event loop that the end of a time limit needs to reach a use."""
_TIMERS_MAX = 32
"""Timers that are remembered for one task."""

_trees: dict[object, Branches] = {}
"""The run to which each task of a handler belongs."""
_observed: set[int] = set()
"""The ids of event loops. Each job asks, and a `WeakSet` is several times slower."""


class Timer(NamedTuple):
    """Times are those of the event loop."""

    due: float
    length: float
    module: str
    """That of its callback."""
    handle: asyncio.Handle


@dataclass(eq=False, slots=True)
class _Branch:
    tree: Branches
    function: str = ""
    joiners: dict[object, object] = field(default_factory=dict)
    """The tasks that await it, by their callbacks."""
    timers: list[Timer] = field(default_factory=list)
    in_executor: asyncio.Future[Any] | None = None

    def pending_timers(self, now: float) -> list[Timer]:
        # A busy loop is late. Sleeps and limits count until their end has had its effect.
        live = (one for one in self.timers if not one.handle.cancelled())
        return [one for one in live if one.due >= now or one.module.startswith((_SLEEPS, *_LIMITS))]


@dataclass
class Survey:
    """What the tasks of a handler await beside uses."""

    is_working: bool = False
    """One sleeps, or waits for a thread, or for an answer with a time limit."""
    is_unknown: bool = False
    """One awaits a plain future, which may be an answer or an event."""
    is_queued: bool = False
    """One does so while another of its function is in a use, as behind a semaphore."""
    limit: Timer | None = None
    """The earliest time limit around a use."""


class Branches:
    """The tasks of one run of a handler."""

    __slots__ = ("_loop", "_tasks", "expired_at", "main")

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._tasks: dict[object, _Branch] = {}
        self.main: object = None
        """The task of the handler, unless it runs in a thread."""
        self.expired_at = -math.inf
        """When a time limit of the handler has last expired."""

    def __enter__(self) -> None:
        """Take the current task for that of the handler."""
        if id(self._loop) not in _observed:
            _observe(self._loop)
        self.main = task = asyncio.current_task(self._loop)
        _trees[task] = self

    def __exit__(self, *_: object) -> None:
        _trees.pop(self.main, None)
        while self._tasks:
            _trees.pop(self._tasks.popitem()[0], None)

    @property
    def is_alone(self) -> bool:
        """Whether the handler has no further task."""
        return len(self._tasks) <= (1 if self.main in self._tasks else 0)

    def branch_of(self, task: object) -> _Branch:
        """Return what a task awaits. Most handlers never need that for their own task."""
        if task not in self._tasks:
            self._tasks[task] = _Branch(self)
        return self._tasks[task]

    def add(self, task: object, branch: _Branch) -> None:
        """Watch a task."""
        self._tasks[task], _trees[task] = branch, self

    def forget(self, task: object) -> None:
        """Stop watching a task."""
        if self._tasks.pop(task, None) is not None:
            _trees.pop(task, None)

    def survey(self, in_uses: Container[object], now: float) -> Survey:
        """Follow `gather`, `wait` and task groups from the handler's task."""
        if _trees.get(self.main) is self:
            self.branch_of(self.main)
        awaited: dict[object, list[object]] = {}
        for task, branch in self._tasks.items():
            for joiner in branch.joiners.values():
                awaited.setdefault(joiner, []).append(task)
        served = {one.function for t, one in self._tasks.items() if t in in_uses or t in awaited}
        found, unseen, tasks = Survey(), dict(self._tasks), [self.main]
        while tasks:
            if (task := tasks.pop()) not in unseen:
                continue
            branch = unseen.pop(task)
            tasks += awaited.get(task, ())
            timers = branch.pending_timers(now)
            is_in_thread = branch.in_executor is not None and not branch.in_executor.done()
            is_asleep = any(timer.module == _SLEEPS for timer in timers)
            if task not in in_uses and (is_in_thread or is_asleep):
                found.is_working = True
            elif task in in_uses or task in awaited:
                limits = [one for one in timers if one.module.startswith(_LIMITS)]
                limits += [found.limit] if found.limit else []
                found.limit = min(limits, key=lambda one: one.due, default=None)
            elif timers:
                found.is_working = True
            elif branch.function in served:
                found.is_queued = True
            else:
                found.is_unknown = True
        return found


class Task(asyncio.Task[Any]):
    """A task of a handler. Whoever awaits it adds a callback."""

    def add_done_callback(self, fn: Callable[[Any], object], /, **options: Any) -> None:
        """Note who waits. `tasks.discard` only keeps a task in the background alive."""
        is_holder = isinstance(getattr(fn, "__self__", None), set | list)
        if (branch := _branch_of(self)) is not None and not is_holder:
            branch.joiners[id(fn)] = asyncio.current_task(self.get_loop())
        super().add_done_callback(fn, **options)

    def remove_done_callback(self, fn: Callable[[Any], object], /) -> int:
        """Note who waits no more."""
        if (branch := _branch_of(self)) is not None:
            branch.joiners.pop(id(fn), None)
        return super().remove_done_callback(fn)


def _branch_of(task: object) -> _Branch | None:
    return None if (tree := _trees.get(task)) is None else tree.branch_of(task)


def _observe(loop: asyncio.AbstractEventLoop) -> None:
    _observed.add(id(loop))
    weakref.finalize(loop, _observed.discard, id(loop))
    # The loops of asyncio make all timers with `call_at`, and uvloop with `call_later`.
    is_absolute = isinstance(loop, asyncio.BaseEventLoop)
    observers: dict[str, Callable[..., object]] = {
        "create_task": _create_task,
        "run_in_executor": _run_in_executor,
        "call_at" if is_absolute else "call_later": functools.partial(_set_timer, is_absolute),
    }

    def call(observer: Any, method: Any, /, *arguments: Any, **options: Any) -> object:
        branch = _branch_of(asyncio.current_task(loop)) if _trees else None
        if branch is None or not arguments:
            return method(*arguments, **options)
        return observer(loop, branch, method, *arguments, **options)

    with contextlib.suppress(AttributeError):  # Then a handler's branches count as unknown.
        for name, observer in observers.items():
            setattr(loop, name, functools.partial(call, observer, getattr(loop, name)))


def _create_task(loop: Any, parent: _Branch, create: Any, work: Any, **options: Any) -> object:
    branch = _Branch(parent.tree, getattr(work, "__qualname__", ""))
    if loop.get_task_factory() is None:
        task = Task(work, loop=loop, **options)
    else:  # The program's own kind of task does not say who awaits it.
        task = create(work, **options)
        branch.joiners[None] = asyncio.current_task(loop)
    task.add_done_callback(parent.tree.forget)
    parent.tree.add(task, branch)
    return task


def _run_in_executor(_: object, branch: _Branch, run: Any, *given: Any, **options: Any) -> object:
    branch.in_executor = run(*given, **options)
    return branch.in_executor


def _set_timer(
    is_absolute: bool, loop: Any, branch: _Branch, set_timer: Any, *given: Any, **options: Any
) -> object:
    if len(given) < 2:
        return set_timer(*given, **options)
    time, callback, *arguments = given
    now, module = loop.time(), str(getattr(callback, "__module__", ""))

    def expire(*passed: object) -> None:
        branch.tree.expired_at = loop.time()
        remove(_EXPIRY_TURNS)
        callback(*passed)

    def remove(turns: int) -> None:
        if turns > 0:
            loop.call_soon(remove, turns - 1)
        else:
            branch.timers = [one for one in branch.timers if one.handle is not handle]

    fire = expire if module.startswith(_LIMITS) else callback
    handle = set_timer(time, fire, *arguments, **options)
    if not module.startswith("millrace."):
        due = time if is_absolute else now + time
        earlier = branch.pending_timers(now)[: _TIMERS_MAX - 1]
        branch.timers = [*earlier, Timer(due, due - now, module, handle)]
    return handle
