"""Ends a worker's polls and push streams gently.

The broker may already have leased jobs that are still in a call's buffers. Cancelling the call
would drop them, and they would stay leased to nobody. So a call is read until it is quiet.
"""

import asyncio
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Iterator

    from millrace._worker.stop import Stop

_STEP = 0.01
"""Waits pass in such steps, in seconds.

After the process has stood still, a single timer would fire before the sockets are read.
"""
_QUIET_STEPS = 10
"""A call that stops is cancelled after so many steps without a job. That drops its buffers."""
_GRACE_STEPS_MAX = 40
"""It is cancelled after so many steps even if jobs keep coming."""
_LONG_GRACE_STEPS_MAX = 200
"""That limit if no drain is waiting, since a pause may have filled the buffers."""
_NOTICE_STEPS = 5
"""Steps for a cancellation to reach the gateway."""


class OpenCall:
    """A poll or a push stream."""

    def __init__(self, cancel: Callable[[], object]) -> None:
        self.has_ended = False
        self._cancel = cancel
        self._quiet_steps = 0

    def received(self) -> None:
        """Note that jobs have arrived, so that more may be in the buffers."""
        self._quiet_steps = 0

    async def end(self, steps_max: int) -> None:
        """Cancel the call when its jobs are read, and give the gateway the time to notice."""
        try:
            for _ in range(steps_max):
                await asyncio.sleep(_STEP)
                if self.has_ended:
                    return
                self._quiet_steps += 1
                if self._quiet_steps >= _QUIET_STEPS:
                    break
        finally:
            self._cancel()
        for _ in range(_NOTICE_STEPS):
            await asyncio.sleep(_STEP)


class OpenCalls:
    """The polls and push streams of a worker. `spawn` starts a task that the drain waits for."""

    def __init__(self, spawn: Callable[[Coroutine[None, None, None]], asyncio.Task[None]]) -> None:
        self._spawn = spawn
        self._stopping: set[asyncio.Task[None]] = set()

    @contextmanager
    def reading(
        self,
        stop: Stop,
        cancel: Callable[[], object],
        *,
        has_time: Callable[[], bool] = lambda: False,
    ) -> Iterator[OpenCall]:
        """Cancel a new call a moment after `stop`. The block reads it to its end."""
        call = OpenCall(cancel)

        def end() -> None:
            task = self._spawn(call.end(_LONG_GRACE_STEPS_MAX if has_time() else _GRACE_STEPS_MAX))
            self._stopping.add(task)
            task.add_done_callback(self._stopping.discard)

        try:
            if stop.is_set:
                # The request is not sent yet, and the drain may be over.
                cancel()
                yield call
            else:
                with stop.calling(end):
                    yield call
        finally:
            call.has_ended = True

    async def none_stopping(self) -> None:
        """Wait for the calls that are ending: they could get a job that is given back now."""
        if self._stopping:
            await asyncio.wait(self._stopping)
