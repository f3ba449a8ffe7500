"""The signal by which something is asked to stop."""

import asyncio
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator


class Stop:
    """Says to many waits at once that they should end."""

    def __init__(self) -> None:
        self.is_set = False
        self._callbacks: list[Callable[[], None]] = []

    def set(self) -> None:
        """Ask everybody to stop."""
        self.is_set = True
        for callback in list(self._callbacks):
            callback()

    @contextmanager
    def calling(self, callback: Callable[[], object]) -> Iterator[None]:
        """Call `callback` if the stop comes while the block runs, or has come before."""

        def call() -> None:
            callback()

        if self.is_set:
            call()
        self._callbacks.append(call)
        try:
            yield
        finally:
            self._callbacks.remove(call)

    async def sleep(self, duration: float) -> None:
        """Wait, or until the stop."""
        await self.wait_for(asyncio.get_running_loop().create_future(), duration)

    async def wait_for(self, future: asyncio.Future[None], limit: float | None = None) -> bool:
        """Wait for a future. Return False when the stop or the limit comes first."""
        loop = asyncio.get_running_loop()
        woken: asyncio.Future[None] = loop.create_future()

        def wake(_: object = None) -> None:
            if not woken.done():
                woken.set_result(None)

        timer = None if limit is None else loop.call_later(max(0, limit), wake)
        future.add_done_callback(wake)
        try:
            with self.calling(wake):
                await woken
        finally:
            future.remove_done_callback(wake)
            if timer is not None:
                timer.cancel()
        return future.done()
