"""Calls a handler, awaits what it promises, and keeps its faults inside its job."""

import asyncio
import concurrent.futures
import inspect
from types import CoroutineType
from typing import TYPE_CHECKING, Any

from millrace._worker.signals import can_interrupt

if TYPE_CHECKING:
    from collections.abc import Callable

_NESTED_AWAITS_MAX = 10
"""How often a result that is itself awaitable is awaited. What is left then fails the job."""


async def resolved(call: Callable[..., Any], *arguments: object) -> Any:
    """Call a function. A coroutine or future that it returns is a promise of the result."""
    try:
        result = call(*arguments)
        if type(result) is CoroutineType:
            result = await result
        if result is None or type(result) is dict:
            return result
        for _ in range(_NESTED_AWAITS_MAX):
            if isinstance(result, concurrent.futures.Future):
                result = asyncio.wrap_future(result)
            if not inspect.isawaitable(result):
                break
            result = await result
    except SystemExit as stop:
        # It must not reach a task, such as that of a time-out: asyncio would end the loop.
        raise RuntimeError(f"The handler called sys.exit({stop.code!r})") from stop
    except (KeyboardInterrupt, GeneratorExit) as stop:
        if _is_from_outside(stop):
            raise
        raise RuntimeError(f"The handler raised {stop!r}") from stop
    return result


def _is_from_outside(stop: BaseException) -> bool:
    """Return whether Ctrl-C may have raised it, or the closing of the calling coroutine has."""
    if isinstance(stop, KeyboardInterrupt):
        return can_interrupt()
    return stop.__traceback__ is None or stop.__traceback__.tb_next is None


def is_async(handler: Callable[..., Any]) -> bool:
    """Return whether a handler runs in the event loop. Any other runs in a thread."""
    forms = (handler, inspect.unwrap(handler), type(handler).__call__)
    return any(inspect.iscoroutinefunction(form) for form in forms)
