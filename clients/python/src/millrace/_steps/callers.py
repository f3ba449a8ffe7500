"""Connects the task or thread that calls `job.step` and the like with the worker's event loop.

The "step machine", which records and replays these durable operations, runs in that loop (`home`).
But the user's code in a step runs where its caller is, so it has to be passed back there.
"""

import asyncio
import concurrent.futures
import contextvars
import functools
import inspect
import queue
import sys
from annotationlib import Format
from typing import TYPE_CHECKING, Any, Protocol

from millrace._loops import in_loop
from millrace._worker.django_connections import is_in_transaction
from millrace._worker.handlers import is_async, resolved
from millrace._worker.threads import cancellable, in_thread

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Coroutine

    from millrace.steps import RunningStep

inside_step: contextvars.ContextVar[object] = contextvars.ContextVar("inside_step", default=None)
"""Set while the code of a step or of its undo (compensation) runs, to the step machine that runs
it. This detects an operation inside such code, which is refused."""

Ended = tuple[Any, BaseException | None]
"""What the code of a step has returned, or raised."""


class Caller(Protocol):
    """The task or thread that makes one operation."""

    identity: object
    """Its task or thread."""
    is_in_transaction: bool

    async def run(self, code: Callable[..., object], step: RunningStep) -> Ended:
        """Run the code of a step. This is called in the loop of the worker."""


class LoopCaller:
    """A task, in the loop of the worker or in one that a handler's thread has made."""

    def __init__(self, home: asyncio.AbstractEventLoop) -> None:
        self._home, self._loop = home, asyncio.get_running_loop()
        self.identity: object = asyncio.current_task()
        self.is_in_transaction = False

    def wait(self, operation: Coroutine[Any, Any, Any]) -> Awaitable[Any]:
        """Run the operation in the loop of the worker."""
        return operation if self._loop is self._home else in_loop(self._home, operation)

    async def run(self, code: Callable[..., object], step: RunningStep) -> Ended:
        """Run an `async` function in the loop of the caller, and any other in a thread."""
        call = _bound(code, step)
        work = _ended(call if is_async(code) else lambda: cancellable(in_thread(call)), step)
        return await (work if self._loop is self._home else in_loop(self._loop, work))


class ThreadCaller:
    """A thread. It runs the code of its steps itself, so they can use its connections and locks."""

    def __init__(self, home: asyncio.AbstractEventLoop, thread: object) -> None:
        self._home = home
        self.identity = thread
        self._calls: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._has_left = False
        self.is_handling_error = sys.exc_info()[1] is not None
        self.is_in_transaction = is_in_transaction()

    def wait(self, operation: Coroutine[Any, Any, Any]) -> Any:
        """Run the operation in the loop of the worker, and block until its end."""
        result = asyncio.run_coroutine_threadsafe(operation, self._home)
        result.add_done_callback(self._leave)
        while (call := self._calls.get()) is not None:
            call()
        if result.cancelled():
            raise asyncio.CancelledError  # That of `concurrent.futures` is an `Exception`.
        return result.result()

    def _leave(self, _: object) -> None:
        self._has_left = True
        self._calls.put(None)

    async def run(self, code: Callable[..., object], step: RunningStep) -> Ended:
        """Pass the code to the thread. A coroutine that it returns runs in the worker's loop."""
        if self._has_left:  # Its branch has lost a race since the step was admitted.
            return await LoopCaller(self._home).run(code, step)
        result: concurrent.futures.Future[Ended] = concurrent.futures.Future()
        context, bound = contextvars.copy_context(), _bound(code, step)

        def call() -> None:
            if result.set_running_or_notify_cancel():
                try:
                    result.set_result((context.run(bound), None))
                except BaseException as error:
                    result.set_result((None, error))

        self._calls.put(call)
        value, error = await asyncio.wrap_future(result)
        return (None, error) if error is not None else await _ended(lambda: value, step)


async def _ended(call: Callable[[], object], step: RunningStep) -> Ended:
    try:
        return await resolved(call), None
    except KeyboardInterrupt, GeneratorExit:
        raise
    except BaseException as error:
        if step.is_dropped and isinstance(error, asyncio.CancelledError):
            raise
        return None, error


def _bound(code: Callable[..., object], step: RunningStep) -> Callable[[], object]:
    """Pass the step only to a function that needs an argument: `lambda item=item:` gets none."""
    try:
        inspect.signature(code, annotation_format=Format.FORWARDREF).bind()
    except TypeError:
        return functools.partial(code, step)
    except ValueError:  # A built-in function has no signature.
        pass
    return code
