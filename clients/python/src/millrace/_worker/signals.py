"""The signals that stop all workers of a process. A forked child does not inherit their handler."""

import asyncio
import concurrent.futures
import contextlib
import os
import signal
import threading
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

_DEFAULTS: dict[signal.Signals, Any] = {
    signal.SIGTERM: signal.SIG_DFL,
    signal.SIGINT: signal.default_int_handler,
}


class Listener:
    """A worker that serves until a signal."""

    def __init__(self, stop: Callable[[], None]) -> None:
        self._loop = asyncio.get_running_loop()
        self._stop = stop
        self._stopped_with: tuple[Listener, ...] = ()
        self.is_in_main_thread = threading.current_thread() is threading.main_thread()
        self.ended: concurrent.futures.Future[None] = concurrent.futures.Future()
        # A waiter that is cancelled must not cancel it for the others.
        self.ended.set_running_or_notify_cancel()

    def stop(self, stopped_with: tuple[Listener, ...]) -> None:
        """Begin the drain."""
        self._stopped_with = stopped_with
        with contextlib.suppress(RuntimeError):  # The event loop has just ended.
            self._loop.call_soon_threadsafe(self._stop)

    async def wait_for_others(self) -> None:
        """Wait for the drains that the same signal has begun, because the program may end next."""
        for other in self._stopped_with:
            await asyncio.wrap_future(other.ended)


_listeners: set[Listener] = set()
# The handlers that `_stop_all` has replaced.
_replaced: dict[signal.Signals, Any] = {}


def _stop_all(*_: object) -> None:
    _restore()
    listeners = tuple(_listeners)
    for listener in listeners:
        listener.stop(listeners)


def _restore() -> None:
    while _replaced:
        signal.signal(*_replaced.popitem())


def can_interrupt() -> bool:
    """Return whether SIGINT may raise KeyboardInterrupt in this thread."""
    is_main = threading.current_thread() is threading.main_thread()
    return is_main and signal.getsignal(signal.SIGINT) is not _stop_all


@contextlib.contextmanager
def on_signals(stop: Callable[[], None]) -> Iterator[Listener]:
    """Call `stop` at the first SIGTERM or SIGINT. A second one ends the process as usual.

    Only the main thread can handle signals, so another hears of them only while that listens too.
    """
    listener = Listener(stop)
    _listeners.add(listener)
    try:
        if listener.is_in_main_thread and not _replaced:
            _replaced.update({number: signal.signal(number, _stop_all) for number in _DEFAULTS})
        yield listener
    finally:
        _listeners.discard(listener)
        listener.ended.set_result(None)
        is_needed = any(other.is_in_main_thread for other in tuple(_listeners))
        if listener.is_in_main_thread and not is_needed:
            _restore()


def _reset_in_child() -> None:
    """Let `terminate()` end a child, which has no event loop that could take the signal."""
    _listeners.clear()
    _replaced.clear()
    for number, default in _DEFAULTS.items():
        if signal.getsignal(number) is _stop_all:
            signal.signal(number, default)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_in_child)
