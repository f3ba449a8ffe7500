"""Turns any callable into a handler that can be awaited, and keeps its faults inside its job."""

from __future__ import annotations

import asyncio
import concurrent.futures
import inspect
from typing import TYPE_CHECKING, Any

from millrace._worker.threads import in_thread

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from millrace.job import Job

    AsyncHandler = Callable[[Job[Any]], Awaitable[Any]]

_NESTED_AWAITS_MAX = 10
"""How often a result that is itself awaitable is awaited. What is left then fails the job."""


def awaited(handler: Callable[..., Any]) -> AsyncHandler:
    """Call a handler in the event loop if it is asynchronous, else in a thread.

    A coroutine or future that it returns is awaited: it is a promise of the result.
    """
    call = handler if _is_async(handler) else in_thread(handler)

    async def run(job: Job[Any]) -> Any:
        try:
            result = call(job)
            for _ in range(_NESTED_AWAITS_MAX):
                if result is None or type(result) is dict:
                    break
                if isinstance(result, concurrent.futures.Future):
                    result = asyncio.wrap_future(result)
                if not inspect.isawaitable(result):
                    break
                result = await result
        except SystemExit as stop:
            # It must not reach a task, such as that of a time-out: asyncio would end the loop.
            raise RuntimeError(f"The handler called sys.exit({stop.code!r})") from stop
        return result

    return run


def with_timeout(handler: AsyncHandler, limit: float) -> AsyncHandler:
    """Cancel the handler after `limit` seconds. A time-out of its own stays its own error."""

    async def limited(job: Job[Any]) -> Any:
        own: list[BaseException] = []

        async def run() -> Any:
            try:
                return await handler(job)
            except asyncio.TimeoutError as error:
                own.append(error)
                raise

        try:
            return await asyncio.wait_for(run(), limit)
        except asyncio.TimeoutError as error:
            if error in own:
                raise
            raise TimeoutError(f"The handler took longer than {limit} s") from error

    return limited


def _is_async(handler: Callable[..., Any]) -> bool:
    forms = (handler, inspect.unwrap(handler), type(handler).__call__)
    return any(inspect.iscoroutinefunction(form) for form in forms)
