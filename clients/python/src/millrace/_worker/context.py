"""What all job sources of a worker share. A source fetches jobs: by a stream or by polls.

It may request only as many jobs as it has "credits", the worker's free concurrency slots.
"""

import asyncio
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from millrace._worker.stop import Stop

if TYPE_CHECKING:
    from collections.abc import Coroutine, Iterable, Sequence

    from millrace._connection import Connection
    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._worker.cancel_watch import CancelWatch
    from millrace._worker.credit import Demand
    from millrace._worker.health import Health
    from millrace._worker.held import JobType
    from millrace._worker.runner import Runner

STABLE_MIN = 1.0
"""A stream that was open for so long resets the backoff, in seconds."""
OPEN_FOR_LONG = 30.0
"""The end of a stream that was open for so long is no sign of a fault, in seconds.

Proxies end such streams, some of them also busy ones.
"""


async def together(runs: Iterable[Coroutine[Any, Any, bool]]) -> list[bool]:
    """Run sources side by side. When one of them crashes, all end."""
    tasks = [asyncio.create_task(run) for run in runs]
    try:
        return await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()


@dataclass(frozen=True)
class SourceContext:
    """What a source works with. It ends soon after `stop`. Times are in seconds."""

    connection: Connection
    health: Health
    runner: Runner
    worker: str
    """Name of the worker, which the broker writes into each lease."""
    long_poll: float
    backlog_poll: float
    stop: Stop = field(default_factory=Stop)
    cancel_watch: CancelWatch | None = None
    """None when the source itself brings the notices of cancelled jobs."""
    session_wait: float | None = None
    """If set, the job stream is emulated by long polls of this length, or with 0 by push."""

    def with_own_stop(self) -> SourceContext:
        """Return the same with another `stop`."""
        return replace(self, stop=Stop())

    async def until_wanted(self, job_type: JobType, stop: Stop) -> bool:
        """Wait while a job type is paused or its circuit is open. Return False after `stop`."""
        while job_type.gate.is_closed and not stop.is_set:
            self.health.unserved.pop(job_type.name, None)
            changed = asyncio.Event()
            with stop.calling(changed.set), job_type.gate.watched(changed.set):
                await changed.wait()
        return not stop.is_set

    def deliver(self, job_type: JobType, demand: Demand, jobs: Sequence[ActivatedJob]) -> None:
        """Begin the jobs that have a credit, and give back the others."""
        # Only a broker that gives lease tokens can send notices of cancelled jobs.
        if self.cancel_watch is not None and jobs and jobs[0].jobLeaseToken:
            self.cancel_watch.add(job_type)
        expected = demand.receive(len(jobs), job_type.credits)
        if expected == len(jobs):
            self.runner.deliver(job_type, jobs)
        else:
            self.runner.deliver(job_type, jobs[:expected])
            self.runner.give_back(job_type, jobs[expected:])
