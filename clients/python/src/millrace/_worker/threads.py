"""Runs handlers that are plain functions in threads, so that they do not block the event loop."""

from __future__ import annotations

import asyncio
import contextvars
import threading
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable


def in_thread(function: Callable[..., Any]) -> Callable[..., Awaitable[Any]]:
    """Return a coroutine function that calls `function` in a thread.

    A thread cannot be stopped. So when the job is lost, this still waits for the end of the
    function. The threads are daemons: the process can end without them.
    """

    async def call(*arguments: Any) -> Any:
        loop = asyncio.get_running_loop()
        result: asyncio.Future[Any] = loop.create_future()
        context = contextvars.copy_context()

        def settle(value: Any, error: BaseException | None) -> None:
            if error is None:
                result.set_result(value)
            else:
                result.set_exception(error)

        def run() -> None:
            value: Any = None
            error: BaseException | None = None
            try:
                value = context.run(function, *arguments)
            except (StopIteration, KeyboardInterrupt) as stop:
                # No future can hold the first, and the second would end the event loop.
                error = RuntimeError(f"The handler raised {stop!r}")
            except BaseException as raised:
                error = raised
            if not loop.is_closed():
                loop.call_soon_threadsafe(settle, value, error)

        threading.Thread(target=run, name="millrace-handler", daemon=True).start()
        cancelled: asyncio.CancelledError | None = None
        while True:
            try:
                value = await asyncio.shield(result)
            except asyncio.CancelledError as error:
                if result.done():
                    raise
                cancelled = error
                continue
            if cancelled is not None and asyncio.iscoroutine(value):
                value.close()  # Its work has not begun, and is not wanted any more.
                raise cancelled
            return value

    return call
