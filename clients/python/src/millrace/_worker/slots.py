"""Limits the running handlers of a worker to its `max`.

Normally "credits" do that: the broker sends a job only for a credit of the worker. But a handler
may "stay" in memory during a short durable wait, to avoid a replay, and lends its credit to other
jobs meanwhile. When it continues, the broker may have sent a job for that credit. So each handler
also needs a slot, for which it may have to wait.
"""

import asyncio
from collections import defaultdict
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from millrace._worker.credit import JobTypeCredits
    from millrace._worker.held import HeldJob

_LEND_AFTER = 0.05
"""A handler lends its slot when it has stayed for so long, in seconds. Its stays add up, or a quick
loop would starve other jobs."""
_WAIT_MAX = 2.0
"""Longest wait for a slot, in seconds. Then another worker may be quicker."""
_STAYING_MAX = 16
"""So many handlers of a task may stay at once, or its `max` if that is more."""


class Slots:
    """All of it runs in the event loop of the worker."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._taken: set[HeldJob] = set()
        self._running: dict[JobTypeCredits, int] = defaultdict(int)
        self._staying: dict[JobTypeCredits, int] = defaultdict(int)
        self._stays: dict[HeldJob, tuple[float, asyncio.TimerHandle]] = {}
        self._returning: dict[HeldJob, asyncio.Future[None]] = {}
        """Handlers that go on after a stay. They are served first."""
        self._arrived: dict[HeldJob, asyncio.Future[None]] = {}

    def take(self, held: HeldJob) -> bool:
        """Take a slot if one is free. That is fair, since no waiting job could have used it."""
        credits = held.job_type.credits
        if len(self._taken) >= credits.pool.max or self._running[credits] >= credits.max:
            return False
        self._taken.add(held)
        self._running[credits] += 1
        return True

    async def wait(self, held: HeldJob) -> bool:
        """Return whether a job that has arrived gets a slot in time."""
        return await self._wait(held, self._arrived, held.job_type.lease / 10)

    def leave(self, held: HeldJob) -> None:
        """Forget a job, before its credit is released."""
        if self._stays:
            self._stop_staying(held)
        self._vacate(held)

    def begin_stay(self, held: HeldJob) -> bool:
        """Return whether the handler may stay."""
        credits = held.job_type.credits
        returning = sum(one.job_type is held.job_type for one in self._returning)
        if self._staying[credits] + returning >= max(credits.max, _STAYING_MAX):
            return False
        self._staying[credits] += 1
        delay = 0 if self._returning or self._arrived else _LEND_AFTER - held.stayed
        self._stays[held] = (self._loop.time(), self._loop.call_later(delay, self._lend, held))
        return True

    async def end_stay(self, held: HeldJob, limit: float) -> bool:
        """Return whether a handler that is to go on has a slot within `limit` seconds."""
        self._stop_staying(held)
        return held in self._taken or await self._wait(held, self._returning, limit)

    def dismiss(self, held: HeldJob) -> None:
        """End the wait of a job, if it is in line."""
        if (turn := self._returning.pop(held, None) or self._arrived.pop(held, None)) is not None:
            turn.set_result(None)

    def _lend(self, held: HeldJob) -> None:
        held.job_type.credits.release()
        self._vacate(held)

    def _stop_staying(self, held: HeldJob) -> None:
        if held not in self._stays:
            return
        since, timer = self._stays.pop(held)
        timer.cancel()
        self._staying[held.job_type.credits] -= 1
        if held in self._taken:
            held.stayed += self._loop.time() - since
        else:
            held.stayed = 0
            held.job_type.credits.end_loan()

    def _vacate(self, held: HeldJob) -> None:
        if held not in self._taken:
            return
        self._taken.remove(held)
        self._running[held.job_type.credits] -= 1
        if self._returning or self._arrived:
            for waiting in (*self._returning, *self._arrived):
                if self.take(waiting):
                    self.dismiss(waiting)

    async def _wait(
        self, held: HeldJob, line: dict[HeldJob, asyncio.Future[None]], limit: float
    ) -> bool:
        if not (held.runner.is_draining or held.lost or self.take(held)):
            line[held] = self._loop.create_future()
            try:
                await asyncio.wait((line[held],), timeout=min(limit, _WAIT_MAX))
            finally:
                self.dismiss(held)
        return held in self._taken
