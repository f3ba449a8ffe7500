"""Tracks whether the cluster answers a worker.

While the cluster is down, the loops that fetch jobs wait here. One of them at a time may make its
call as a probe, with backoff, so that they do not all retry.
"""

import asyncio
import logging
import time
from typing import TYPE_CHECKING

from millrace._time import Backoff
from millrace._worker.log import event

if TYPE_CHECKING:
    from collections.abc import Iterable

    from millrace._worker.stop import Stop
    from millrace.errors import MillraceError

_REQUEST_CODES = frozenset(
    {
        "INVALID_ARGUMENT",
        "NOT_FOUND",
        "ALREADY_EXISTS",
        "PERMISSION_DENIED",
        "FAILED_PRECONDITION",
        "OUT_OF_RANGE",
        "UNIMPLEMENTED",
    }
)
"""These concern one call only. They do not mean that the cluster is down."""
UNREACHED_WAIT_MAX = 1.0
"""Longest wait before another try to connect, in seconds: it costs the gateway nothing."""


class Health:
    """Holds calls back while the cluster is down."""

    def __init__(self, job_types: Iterable[str] = ()) -> None:
        self.is_down = False
        self.unserved = dict.fromkeys(job_types, "not served yet")
        """Why no jobs can come, by job type."""
        self._cause = ""
        self.returns = 0
        """How often the cluster was down and came back."""
        self._backoff = Backoff()
        self._probe_at = 0.0
        self._is_probing = False
        self._is_unreached = False
        """It is down because there was no connection."""
        self.changed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Ends at the next change."""
        self._answered: asyncio.Future[None] | None = None
        """Ends when the gateway answers any call. None: nobody waits for that."""

    @property
    def problem(self) -> str | None:
        """Why the worker is not ready; None if it is."""
        if self.is_down:
            return f"the cluster is down: {self._cause}"
        # Another thread may ask.
        unserved = self.unserved.copy()
        return next((f"no jobs of {name!r}: {why}" for name, why in unserved.items()), None)

    async def permit(self, stop: Stop) -> bool:
        """Wait until a call is permitted, perhaps as the probe. Return False at the stop.

        The caller must report how the call ended: `succeeded`, `failed` or `abandoned`.
        """
        while self.is_down and not stop.is_set:
            wait = self._probe_at - time.monotonic()
            if wait <= 0 and not self._is_probing:
                self._is_probing = True
                return True
            await stop.wait_for(self.changed, None if self._is_probing else wait)
        return not stop.is_set

    def reached(self) -> None:
        """Report that the gateway answered any call.

        What waits because there was no connection goes on now.
        """
        if self._is_unreached:
            self.succeeded()
        elif self._answered is not None:
            self._answered.set_result(None)
            self._answered = None

    async def answered(self, limit: float) -> bool:
        """Wait until the gateway answers any call. Return False after `limit` seconds."""
        if self._answered is None:
            self._answered = asyncio.get_running_loop().create_future()
        ended, _ = await asyncio.wait({self._answered}, timeout=limit)
        return len(ended) > 0

    def succeeded(self) -> None:
        """Report that the cluster answered a source of jobs."""
        self._is_unreached = False
        self.reached()
        if not self.is_down:
            return
        self.is_down = False
        self.returns += 1
        self._backoff.reset()
        self.abandoned()

    def failed(self, error: MillraceError) -> bool:
        """Report a failure. Return False when it concerns that call only.

        Then the caller has to wait by itself.
        """
        if error.code == "CANCELLED":
            self.abandoned()
            return False
        if error.code in _REQUEST_CODES:
            self.succeeded()
            return False
        if self.is_down and not self._is_probing:
            return True  # The call was under way when the cluster went down.
        self._is_unreached, self._cause = error.not_written, str(error)
        longest = UNREACHED_WAIT_MAX if error.not_written else 5.0
        self._probe_at = time.monotonic() + self._backoff.next(longest)
        if not self.is_down:
            self.is_down = True
            event(logging.WARNING, "worker-cluster-down", "cluster down", problem=str(error))
        self.abandoned()
        return True

    def abandoned(self) -> None:
        """Report that a permitted call ended without a result."""
        self._is_probing = False
        changed, self.changed = self.changed, asyncio.get_running_loop().create_future()
        changed.set_result(None)
