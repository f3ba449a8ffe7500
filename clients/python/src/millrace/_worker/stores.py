"""Time limits and retries for the payload codec's stores, before and after a job's handler.

The codec calls a key store and an object store to decode the input and to encode the result.
"""

import asyncio
import contextlib
import logging
import math
from typing import TYPE_CHECKING

from millrace._time import Backoff
from millrace._worker.log import event
from millrace.errors import MillraceError, NonRetryableError

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable

    from millrace._worker.held import HeldJob

_REPEAT_MAX = 60.0
"""Seconds for which the encoding of a result is repeated while a store fails."""
_LAST_TRY_MAX = 0.5
"""Seconds for one more try at the deadline of a drain, which abandons the job soon after."""


class NotStoredError(NonRetryableError):
    """Causes an incident. A retry would repeat finished work, and a failed run would undo it."""


def time_limit(held: HeldJob) -> float | None:
    """Return the `timeout` of the job's task, in seconds."""
    timeout = held.job_type.steps.timeout
    return None if timeout == math.inf else timeout


@contextlib.asynccontextmanager
async def before_handler(held: HeldJob) -> AsyncIterator[None]:
    """Count the block towards the `timeout` of the next attempt. Raise TimeoutError."""
    limit, began = time_limit(held), held.runner.now()
    try:
        async with asyncio.timeout(None if limit is None else limit - held.time_spent):
            yield
    except TimeoutError:
        held.time_spent = 0.0
        raise TimeoutError(f"Reading the job's values took longer than {limit} s") from None
    held.time_spent += held.runner.now() - began


async def stored[T](held: HeldJob, encode: Callable[[], Awaitable[T]], of: str = "handler") -> T:
    """Encode the result of finished work. Raise NotStoredError, or the refusal of the codec."""
    try:
        try:
            async with asyncio.timeout(time_limit(held)):
                return await _repeated(held, encode)
        except asyncio.CancelledError:
            task = asyncio.current_task()
            if held.lost != "closing" or task is None or held.runner.is_aborted:
                raise
            task.uncancel()
            async with asyncio.timeout(_LAST_TRY_MAX):
                return await encode()
    except TimeoutError:
        cause = "the stores of the codec did not take it in time"
    except MillraceError as error:
        if not error.retryable:
            raise
        cause = error.reason.removesuffix(".")
    raise NotStoredError(
        f"The {of} has succeeded, but its result could not be stored: {cause}. "
        f"Retrying the job runs the {of} again"
    )


async def _repeated[T](held: HeldJob, encode: Callable[[], Awaitable[T]]) -> T:
    now, backoff = held.runner.now, Backoff()
    until, has_warned = now() + min(_REPEAT_MAX, held.job_type.steps.timeout), False
    while True:
        try:
            return await encode()
        except MillraceError as error:
            wait = backoff.next()
            if not error.retryable or held.lost is not None or now() + wait >= until:
                raise
            if not has_warned:
                has_warned = True
                event(
                    logging.WARNING,
                    "worker-result-not-stored",
                    "result not stored yet: the worker tries again",
                    type=held.wire.type,
                    job_key=held.wire.key,
                    problem=error.reason,
                )
        await asyncio.sleep(wait)
