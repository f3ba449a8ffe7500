"""Gives each job its database connections of Django as a request gets them.

Django keeps connections by thread, and checks and closes them only around a request. Nothing here
imports Django, so programs without it pay nothing.
"""

import asyncio
import concurrent.futures
import contextlib
import sys
from collections import deque
from contextvars import ContextVar, copy_context
from typing import TYPE_CHECKING, Any

from millrace._threads import in_own_thread

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable, Iterator

_idle: deque[list[Any]] = deque()
"""Open connections of ended jobs, within `CONN_MAX_AGE`. There are as many as have run at once."""
_of_test: ContextVar[tuple[Any, ...] | None] = ContextVar("millrace_of_test", default=None)
"""In `run_handler`: the connections whose transactions hold the fixtures of a `TestCase`."""


def begin_job() -> None:
    """Give this thread, which is new, the connections of the test or those of an ended job."""
    if (database := sys.modules.get("django.db")) is None:
        return
    if (of_test := _of_test.get()) is not None:
        for connection in of_test:
            database.connections[connection.alias] = connection
        return
    with contextlib.suppress(IndexError):
        for connection in _idle.pop():
            database.connections[connection.alias] = connection
            connection.queries_log.clear()
            # This also lets `CONN_HEALTH_CHECKS` test it before its next use.
            _quietly(connection.close_if_unusable_or_obsolete)


def end_job(*, may_keep: bool = True) -> None:
    """Close the connections of this thread. With `millrace.django`, `CONN_MAX_AGE` keeps them."""
    kept, of_test = [], _of_test.get()
    # A connection that outlives a test would keep Django from dropping its database.
    may_keep = may_keep and of_test is None and "millrace.django.apps" in sys.modules
    for connection in _connections():
        if connection in (of_test or ()):
            continue
        if may_keep and not connection.in_atomic_block:
            _quietly(connection.close_if_unusable_or_obsolete)
            if connection.connection is not None:
                kept.append(connection)
        else:
            _quietly(connection.close)
    for connection in kept:
        if not connection.allow_thread_sharing:
            connection.inc_thread_sharing()
    if kept:
        _idle.append(kept)


async def close_idle() -> None:
    """Close the kept connections, at the end of a worker."""

    def close() -> None:
        with contextlib.suppress(IndexError):
            while True:
                for connection in _idle.pop():
                    _quietly(connection.close)

    if _idle:
        await in_own_thread(close)  # Django refuses this in an event loop.


class _JobThread(concurrent.futures.ThreadPoolExecutor):
    """Where `sync_to_async`, and so the ORM, runs for one `async` job. It starts at first use."""

    def __init__(self) -> None:
        super().__init__(1, "millrace-handler")
        self._context: Any = None

    def submit(self, function: Any, /, *arguments: Any, **options: Any) -> Any:
        if self._context is None:
            self._context = copy_context()
            super().submit(self._context.run, begin_job)
        return super().submit(function, *arguments, **options)

    def end(self) -> None:
        """End the job after the calls that are under way, without waiting for them."""
        if self._context is not None:
            super().submit(self._context.run, end_job)
        self.shutdown(wait=False)


@contextlib.contextmanager
def _own_thread() -> Iterator[None]:
    # Give `sync_to_async` a thread for this job alone, and do not wait for it at the end.
    #
    # `async with ThreadSensitiveContext()` would wait for a query that a time-out has given up.
    asgiref = sys.modules["asgiref.sync"]
    context, thread = asgiref.ThreadSensitiveContext(), _JobThread()
    asgiref.SyncToAsync.context_to_thread_executor[context] = thread
    token = asgiref.SyncToAsync.thread_sensitive_context.set(context)
    try:
        yield
    finally:
        del asgiref.SyncToAsync.context_to_thread_executor[context]
        thread.end()
        with contextlib.suppress(ValueError):  # An abandoned handler is closed in another context.
            asgiref.SyncToAsync.thread_sensitive_context.reset(token)


def async_job() -> contextlib.AbstractContextManager[None]:
    """Give an `async` handler a thread of its own for the ORM, as Django gives an `async` view."""
    return _own_thread() if "django.db" in sys.modules else contextlib.nullcontext()


def as_request(handler: Callable[[Any], Awaitable[Any]], job: object) -> Awaitable[Any]:
    """Call a handler with its interceptors, which so share that thread."""
    return _as_request(handler, job) if "django.db" in sys.modules else handler(job)


async def _as_request(handler: Callable[[Any], Awaitable[Any]], job: object) -> Any:
    with _own_thread():
        return await handler(job)


def is_in_transaction() -> bool:
    """Return whether this thread is in a transaction other than that of a `TestCase`."""
    return any(map(has_own_transaction, _connections()))


def has_own_transaction(connection: Any) -> bool:
    """Return the same for one connection."""
    return not all(map(_is_of_test, _blocks_of(connection)))


@contextlib.asynccontextmanager
async def sharing_with_test() -> AsyncIterator[None]:
    """Let the threads of handlers work in the transactions of the `TestCase` that runs, if any."""
    shared: tuple[Any, ...] = ()
    if "django.test" in sys.modules:
        # Django hides the connections of a thread from an event loop that runs in it.
        loop = asyncio.get_running_loop()
        asyncio._set_running_loop(None)
        try:
            shared = _in_test()
        finally:
            asyncio._set_running_loop(loop)
        # The loop of an `async` test has another thread, and this call returns to that of the test.
        shared = shared or await sys.modules["asgiref.sync"].sync_to_async(_in_test)()
    for connection in shared:
        connection.inc_thread_sharing()
    token = _of_test.set(shared)
    try:
        with async_job():
            yield
    finally:
        _of_test.reset(token)
        for connection in shared:
            connection.dec_thread_sharing()


def _in_test() -> tuple[Any, ...]:
    return tuple(one for one in _connections() if any(map(_is_of_test, _blocks_of(one))))


def _blocks_of(connection: Any) -> list[Any]:
    return getattr(connection, "atomic_blocks", []) if connection.in_atomic_block else []


def _is_of_test(block: Any) -> bool:
    return bool(getattr(block, "_from_testcase", False))


def _connections() -> list[Any]:
    if (database := sys.modules.get("django.db")) is None:
        return []
    try:
        return list(database.connections.all(initialized_only=True))
    except Exception:  # Django has no settings.
        return []


def _quietly(close: Callable[[], object]) -> None:
    """Let no broken connection fail a job."""
    with contextlib.suppress(Exception):
        close()
