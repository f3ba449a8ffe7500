"""The switch that says whether a worker fetches the jobs of one type.

A pause or an open circuit breaker closes it, so that the jobs stay at the broker.
"""

import asyncio
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator


class Gate:
    """It is closed while it has a reason. All of it runs in the event loop of the worker."""

    def __init__(self) -> None:
        self.is_closed = False
        self._reasons: set[str] = set()
        self._watchers: list[Callable[[], None]] = []

    def set(self, reason: Literal["pause", "circuit"], *, holds: bool) -> None:
        """Add or remove a reason."""
        (self._reasons.add if holds else self._reasons.discard)(reason)
        if self.is_closed != bool(self._reasons):
            self.is_closed = not self.is_closed
            for watcher in list(self._watchers):
                watcher()

    @contextmanager
    def watched(self, watcher: Callable[[], None]) -> Iterator[None]:
        """Call `watcher` whenever the gate opens or closes while the block runs."""
        self._watchers.append(watcher)
        try:
            yield
        finally:
            self._watchers.remove(watcher)

    @contextmanager
    def when_closed_for(self, duration: float, callback: Callable[[], None]) -> Iterator[None]:
        """Call `callback` if the gate closes in the block, and stays so for `duration` seconds."""
        with ExitStack() as timer:

            def changed() -> None:
                timer.close()
                if self.is_closed:
                    timer.callback(asyncio.get_running_loop().call_later(duration, callback).cancel)

            with self.watched(changed):
                yield
