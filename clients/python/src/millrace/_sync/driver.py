"""Runs the coroutines of `Client` without an event loop, so that both clients share each rule.

Over a blocking connection, such a coroutine never suspends: its first step is also its last.
"""

from contextvars import ContextVar
from typing import TYPE_CHECKING, Any

from millrace._threads import in_own_thread

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable, Iterator


is_blocking: ContextVar[bool] = ContextVar("millrace_is_blocking", default=False)
"""Whether `run` drives the present coroutine."""


def run[T](work: Awaitable[T]) -> T:
    """Return the result of a coroutine that blocks wherever it would otherwise wait."""
    steps, token = work.__await__(), is_blocking.set(True)
    try:
        next(steps)
    except StopIteration as end:
        result: T = end.value
        return result
    finally:
        is_blocking.reset(token)
        steps.close()
    raise RuntimeError("Expected a call that needs no event loop. Use Client for this one")


def iterate[T](items: AsyncIterator[T]) -> Iterator[T]:
    """Give the items of such an iterator."""
    while True:
        try:
            yield run(anext(items))
        except StopAsyncIteration:
            return


async def off_loop[T](function: Callable[..., T], *arguments: Any) -> T:
    """Call a blocking function in a thread, or directly where no event loop would be blocked."""
    if not is_blocking.get():
        return await in_own_thread(function, *arguments)
    # The function may be the user's, and start an event loop of its own.
    token = is_blocking.set(False)
    try:
        return function(*arguments)
    finally:
        is_blocking.reset(token)
