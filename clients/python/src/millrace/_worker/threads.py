"""Runs handlers that are plain functions in threads, so that they do not block the event loop."""

import asyncio
import contextlib
import contextvars
import threading
from typing import TYPE_CHECKING, Any

from millrace._worker.django_connections import begin_job, end_job

if TYPE_CHECKING:
    from collections.abc import Callable

THREAD_NAME = "millrace-handler"


def in_thread(
    function: Callable[..., Any], *arguments: object, name: str = THREAD_NAME
) -> asyncio.Future[Any]:
    """Call `function` in a new thread. Do not cancel the result: a thread cannot be stopped.

    The threads are daemons: the process can end without them.
    """
    loop = asyncio.get_running_loop()
    result: asyncio.Future[Any] = loop.create_future()

    def run() -> None:
        value: Any = None
        error: BaseException | None = None
        try:
            begin_job()
            value = function(*arguments)
        except (StopIteration, KeyboardInterrupt, GeneratorExit) as stop:
            # A future cannot hold StopIteration. The other two would end the loop or the job's
            # task.
            error = RuntimeError(f"The handler raised {stop!r}")
        except SystemExit as stop:
            error = RuntimeError(f"The handler called sys.exit({stop.code!r})")
        except BaseException as raised:
            error = raised
        end_job()
        with contextlib.suppress(RuntimeError):  # The event loop is closed.
            if error is None:
                loop.call_soon_threadsafe(result.set_result, value)
            else:
                loop.call_soon_threadsafe(result.set_exception, error)

    context = contextvars.copy_context()
    threading.Thread(target=context.run, args=(run,), name=name, daemon=True).start()
    return result


def cancellable(thread: asyncio.Future[Any]) -> asyncio.Future[Any]:
    """Return the result of `in_thread` for a task that may stop waiting, and then drops it."""
    thread.add_done_callback(lambda done: done.exception())  # Or asyncio would log it.
    return asyncio.shield(thread)
