"""Fetches jobs by long polls (`ActivateJobs`), which every broker offers.

A poll asks for as many jobs as it gets "credits": free slots, which all job types of the worker
share in a pool.
"""

import asyncio
import logging
from typing import TYPE_CHECKING, NamedTuple

import grpc

from millrace._connection import Method
from millrace._contract.gateway import gateway_pb2 as pb
from millrace._time import Backoff
from millrace._worker.credit import Demand
from millrace._worker.log import event
from millrace.errors import MillraceError, from_rpc

if TYPE_CHECKING:
    from millrace._worker.context import SourceContext
    from millrace._worker.held import JobType
    from millrace._worker.stop import Stop

_ACTIVATE = Method(pb, "Gateway", "ActivateJobs", pb.ActivateJobsRequest, pb.ActivateJobsResponse)

JOBS_MAX = 1_000
"""Jobs in one poll at most."""
_LATE_MAX = 10.0
"""A poll is cancelled so long after the broker should have answered, in seconds."""
_SCARCE_POLL = 1.0
"""Longest poll while there are more job types than credits, in seconds."""
_WAIT_MIN = 0.5
"""An empty answer that comes sooner did not wait for jobs, in seconds."""


class PollEnd(NamedTuple):
    """How a poll ended."""

    jobs: int
    took: float
    """Time that it took, in seconds."""
    needs_wait: bool
    """It failed, and the cluster is not down: the next poll has to wait."""
    has_failed: bool


async def run_polls(context: SourceContext, job_type: JobType) -> bool:
    """Poll for all credits until the stop, one poll at a time. Return True."""
    pool, stop = job_type.credits.pool, context.stop
    demand = Demand(job_type.credits)
    backoff = Backoff()
    window = 1
    try:
        with stop.calling(demand.close):
            while jobs := await _take(
                context, job_type, demand, window if pool.is_shared else JOBS_MAX, stop
            ):
                if not await context.health.permit(stop):
                    break
                wait = context.long_poll
                if context.health.is_down or (pool.is_shared and jobs > 1):
                    # Several credits must not wait at the broker while other job types need them,
                    # and the answer to a probe must come soon.
                    wait = -1
                elif pool.is_scarce:
                    wait = min(wait, _SCARCE_POLL)
                end = await poll_once(context, job_type, demand, jobs, wait)
                window = min(pool.max, jobs * 4) if end.jobs >= jobs else max(1, end.jobs)
                did_not_wait = end.jobs == 0 and wait > 0 and end.took < min(_WAIT_MIN, wait / 2)
                if end.needs_wait or (did_not_wait and not end.has_failed):
                    await stop.sleep(backoff.next())
                elif not end.has_failed:
                    backoff.reset()
        return True
    finally:
        demand.remove()


async def _take(
    context: SourceContext, job_type: JobType, demand: Demand, limit: int, stop: Stop
) -> int:
    """Wait for the credits of a poll. Return 0 after `stop`.

    A pause only delays the next poll: the jobs on their way to a cancelled one would stay leased.
    """
    while await context.until_wanted(job_type, stop):
        jobs = await demand.take(limit)
        if not job_type.gate.is_closed:
            return jobs
        demand.cancel(jobs)
    return 0


async def poll_once(
    context: SourceContext, job_type: JobType, demand: Demand, jobs: int, wait: float
) -> PollEnd:
    """Poll with all credits of `demand`. A negative `wait` means that the broker does not wait."""
    loop = asyncio.get_running_loop()
    began = loop.time()
    request = pb.ActivateJobsRequest(
        type=job_type.name,
        worker=context.worker,
        timeout=round(job_type.lease * 1_000),
        maxJobsToActivate=jobs,
        fetchVariable=job_type.fetch,
        requestTimeout=round(wait * 1_000) if wait > 0 else -1,
        tenantIds=job_type.tenant_ids,
    )
    received = 0
    error: MillraceError | None = None
    try:
        deadline = max(0.0, wait) + _LATE_MAX
        call = await context.connection.open(
            _ACTIVATE, request, deadline=deadline, headers=job_type.attempt_rules
        )
        with context.runner.calls.reading(context.stop, call.cancel) as reading:
            # Begin each message's jobs at once: their leases run while the gateway looks for more.
            while (answer := await call.read()) is not grpc.aio.EOF:
                reading.received()
                received += len(answer.jobs)
                context.deliver(job_type, demand, answer.jobs)
    except grpc.aio.AioRpcError as failure:
        error = from_rpc(failure)
        context.connection.refused(error)
    except MillraceError as failure:
        error = failure
    except asyncio.CancelledError:
        if not context.stop.is_set:
            raise
    finally:
        demand.cancel(demand.requested)
    return _end(context, job_type, PollEnd(received, loop.time() - began, False, False), error)


def _end(
    context: SourceContext, job_type: JobType, end: PollEnd, error: MillraceError | None
) -> PollEnd:
    metrics = job_type.metrics
    metrics.polls += 1
    # A poll that brought jobs counts as a success. A lasting fault will fail the next poll.
    if error is None or end.jobs > 0:
        metrics.empty_polls += end.jobs == 0
        if context.stop.is_set and end.jobs == 0:
            context.health.abandoned()
        else:
            context.health.succeeded()
            context.health.unserved.pop(job_type.name, None)
        return end
    metrics.failed_polls += 1
    if context.health.failed(error):
        return end._replace(has_failed=True)
    context.health.unserved[job_type.name] = str(error)
    event(
        logging.WARNING,
        "worker-poll-failed",
        "poll failed",
        type=job_type.name,
        status=error.code,
        problem=error.reason,
    )
    return end._replace(has_failed=True, needs_wait=True)


class BacklogPolls:
    """The polls beside Zeebe's job stream. They fetch jobs that the stream leaves out."""

    def __init__(self, context: SourceContext, job_type: JobType) -> None:
        self._context = context
        self._job_type = job_type
        self._polled: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._emptied: asyncio.Future[None] | None = None
        self._woken: asyncio.Future[None] | None = None

    def poll(self) -> asyncio.Future[None]:
        """Poll now. The result ends when a poll has succeeded, or at the stop."""
        if self._woken is not None and not self._woken.done():
            self._woken.set_result(None)
        return self._polled

    def poll_until_empty(self) -> asyncio.Future[None]:
        """Poll now. The result ends when a poll has found no job."""
        self.poll()
        self._emptied = asyncio.get_running_loop().create_future()
        return self._emptied

    async def run(self, stop: Stop) -> None:
        """Poll until nothing is left, then from time to time and when it is told to.

        After `stop`, a poll that is under way is awaited: its jobs may be activated already. Only
        the stop of the context cancels it.
        """
        context = self._context
        demand = Demand(self._job_type.credits)
        backoff = Backoff()
        try:
            with stop.calling(demand.close):
                while jobs := await _take(context, self._job_type, demand, JOBS_MAX, stop):
                    if not await context.health.permit(stop):
                        return
                    woken: asyncio.Future[None] = asyncio.get_running_loop().create_future()
                    self._woken = woken
                    end = await poll_once(context, self._job_type, demand, jobs, -1)
                    if end.needs_wait:
                        await stop.sleep(backoff.next())
                    if end.has_failed:
                        continue
                    backoff.reset()
                    polled, self._polled = self._polled, asyncio.get_running_loop().create_future()
                    polled.set_result(None)
                    if end.jobs == 0:
                        if self._emptied is not None and not self._emptied.done():
                            self._emptied.set_result(None)
                        await stop.wait_for(woken, context.backlog_poll)
        finally:
            self._polled.set_result(None)
            demand.remove()
