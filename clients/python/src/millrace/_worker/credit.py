"""The flow control of a worker. A credit is the permission to send it one job.

A worker has `max_jobs` credits. Each is free, "requested" by a source (a poll or a stream) from the
broker, or "held" by a job. The pool shares free credits fairly between the sources.
"""

import asyncio
import heapq
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable

_TURN = 1.0
"""How long a stream keeps its last credit while another job type has none, in seconds."""


class JobTypeCredits:
    """The credits of one job type. All its sources share `max`."""

    def __init__(self, pool: CreditPool, maximum: int) -> None:
        self.pool = pool
        self.max = maximum
        self.held = 0
        self.requested = 0
        self.on_release: Callable[[], None] | None = None

    @property
    def room(self) -> int:
        """Jobs that may still be requested, whether or not credits are free."""
        return self.max - self.held - self.requested

    @property
    def has_free_slot(self) -> bool:
        """Whether the worker could take a further job of this type."""
        return self.held < self.max and self.pool.held < self.pool.max

    def release(self, jobs: int = 1) -> None:
        """Free the credits of jobs that are settled."""
        self.held -= jobs
        self.pool.held -= jobs
        self.pool.schedule()
        if self.on_release is not None:
            self.on_release()

    def end_loan(self) -> None:
        """Take back a credit that a handler lent out during a wait, even if none is free."""
        self.held += 1
        self.pool.held += 1


class Demand:
    """What one source requests for its job type.

    `take_back` asks a stream to return credits that another source needs. The stream reports them
    with `cancel`.
    """

    def __init__(
        self, credits: JobTypeCredits, take_back: Callable[[int], None] | None = None
    ) -> None:
        self.credits = credits
        self.requested = 0
        self.returning = 0
        """Requested credits that the stream was asked to return."""
        self.wanted = 0
        self.turn = 0
        self.take_back = take_back
        self.turn_started = 0.0
        self._granted: asyncio.Future[int] | None = None
        self._is_closed = False
        credits.pool.add(self)

    async def take(self, limit: int) -> int:
        """Wait for credits. Return how many jobs to request, or 0 when the source is closed."""
        if self._is_closed or limit < 1:
            return 0
        pool = self.credits.pool
        if pool.free < 1:
            pool.waits += 1
        self.wanted = limit
        self.turn = pool.next_turn()
        self._granted = asyncio.get_running_loop().create_future()
        pool.schedule()
        try:
            return await self._granted
        finally:
            self.wanted = 0
            self._granted = None

    def grant(self, jobs: int) -> None:
        """End the wait of `take`. Called by the pool."""
        self.requested += jobs
        self.credits.requested += jobs
        self.credits.pool.requested += jobs
        self.turn_started = asyncio.get_running_loop().time()
        self.wanted = 0
        if self._granted is not None and not self._granted.done():
            self._granted.set_result(jobs)

    def receive(self, jobs: int, holder: JobTypeCredits | None = None) -> int:
        """Hold the credits of jobs that have arrived. Return how many of them have one.

        `holder`: their job type, when the source serves several.
        """
        received = min(jobs, self.requested)
        self._remove(received)
        (holder or self.credits).held += received
        self.credits.pool.held += received
        return received

    def cancel(self, jobs: int) -> None:
        """Free requested credits, because no job will arrive for them."""
        self.returning = 0
        self._remove(min(jobs, self.requested))
        self.credits.pool.schedule()

    def close(self) -> None:
        """Request nothing more. Jobs can still arrive."""
        self._is_closed = True
        if self._granted is not None and not self._granted.done():
            self._granted.set_result(0)

    def remove(self) -> None:
        """Forget the source. It must have ended."""
        self.close()
        self.cancel(self.requested)
        self.credits.pool.remove(self)

    def _remove(self, jobs: int) -> None:
        self.requested -= jobs
        self.returning = min(self.returning, self.requested)
        self.credits.requested -= jobs
        self.credits.pool.requested -= jobs


