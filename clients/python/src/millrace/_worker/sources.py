"""Chooses where the jobs come from."""

from __future__ import annotations

import asyncio
import logging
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
    if source == "auto":
        if not await run_job_streams(context, job_types):
            await _run_fallback(context, job_types)
        return True
    if source == "job-stream":
        return await run_job_streams(context, job_types)
    run = run_push if source == "push" else run_polls
    return all(await together(run(context, one) for one in job_types))


async def _run_fallback(context: SourceContext, job_types: Sequence[JobType]) -> None:
    """Use push or polls, until a broker that was down comes back with a job stream."""
    own = context.with_own_stop()

    async def run(job_type: JobType) -> bool:
        return await run_push(own, job_type) or await run_polls(own, job_type)

    loop = asyncio.get_running_loop()
    tried_at, returns = loop.time(), context.health.returns
    with context.stop.calling(own.stop.set):
        running = asyncio.create_task(together(map(run, job_types)))
        while await context.stop.wait_for(context.health.changed):
            if context.health.returns == returns or loop.time() - tried_at < _AGAIN_MIN:
                continue
            tried_at, returns = loop.time(), context.health.returns
            if await offers_job_streams(context, job_types[0]):
                break
        own.stop.set()
        await running
