"""Runs one job through the real worker's `Runner` for a test, with a fake gateway."""

import asyncio
import base64
import json
import math
from typing import TYPE_CHECKING, Any, Protocol, cast

from millrace._json import JOURNAL_HEADER
from millrace._worker.credit import CreditPool, JobTypeCredits
from millrace._worker.health import Health
from millrace._worker.held import JobType
from millrace._worker.log import FailureLimit
from millrace._worker.metrics import TypeMetrics
from millrace._worker.outcome import default_backoff
from millrace._worker.runner import Runner

if TYPE_CHECKING:
    from millrace._connection import Connection, Method
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._contract.millrace.v1.journal_pb2 import JournalState
    from millrace._numbers import ReadNumber
    from millrace._steps.rules import StepRules
    from millrace._worker.outcome import Outcome
    from millrace.codec import Codec
    from millrace.worker import CallNext


class Gateway(Protocol):
    """The part of a connection that a runner needs."""

    async def call(self, method: Method[Any, Any], request: Any, **options: Any) -> object:
        """Answer a request."""


class _Unlogged(FailureLimit):
    def permits(self) -> None:
        """Leave each failure to the caller."""


def headers_of(journal: JournalState, others: dict[str, str]) -> str:
    """Return the headers of a job with this journal."""
    text = base64.b64encode(journal.SerializeToString()).decode()
    return json.dumps({**others, JOURNAL_HEADER: text} if text else others)


async def outcome_of(
    gateway: Gateway,
    wire: ActivatedJob,
    attempt: CallNext,
    *,
    rules: StepRules,
    read_number: ReadNumber,
    codec: Codec | None = None,
) -> Outcome | None:
    """Run one delivery of a job to its end."""
    credits, settled = JobTypeCredits(CreditPool(1), 1), asyncio.Event()
    credits.held = credits.pool.held = 1
    credits.on_release = settled.set
    job_type = JobType(
        name=wire.type,
        handler=attempt if codec is None else codec._around(attempt, ())[0],
        credits=credits,
        metrics=TypeMetrics(),
        failures=_Unlogged(),
        lease=math.inf,
        renews=False,
        lifetime_max=math.inf,
        backoff=default_backoff,
        fetch=(),
        tenant_ids=(),
        lost_leases_max=0,
        read_number=read_number,
        sends_logs=False,
        has_codec=codec is not None,
        steps=rules,
    )
    runner = Runner(cast("Connection", gateway), Health())
    held = runner.begin(job_type, wire, runner.now())
    try:
        await settled.wait()
    finally:
        runner.is_draining = True
        await runner.abort()
    return held.outcome