class CreditPool:
    """Shares the credits between the job types. Only `end_loan` can exceed `max`."""

    def __init__(self, maximum: int) -> None:
        self.max = maximum
        self.held = 0
        self.requested = 0
        self.waits = 0
        self._demands: list[Demand] = []
        self._is_scheduled = False
        self._turns = 0

    def next_turn(self) -> int:
        """Return the place of a source that begins to wait now."""
        self._turns += 1
        return self._turns

    @property
    def free(self) -> int:
        """Credits that are neither held nor requested."""
        return self.max - self.held - self.requested

    @property
    def is_shared(self) -> bool:
        """Whether several sources use the pool."""
        return len(self._demands) > 1

    @property
    def is_scarce(self) -> bool:
        """Whether there are more sources than credits."""
        return len(self._demands) > self.max

    def add(self, demand: Demand) -> None:
        """Add a source."""
        self._demands.append(demand)

    def remove(self, demand: Demand) -> None:
        """Remove a source."""
        if demand in self._demands:
            self._demands.remove(demand)

    def schedule(self) -> None:
        """Share the free credits soon: those that come free together are shared together."""
        if not self._is_scheduled:
            self._is_scheduled = True
            asyncio.get_running_loop().call_soon(self._share)

    def _share(self) -> None:
        self._is_scheduled = False
        waiting = [demand for demand in self._demands if demand.wanted > 0]
        if len(waiting) == 1:
            only = waiting[0]
            jobs = min(self.free, only.wanted, only.credits.room)
            if jobs > 0:
                only.grant(jobs)
        elif waiting:
            self._share_among(waiting)
        starving = [demand for demand in waiting if demand.wanted > 0 and demand.requested == 0]
        # Credits that are on their way back will serve the first of them.
        returning = sum(demand.returning for demand in self._demands)
        for demand in starving[returning:]:
            self._take_back_for(demand)

    def _share_among(self, waiting: list[Demand]) -> None:
        """Give each credit to the source that has requested the fewest jobs.

        Among equal ones, the one that has waited longest is the first.
        """
        heap = [(one.requested, one.turn, index) for index, one in enumerate(waiting)]
        heapq.heapify(heap)
        grants = [0] * len(waiting)
        rooms: dict[JobTypeCredits, int] = {one.credits: one.credits.room for one in waiting}
        free = self.free
        while free > 0 and heap:
            requested, turn, index = heapq.heappop(heap)
            demand = waiting[index]
            if grants[index] >= demand.wanted or rooms[demand.credits] < 1:
                continue
            grants[index] += 1
            rooms[demand.credits] -= 1
            free -= 1
            heapq.heappush(heap, (requested + 1, turn, index))
        for demand, jobs in zip(waiting, grants, strict=True):
            if jobs > 0:
                demand.grant(jobs)

    def _take_back_for(self, demand: Demand) -> None:
        """Ask the stream with the most unused credits for half of them, because a source has none.

        A stream gives its last one to another source of its job type. To others it gives it only
        when there are fewer credits than sources, and after its turn.
        """
        is_full = demand.credits.room < 1
        streams = [
            other
            for other in self._demands
            if other.take_back is not None
            and other is not demand
            and other.requested > other.returning
            and (not is_full or other.credits is demand.credits)
        ]
        if not streams:
            return
        loop = asyncio.get_running_loop()
        richest = max(streams, key=lambda one: (one.requested - one.returning, -one.turn_started))
        unused = richest.requested - richest.returning
        if unused < 2 and richest.credits is not demand.credits:
            if not self.is_scarce:
                return
            turn_left = richest.turn_started + _TURN - loop.time()
            if turn_left > 0:
                loop.call_later(turn_left, self.schedule)
                return
        jobs = max(1, unused // 2)
        richest.returning += jobs
        assert richest.take_back is not None
        richest.take_back(jobs)
