"""Chooses how a worker fetches jobs, and falls back to what the broker offers.

The sources are Millrace's job stream, Zeebe's push stream, and polls. For `poll` and `push`, a "job
session" is tried first, which emulates the job stream with separate calls.
"""

import asyncio
import logging
import math
from dataclasses import replace
from typing import TYPE_CHECKING, Literal

from millrace._worker.context import together
from millrace._worker.job_streams import offers_job_streams, run_job_streams
from millrace._worker.log import event
from millrace._worker.polls import run_polls
from millrace._worker.push import run_push

if TYPE_CHECKING:
    from collections.abc import Sequence

    from millrace._worker.context import SourceContext
    from millrace._worker.held import JobType

Source = Literal["auto", "job-stream", "push", "poll"]
"""How jobs are fetched. `auto`: the first of the others that the broker offers."""

_AGAIN_MIN = 30.0
"""Least time between two tries for a job stream that was not offered, in seconds."""
_SESSION_POLL_MIN, _SESSION_POLL_MAX = 0.5, 60.0
"""The polls of a job session follow each other at once, and a gateway lets none wait longer."""
_RESTART = 5.0
"""Wait before a source is tried again that is not offered, in seconds."""


async def run_sources(context: SourceContext, job_types: Sequence[JobType], source: Source) -> None:
    """Fetch jobs until the stop. A source that is not offered, or crashes, is tried again."""
    names = ", ".join(job_type.name for job_type in job_types)
    while not context.stop.is_set:
        try:
            if await _run(context, job_types, source):
                continue
            event(logging.ERROR, "worker-source-unsupported", "source not offered", type=names)
        except Exception as error:
            event(logging.ERROR, "worker-source-crashed", "source crashed", error=error, type=names)
        await context.stop.sleep(_RESTART)


async def _run(context: SourceContext, job_types: Sequence[JobType], source: Source) -> bool:
    """Return False when the broker does not offer the source."""
    streaming = context
    if source in {"poll", "push"}:
        wait = min(max(context.long_poll, _SESSION_POLL_MIN), _SESSION_POLL_MAX)
        streaming = replace(context, cancel_watch=None, session_wait=wait * (source == "poll"))
    if await run_job_streams(streaming, job_types):
        return True
    if source == "job-stream":
        return False
    own = context.with_own_stop()

    async def run(job_type: JobType) -> bool:
        if source != "poll" and await run_push(own, job_type):
            return True
        return source != "push" and await run_polls(own, job_type)

    watching = asyncio.create_task(_until_offered(streaming, job_types[0]))
    watching.add_done_callback(lambda _: own.stop.set())
    try:
        with context.stop.calling(own.stop.set):
            return all(await together(map(run, job_types)))
    finally:
        watching.cancel()


async def _until_offered(context: SourceContext, job_type: JobType) -> None:
    """Wait until a broker that was down comes back with a job stream, or until the stop."""
    loop = asyncio.get_running_loop()
    # Sessions may be given up only because the broker behind a load balancer is down.
    tried_at = loop.time() if context.session_wait is None else -math.inf
    returns = context.health.returns
    while await context.stop.wait_for(context.health.changed):
        if context.health.returns == returns or loop.time() - tried_at < _AGAIN_MIN:
            continue
        tried_at, returns = loop.time(), context.health.returns
        if await offers_job_streams(context, job_type):
            return
