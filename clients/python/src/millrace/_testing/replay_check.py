"""Implements `check_replay`, which tests new handler code against unfinished runs.

It fetches the journal of each run (the record of its durable steps), and replays the handler
against it. No step runs, and nothing is written.
"""

import asyncio
import contextlib
from typing import TYPE_CHECKING, Any

from millrace._connection import Method
from millrace._contract.gateway.gateway_pb2 import ActivatedJob
from millrace._contract.millrace.v1 import runs_pb2 as pb
from millrace._contract.millrace.v1.journal_pb2 import ReadOutcomesRequest
from millrace._json import ATTEMPT_HEADER
from millrace._steps.rules import StepRules
from millrace._testing.delivery import headers_of, outcome_of
from millrace._threads import in_own_thread
from millrace._worker.attempt import attempts
from millrace._worker.outcome import Failed
from millrace.errors import MillraceError
from millrace.jobs import JobOptions, definition_of

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Callable

    from millrace.client import Client
    from millrace.job import Job
    from millrace.jobs import JobDefinition

_LIST = Method(pb, "Runs", "ListRuns", pb.ListRunsRequest, pb.ListRunsResponse)
_JOURNAL = Method(pb, "Runs", "GetRunJournal", pb.GetRunJournalRequest, pb.GetRunJournalResponse)

_OPEN_STATES = (
    pb.RUN_STATE_DELAYED,
    pb.RUN_STATE_WAITING,
    pb.RUN_STATE_RUNNING,
    pb.RUN_STATE_SLEEPING,
    pb.RUN_STATE_RETRYING,
    pb.RUN_STATE_FAILED,
)


async def open_runs(
    client: Client, job: str | JobDefinition[Any, Any]
) -> AsyncIterator[tuple[pb.Run, ActivatedJob]]:
    """Give the runs of a type that have not ended, each as a worker would get it."""
    chosen = definition_of(job, JobOptions())
    tenant_id = client._tenant(chosen.tenant_id)
    wanted = pb.RunFilter(types=[chosen.type], states=_OPEN_STATES, tenant_id=tenant_id)
    request = pb.ListRunsRequest(filter=wanted)
    while True:
        page = await client._connection.call(_LIST, request, is_idempotent=True)
        for run in page.runs:
            if not run.HasField("ended_at_ms") and (wire := await _job_of(client, run)):
                yield run, wire
        if not page.next_page_token:
            return
        request.page_token = page.next_page_token


async def _job_of(client: Client, run: pb.Run) -> ActivatedJob | None:
    request = pb.GetRunJournalRequest(ref=pb.RunRef(key=run.key))
    try:
        answer = await client._connection.call(_JOURNAL, request, is_idempotent=True)
    except MillraceError as error:
        if error.code == "NOT_FOUND":
            return None
        raise
    # With an empty journal, code outside of steps would run for the first time.
    if answer.journal.undoing or not (answer.journal.settled or answer.journal.open.entries):
        return None
    answer.journal.park_delay_ms = 0
    return ActivatedJob(
        key=answer.job_key,
        type=run.type,
        processInstanceKey=run.key,
        bpmnProcessId=f"job.{run.type}",
        tenantId=run.tenant_id,
        tags=run.tags,
        runId=run.id,
        runEnqueuedAt=run.enqueued_at_ms,
        runAttempts=run.attempt,
        retries=1,
        variables=answer.variables,
        customHeaders=headers_of(answer.journal, {ATTEMPT_HEADER: str(run.attempt)}),
        jobLeaseToken="check",
    )


class _ReadOnly:
    """A gateway that only lets a replay read the results of `call_all`, and drops all writes."""

    def __init__(self, client: Client) -> None:
        self._connection = client._connection

    async def call(self, method: Method[Any, Any], request: Any, **options: Any) -> object:
        if not isinstance(request, ReadOutcomesRequest):
            return None
        read = ReadOutcomesRequest(
            job_key=request.job_key, fan_out=request.fan_out, offset=request.offset
        )
        return await self._connection.call(method, read, **options)


async def problem_of(
    client: Client,
    handler: Callable[..., Any],
    wire: ActivatedJob,
    limit: float,
) -> str | None:
    """Return why a worker would stop this job. The replay has `limit` seconds."""

    async def attempt(job: Job[Any]) -> None:
        # Only a mismatch with the journal counts, not how the handler ends after it. Its result is
        # dropped, so that a codec stores nothing.
        with contextlib.suppress(Exception):
            await attempts(handler, None)(job)

    rules = StepRules(only_checks=True)
    replay = outcome_of(
        _ReadOnly(client),
        wire,
        attempt,
        rules=rules,
        read_number=client._read_number,
        codec=client._codec,
    )
    try:
        outcome = await asyncio.wait_for(replay, limit)
    except TimeoutError:
        return f"The replay has not ended within {limit} s. Put what the handler awaits into steps"
    if not isinstance(outcome, Failed):
        return None
    if client._codec is None:
        return outcome.message
    # The worker has redacted the message, and may have encrypted it.
    return await in_own_thread(client._codec.decode_text, outcome.message)
