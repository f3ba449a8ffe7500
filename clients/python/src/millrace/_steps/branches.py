"""Finds a branch of a handler that awaits something else than a use. Parking would cancel it.

asyncio has no public way to ask what a task awaits. Where a member that is read here is missing,
no branch is found, and the job is parked after the usual delay.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Container, Iterator

_WOKEN_BY_SIBLINGS = frozenset({"asyncio.locks", "asyncio.queues", "asyncio.taskgroups"})


def awaits_other_work(main: asyncio.Task[Any], uses: Container[object]) -> bool:
    """Follow `gather`, `wait` and task groups from the handler's task to what they wait for."""
    seen: set[object] = set()
    futures: list[Any] = [main]
    while futures:
        future = futures.pop()
        if future is None or future in seen or future in uses or future.done():
            continue
        seen.add(future)
        if isinstance(future, asyncio.Task):
            futures += _awaited_by(future)
        elif hasattr(future, "_children"):
            futures += future._children
        else:
            return True
    return False


def _awaited_by(task: asyncio.Task[Any]) -> Iterator[object]:
    coroutine: Any = task.get_coro()
    module, variables = "", dict[str, Any]()
    while (frame := getattr(coroutine, "cr_frame", None)) is not None:
        module, variables = frame.f_globals.get("__name__", ""), frame.f_locals
        for value in variables.values():
            if type(value).__module__ == "asyncio.taskgroups":
                yield from getattr(value, "_tasks", ())
        coroutine = coroutine.cr_await
    if module == "asyncio.tasks" and ("fs" in variables or "fut" in variables):
        yield from variables.get("fs") or (variables.get("fut"),)  # `wait`, or `wait_for`
    elif module not in _WOKEN_BY_SIBLINGS:
        yield getattr(task, "_fut_waiter", None)
