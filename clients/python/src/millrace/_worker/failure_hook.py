"""Calls the worker's option `on_failure`."""

import asyncio
import contextlib
import logging
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from millrace._json import load_headers, load_variables
from millrace._unopened import without_envelopes
from millrace._worker.django_connections import async_job
from millrace._worker.handlers import is_async, resolved
from millrace._worker.log import event, loggable
from millrace._worker.threads import in_thread
from millrace.errors import MillraceError, NonRetryableError
from millrace.job import Job

if TYPE_CHECKING:
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed

OnFailure = Callable[[Job[Any], BaseException, bool], object]
"""Gets the job, its error, and whether no attempt is left."""


async def call_on_failure(hook: OnFailure, held: HeldJob, failure: Failed) -> None:
    """Call it when the broker has the failure, so that the id of a failed run is free."""
    error = NonRetryableError(failure.message) if failure.cause is None else failure.cause
    try:
        arguments = (await _as_delivered(held), error, failure.retries <= 0)
        if is_async(hook):
            with async_job():
                await resolved(hook, *arguments)
        else:
            await resolved(asyncio.shield, in_thread(hook, *arguments))
    except Exception as fault:
        fields: dict[str, Any] = {"type": held.wire.type, "job_key": held.wire.key}
        shown = loggable(fault, held)
        event(logging.ERROR, "worker-on-failure", "on_failure has raised", error=shown, **fields)


async def _as_delivered(held: HeldJob) -> Job[Any]:
    job: Job[Any] = Job(held.wire, {}, {}, held, held.attempt)
    # A value that cannot be read may be why the job has failed.
    with contextlib.suppress(MillraceError):
        job.headers, job.attempt = load_headers(held.wire.customHeaders), held.counted_attempt()
        job.variables = load_variables(held.wire.variables, held.job_type.read_number)
        if held.codec is not None:
            job.variables = await held.codec.decode(job.variables, is_lazy=not held.job_type.fetch)
            return job
    without_envelopes(job.variables)
    return job
