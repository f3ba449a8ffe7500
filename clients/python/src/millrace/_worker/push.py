"""Fetches jobs over Zeebe's push stream (`StreamActivatedJobs`).

That stream has no flow control, so the worker reads it only while it has "credits" (free slots). It
also delivers only new jobs, so polls fetch the backlog.
"""

import asyncio
import logging
from typing import TYPE_CHECKING

import grpc

from millrace._connection import Method
from millrace._contract.gateway import gateway_pb2 as pb
from millrace._time import Backoff
from millrace._worker.context import OPEN_FOR_LONG, STABLE_MIN
from millrace._worker.credit import Demand
from millrace._worker.log import event
from millrace._worker.polls import BacklogPolls
from millrace._worker.push_lag import PushLag
from millrace.errors import MillraceError, from_rpc

if TYPE_CHECKING:
    from millrace._worker.context import SourceContext
    from millrace._worker.held import JobType

_STREAM = Method(
    pb, "Gateway", "StreamActivatedJobs", pb.StreamActivatedJobsRequest, pb.ActivatedJob
)
_RETURN_WAIT_MAX = 1.0
"""Longest wait for unread jobs to be back at the broker, before the polls for them, in seconds."""
_SHORT_PAUSE_MAX = 1.0
"""A stream outlasts a pause of up to so many seconds, or a tenth of the lease if that is less.

Only a cancellation ends it, and a job that is on its way then stays leased.
"""


async def run_push(context: SourceContext, job_type: JobType) -> bool:
    """Keep a stream open, and poll for the jobs that it leaves out.

    Return False when the broker has no such stream.
    """
    own = context.with_own_stop()
    backlog = BacklogPolls(context, job_type)
    with context.stop.calling(own.stop.set):
        polling = asyncio.create_task(backlog.run(own.stop))
        try:
            return await _keep_stream(own, job_type, backlog)
        finally:
            own.stop.set()
            await polling


async def _keep_stream(context: SourceContext, job_type: JobType, backlog: BacklogPolls) -> bool:
    loop = asyncio.get_running_loop()
    stop = context.stop
    backoff = Backoff()
    while await context.until_wanted(job_type, stop):
        opened = loop.time()
        # Jobs that became available while no stream was open have to be polled.
        backlog.poll()
        reading = context.with_own_stop()
        short_pause = min(_SHORT_PAUSE_MAX, job_type.lease / 10)
        with (
            stop.calling(reading.stop.set),
            job_type.gate.when_closed_for(short_pause, reading.stop.set),
        ):
            error = await _run_stream(reading, job_type)
        if error is not None and error.code == "UNIMPLEMENTED":
            return False
        if stop.is_set:
            break
        if reading.stop.is_set:
            # The worker is paused or cannot keep up, so it polls until no job is left.
            await stop.wait_for(context.runner.surplus.returned(), _RETURN_WAIT_MAX)
            await stop.wait_for(backlog.poll_until_empty())
            continue
        status = "OK" if error is None else error.code
        message = "job stream ended"
        event(logging.INFO, "worker-stream-ended", message, type=job_type.name, status=status)
        now = loop.time()
        if now - opened >= STABLE_MIN:
            backoff.reset()
        if error is not None and now - opened < OPEN_FOR_LONG:
            context.health.failed(error)
        # An open stream says nothing until a job comes. So a poll has to tell first that the broker
        # answers again.
        polled = backlog.poll()
        await stop.sleep(backoff.next())
        await stop.wait_for(polled)
    return True


async def _run_stream(context: SourceContext, job_type: JobType) -> MillraceError | None:
    """Open a stream, read it until it ends, and return the error that ended it.

    It sets the stop of `context` when the worker is too far behind.
    """
    request = pb.StreamActivatedJobsRequest(
        type=job_type.name,
        worker=context.worker,
        timeout=round(job_type.lease * 1_000),
        fetchVariable=job_type.fetch,
        tenantIds=job_type.tenant_ids,
    )
    # The broker does not know these credits, so another source can take unused ones at once.
    demand = Demand(job_type.credits)
    demand.take_back = demand.cancel
    lag = PushLag(job_type.lease, context.stop.set)

    def is_paused() -> bool:
        return job_type.gate.is_closed and not context.runner.is_draining

    try:
        call = await context.connection.open(_STREAM, request, headers=job_type.attempt_rules)
        with (
            context.stop.calling(demand.close),
            context.runner.calls.reading(context.stop, call.cancel, has_time=is_paused) as reading,
        ):
            while True:
                if demand.requested == 0:
                    # After the stop this does not wait: the buffered jobs are read and given back.
                    with lag.paused():
                        await demand.take(job_type.credits.max)
                job = await call.read()
                if job is grpc.aio.EOF:
                    return None
                reading.received()
                lag.read(job)
                context.health.succeeded()
                context.health.unserved.pop(job_type.name, None)
                if job_type.gate.is_closed:
                    with lag.paused():
                        await context.until_wanted(job_type, context.stop)
                credits = job_type.credits
                has_room = credits.held < credits.max and credits.pool.held < credits.pool.max
                if demand.requested == 0 and has_room:
                    # A poll has borrowed the credit of this read. The worker is not full.
                    with lag.paused():
                        await demand.take(credits.max)
                context.deliver(job_type, demand, [job])
    except grpc.aio.AioRpcError as failure:
        error = from_rpc(failure)
        context.connection.refused(error)
        return error
    except MillraceError as error:
        return error
    except asyncio.CancelledError:
        if not context.stop.is_set:
            raise
    finally:
        demand.remove()
    return None
