"""Sends a worker's free credits over a job stream. The broker may send one job for each.

The credits belong either to one subscription (a job type), or to the stream's pool, which its
subscriptions share.
"""

import asyncio
from typing import TYPE_CHECKING

from millrace._worker.credit import Demand, JobTypeCredits

if TYPE_CHECKING:
    from millrace._worker.credit import CreditPool
    from millrace._worker.stream import JobStream

POOL = 0
"""The subscription number that addresses the pool of a stream."""


class StreamCredits:
    """Sends the broker all credits that become free, up to `credits_max` unused ones."""

    def __init__(
        self, stream: JobStream, number: int, credits: JobTypeCredits, credits_max: int
    ) -> None:
        self.demand = Demand(credits, lambda jobs: stream.take_credits(number, jobs))
        self._has_room = asyncio.Event()
        self._sending = asyncio.create_task(self._send(stream, number, credits_max))

    def used(self) -> None:
        """Note that jobs have arrived, so the broker has room for more credits."""
        self._has_room.set()

    def returned(self, count: int) -> None:
        """Free credits that the broker has given back."""
        self.demand.cancel(count)
        self._has_room.set()

    def close(self) -> None:
        """Send no more credits, and take none back: the subscription is ending."""
        self._sending.cancel()
        self.demand.take_back = None
        self.demand.close()

    def leave(self) -> None:
        """Free all unused credits, because no job can arrive any more."""
        self._sending.cancel()
        self.demand.remove()

    async def _send(self, stream: JobStream, number: int, credits_max: int) -> None:
        while True:
            room = credits_max - self.demand.requested
            if room < 1:
                self._has_room.clear()
                await self._has_room.wait()
            elif jobs := await self.demand.take(room):
                stream.add_credits(number, jobs)
            else:
                return


class StreamPool:
    """The credits that the subscriptions of one stream share. The broker divides them."""

    def __init__(self, stream: JobStream, pool: CreditPool) -> None:
        self._stream = stream
        self._pool = pool
        self._members = 0
        self._is_closed = False
        self._credits: StreamCredits | None = None

    def join(self, credits_max: int) -> StreamCredits:
        """Add a subscription that the broker has pooled. The first one starts the credits."""
        self._members += 1
        if self._credits is None:
            of_all_types = JobTypeCredits(self._pool, self._pool.max)
            self._credits = StreamCredits(self._stream, POOL, of_all_types, credits_max)
            self._stream.pool_returned = self._credits.returned
        return self._credits

    def leave(self) -> None:
        """Remove a subscription. The broker keeps the credits for those that join later."""
        self._members -= 1
        if self._is_closed:
            self.close()

    def write_off(self, jobs: int) -> None:
        """Free the credits that the broker has spent on a subscription that never joined."""
        if self._credits is not None:
            self._credits.returned(jobs)

    def close(self) -> None:
        """Send no more credits. After the last subscription no job can arrive for them."""
        self._is_closed = True
        if self._credits is not None:
            self._credits.demand.close()
            if self._members == 0:
                self._credits.leave()


class Window:
    """Enforces the `max` of a pooled job type.

    Each job of the type also uses a credit of its subscription. These credits are counted here,
    apart from those of the worker.
    """

    def __init__(
        self, stream: JobStream, number: int, credits: JobTypeCredits, credits_max: int
    ) -> None:
        self._stream = stream
        self._number = number
        self._credits = credits
        self._credits_max = credits_max
        self._open = 0
        credits.on_release = self._refill
        self._refill()

    def used(self, jobs: int) -> None:
        """Note that jobs have arrived and are held."""
        self._open = max(0, self._open - jobs)
        self._refill()

    def close(self) -> None:
        """Send no more credits."""
        self._credits.on_release = None

    def _refill(self) -> None:
        jobs = min(self._credits.max - self._credits.held, self._credits_max) - self._open
        if jobs > 0 and self._credits.on_release is not None:
            self._open += jobs
            self._stream.add_credits(self._number, jobs)
