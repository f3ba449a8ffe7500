"""Commands for jobs that the worker does not hold: giving back surplus jobs, and late results.

Each command is tried once, and uses no "credit" (concurrency slot) of the worker.
"""

import asyncio
import contextlib
import logging
from typing import TYPE_CHECKING

from millrace._worker.log import event
from millrace._worker.outcome import Completed, ErrorThrown, GivenBack
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Outcome

    Send = Callable[[ActivatedJob, Outcome, float], Awaitable[None]]

_RETURNS_MAX = 32
"""Surplus jobs that are given back at a time. A push stream can have buffered thousands."""
_RETURN_MAX = 2.0
"""Longest time to give a job back, in seconds."""
_LATE_MAX = 10.0
"""Longest time to report a late result, in seconds."""


class Surplus:
    """Jobs that have arrived without a credit."""

    def __init__(self, send: Send) -> None:
        self._send = send
        self._returns = asyncio.Semaphore(_RETURNS_MAX)
        self._jobs = 0
        self._returned: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._returned.set_result(None)

    def returned(self) -> asyncio.Future[None]:
        """Return what ends when no job is on its way back."""
        return self._returned

    async def give_back(self, wire: ActivatedJob) -> None:
        """Give a job back, or log why not."""
        if self._jobs == 0:
            self._returned = asyncio.get_running_loop().create_future()
        self._jobs += 1
        try:
            async with self._returns:
                await self._send(wire, GivenBack(), _RETURN_MAX)
        except MillraceError as error:
            event(
                logging.WARNING,
                "worker-surplus",
                "surplus job not given back",
                type=wire.type,
                job_key=wire.key,
                problem=str(error),
            )
        finally:
            self._jobs -= 1
            if self._jobs == 0:
                self._returned.set_result(None)


class LateResults:
    """Abandoned handlers that have outlasted their lease. Their finished work still counts."""

    def __init__(self, send: Send) -> None:
        self._send = send
        self._expected: dict[int, list[HeldJob]] = {}

    def expect(self, held: HeldJob, task: asyncio.Task[None]) -> None:
        """Keep the lease token of a job up to date until its task ends."""
        key = held.wire.key
        self._expected.setdefault(key, []).append(held)
        if held.redelivery is not None:
            self.delivered(held.redelivery[0])

        def forget(_: object) -> None:
            self._expected[key].remove(held)
            if not self._expected[key]:
                del self._expected[key]

        task.add_done_callback(forget)

    def delivered(self, wire: ActivatedJob) -> None:
        """Note that a job has come: only its newest token is valid."""
        for held in self._expected.get(wire.key, ()):
            held.wire = wire

    def tasks(self) -> list[asyncio.Task[None]]:
        """Return the tasks that wait for such handlers."""
        return [held.task for jobs in self._expected.values() for held in jobs if held.task]

    async def report(self, held: HeldJob, outcome: Outcome | None) -> None:
        """Send the result of a handler that never learnt of the end of its lease."""
        is_kept = held.lost == "ended" and held.has_finished and not held.runner.is_aborted
        if is_kept and isinstance(outcome, Completed | ErrorThrown):
            with contextlib.suppress(MillraceError):  # Another worker has the job, or will get it.
                await self._send(held.wire, outcome, _LATE_MAX)
                held.runner.revoke([held.wire.key])
