"""Tells a worker that polls or uses Zeebe's push stream when one of its jobs is cancelled.

Under a concurrency limit, the broker starts the next job as soon as one is cancelled. A handler
that learned of the cancellation only at its next lease renewal would run beside that job.
"""

import asyncio
from typing import TYPE_CHECKING

from millrace._contract.millrace.v1 import job_stream_pb2 as pb
from millrace._time import Backoff
from millrace._worker.context import STABLE_MIN
from millrace._worker.stream import UNSUPPORTED_CODES, WORK, JobStream
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from collections.abc import Sequence

    from millrace._connection import Connection
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._worker.held import JobType
    from millrace._worker.runner import Runner


class CancelWatch:
    """A job stream that asks for no jobs. If it fails, lease renewals still find cancellations."""

    def __init__(self, connection: Connection, runner: Runner, worker: str) -> None:
        self._connection = connection
        self._runner = runner
        self._worker = worker
        self._requests: dict[str, pb.Subscribe] = {}
        self._stream: JobStream | None = None
        self._task: asyncio.Task[None] | None = None

    def add(self, job_type: JobType) -> None:
        """Watch the jobs of a type. The first call opens the stream."""
        if job_type.name in self._requests:
            return
        request = self._requests[job_type.name] = pb.Subscribe(
            type=job_type.name,
            worker=self._worker,
            lease_ms=round(job_type.lease * 1_000),
            tenant_ids=job_type.tenant_ids,
        )
        if self._stream is not None:
            _Watcher(self._stream, request)
        elif self._task is None and not self._runner.is_draining:
            self._task = asyncio.create_task(self._keep_stream())

    def close(self) -> None:
        """End the stream."""
        if self._task is not None:
            self._task.cancel()

    async def _keep_stream(self) -> None:
        backoff = Backoff()
        while True:
            opened = self._runner.now()
            error = await self._run_stream()
            if error is not None and error.code in UNSUPPORTED_CODES:
                return
            if self._runner.now() - opened >= STABLE_MIN:
                backoff.reset()
            await asyncio.sleep(backoff.next())

    async def _run_stream(self) -> MillraceError | None:
        try:
            self._stream = JobStream(await self._connection.open(WORK), self._runner.revoke)
            for request in self._requests.values():
                _Watcher(self._stream, request)
            return await self._stream.run()
        except MillraceError as error:
            return error
        finally:
            self._stream = None


class _Watcher:
    """Subscribes and at once unsubscribes.

    The broker still sends the notices, but does not list the stream as a worker.
    """

    def __init__(self, stream: JobStream, request: pb.Subscribe) -> None:
        self.request = request
        self._stream = stream
        stream.subscribe(self)

    def opened(self, answer: pb.Subscribed) -> None:
        self._stream.unsubscribe(answer.subscription)

    def refused(self, error: MillraceError) -> None:
        """Leave it to the source, which is refused too, to log the cause."""

    def deliver(self, jobs: Sequence[ActivatedJob]) -> None:
        """Do nothing: no job comes without a credit."""

    def credits_returned(self, count: int) -> None:
        """Do nothing: there are no credits."""

    def closed(self) -> None:
        """Do nothing: the notices go on."""
