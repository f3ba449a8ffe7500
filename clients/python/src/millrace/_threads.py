"""Threads for the package's own blocking calls, such as those of a codec's stores.

Handlers can fill asyncio's default executor. A `ThreadPoolExecutor` of our own would keep the
process from ending while a store hangs.
"""

import asyncio
import concurrent.futures
import contextvars
import functools
import os
import queue
import threading
from typing import Any
lazy from collections.abc import Callable

_THREADS_MAX = 256
"""Further calls wait for one of them."""
_IDLE_MAX = 10.0
"""Seconds after which a thread without work ends."""

type _Call = tuple[concurrent.futures.Future[Any], Callable[[], Any]]


class _Threads:
    """Those of one process."""

    def __init__(self) -> None:
        self._calls: queue.SimpleQueue[_Call] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._threads = self._unfinished = 0

    def submit(self, call: _Call) -> None:
        with self._lock:
            if self._threads <= min(self._unfinished, _THREADS_MAX - 1):
                threading.Thread(target=self._serve, name="millrace-own", daemon=True).start()
                self._threads += 1
            self._unfinished += 1
        self._calls.put(call)

    def _serve(self) -> None:
        while True:
            try:
                self._run(*self._calls.get(timeout=_IDLE_MAX))
            except queue.Empty:
                with self._lock:
                    if self._threads > self._unfinished:
                        self._threads -= 1
                        return

    def _run(self, result: concurrent.futures.Future[Any], function: Callable[[], Any]) -> None:
        if result.set_running_or_notify_cancel():
            try:
                result.set_result(function())
            except BaseException as error:
                result.set_exception(error)
        with self._lock:
            self._unfinished -= 1


@functools.cache
def _threads_of(_pid: int) -> _Threads:
    """Return new ones in a forked child. uWSGI forks without the hooks of Python."""
    return _Threads()


async def in_own_thread[T](function: Callable[..., T], *arguments: Any) -> T:
    """Do what `asyncio.to_thread` does."""
    result: concurrent.futures.Future[T] = concurrent.futures.Future()
    call = functools.partial(contextvars.copy_context().run, function, *arguments)
    _threads_of(os.getpid()).submit((result, call))
    return await asyncio.wrap_future(result)
