"""Notices when jobs may have waited in the buffers of a push stream for much of their lease.

The worker cannot renew the lease of a job that it has not read yet. Such leases would expire, and a
job that loses too many leases fails. So the caller ends a stream that lags.
"""

import asyncio
import math
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from millrace._contract.gateway.gateway_pb2 import ActivatedJob

_UNREAD_SHARE_MAX = 0.25
"""The part of a lease that a job may wait unread. Its first renewal then still comes in time."""


class PushLag:
    """Follows one stream. An unread job is not older than the last one that was read."""

    def __init__(self, lease: float, on_lag: Callable[[], object]) -> None:
        self._loop = asyncio.get_running_loop()
        self._unread_max = lease * _UNREAD_SHARE_MAX
        self._on_lag = on_lag
        self._least = math.inf
        """The smallest value of arrival time minus deadline so far.

        It belongs to the job that waited least, and converts a deadline into the local time at
        which its job was pushed.
        """
        self._pushed: float | None = self._loop.time()
        """When the last job was pushed. None when jobs have no lease tokens."""

    def read(self, job: ActivatedJob) -> None:
        """Note a job that was taken from the stream."""
        deadline = job.deadline / 1_000
        self._least = min(self._least, self._loop.time() - deadline)
        self._pushed = deadline + self._least if job.jobLeaseToken else None

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Call `on_lag` if the block, in which the stream is not read, takes too long."""
        if self._pushed is None:
            yield
            return
        timer = self._loop.call_at(self._pushed + self._unread_max, self._on_lag)
        try:
            yield
        finally:
            timer.cancel()
