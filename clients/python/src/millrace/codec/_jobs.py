"""Wraps a job's handler and interceptors in the payload codec.

They see decrypted and loaded values, and their result or error is encoded before it is sent.
"""

import asyncio
import functools
from collections.abc import Awaitable, Callable
from typing import Any

from millrace._json import JOURNAL_HEADER
from millrace._steps.journal import Journal
from millrace._values import is_record
from millrace._worker.failures import deciding
from millrace._worker.outcome import codec_failure, named, text_of, unwritable_result
from millrace._worker.stores import NotStoredError, before_handler, stored, time_limit
from millrace.codec._errors import CodecError
from millrace.codec._stored import Stored, load
from millrace.errors import BpmnError, MillraceError, RetryableError
from millrace.job import Job
lazy from millrace._numbers import ReadNumber
lazy from millrace._worker.held import HeldJob
lazy from millrace.codec._session import Session

Handler = Callable[[Job[Any]], Awaitable[Any]]


def around(
    handler: Handler, open_session: Callable[[ReadNumber], Session], fetch: tuple[str, ...]
) -> Handler:
    """Return the outermost wrapper of a handler. `fetch`: the variables that its task names."""

    async def run(job: Job[Any]) -> Any:
        held: HeldJob = job._lease  # type: ignore[assignment]
        held.codec = session = open_session(held.job_type.read_number)
        session.write_for(held.runner._connection, held.wire.tenantId)
        session.time_limit = time_limit(held)
        try:
            async with before_handler(held):
                job.variables = await session.decode_job(job.variables, is_lazy=not fetch)
                name = session.subjects.name
                if fetch and name not in fetch:
                    job.variables.pop(name, None)
                if JOURNAL_HEADER in held.wire.customHeaders:
                    held.journal = Journal(held)
                    await held.journal.read(session)
            result = await handler(job)
        except BaseException as error:
            if (encoded := await _encoded(error, session, held)) is None:
                raise
            raise encoded from error
        try:
            return await stored(held, lambda: _encoded_result(result, session, held))
        except MillraceError as error:
            raise codec_failure(error) from error
        except NotStoredError, asyncio.CancelledError:
            raise
        except BaseException as error:
            raise unwritable_result(error) from error

    return run


async def _encoded_result(result: object, session: Session, held: HeldJob) -> object:
    # Encode a result. An offloaded object is loaded first, as its members are the variables.
    if isinstance(result, Stored) and is_record(loaded := await load(result)):
        result = loaded
    result = named(result, held)
    # The worker refuses any other result.
    return await session.encode(result) if is_record(result) else result


async def _encoded(error: BaseException, session: Session, held: HeldJob) -> Exception | None:
    """Return a copy of an error with its variables encoded, or None if it needs no change."""
    chosen = deciding(error)
    if isinstance(chosen, CodecError):
        return codec_failure(chosen)
    if not isinstance(chosen, BpmnError | RetryableError):
        return None
    variables, note = None, ""
    keys = [chosen.code] if isinstance(chosen, BpmnError) else []
    try:
        if chosen.variables is None:
            session.check_keys(*keys)
            return None
        encode = functools.partial(session.encode, chosen.variables, *keys)
        variables = await (stored(held, encode) if isinstance(chosen, BpmnError) else encode())
    except MillraceError as problem:
        if isinstance(chosen, BpmnError):
            return codec_failure(problem)
        note = f". Its variables were left out: {problem.reason}"
    if isinstance(chosen, BpmnError):
        return BpmnError(chosen.code, str(chosen), variables=variables)
    return RetryableError(
        text_of(error) + note, backoff=chosen.backoff, retries=chosen.retries, variables=variables
    )
