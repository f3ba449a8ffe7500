"""A runner whose calls are answered by the test."""

import asyncio
import functools
from typing import TYPE_CHECKING, Any

from millrace import Client, MillraceError
from millrace._contract.gateway.gateway_pb2 import ActivatedJob
from millrace._numbers import read_exactly
from millrace._worker.attempt import attempts
from millrace._worker.credit import CreditPool, Demand, JobTypeCredits
from millrace._worker.health import Health
from millrace._worker.held import JobType
from millrace._worker.interceptors import intercept
from millrace._worker.log import FailureLimit
from millrace._worker.metrics import TypeMetrics
from millrace._worker.outcome import default_backoff
from millrace._worker.runner import Runner

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from millrace import Interceptor

UNREACHED = MillraceError("UNAVAILABLE", "no connection", not_written=True)


class Setup:
    """A runner whose calls are answered by the test, with one job in hand."""

    def __init__(
        self,
        handler: Callable[..., object],
        *interceptors: Interceptor,
        timeout: float | None = None,
        lease: float = 600.0,
        fetch: Sequence[str] = (),
    ) -> None:
        steps = attempts(handler, timeout)
        for interceptor in reversed(interceptors):
            steps = functools.partial(intercept, interceptor, steps)
        self.requests: list[Any] = []
        self.calls: list[str] = []
        self.answers: list[str] = []
        self.is_away = False
        client = Client("127.0.0.1:1")
        client._connection.call = self._call  # type: ignore[assignment, method-assign]
        self.health = Health()
        self.runner = Runner(client._connection, self.health)
        self.pool = CreditPool(4)
        self.demand = Demand(JobTypeCredits(self.pool, 4))
        self.job_type = JobType(
            name="work",
            handler=steps,
            credits=self.demand.credits,
            metrics=TypeMetrics(),
            failures=FailureLimit(),
            lease=lease,
            renews=True,
            lifetime_max=60.0,
            backoff=default_backoff,
            fetch=tuple(fetch),
            tenant_ids=(),
            lost_leases_max=5,
            read_number=read_exactly,
        )

    async def _call(self, method: Any, request: Any, **_: Any) -> None:
        self.requests.append(request)
        self.calls.append(method.path.rsplit("/", 1)[1])
        if self.is_away:
            raise UNREACHED
        if self.answers and (code := self.answers.pop(0)) != "OK":
            raise MillraceError(code, "said the test")

    async def deliver(self, key: int = 1, **fields: Any) -> None:
        """Let a job arrive."""
        if self.demand.requested == 0:
            await self.demand.take(4)
        self.demand.receive(1)
        job = ActivatedJob(key=key, type="work", retries=3, **fields)
        self.runner.deliver(self.job_type, [job])

    async def settled(self) -> TypeMetrics:
        """Wait until the job is settled and its credit is free."""
        await self.runner.settled(30)
        assert self.runner.held == {}
        assert self.pool.held == 0
        return self.job_type.metrics


async def until(condition: Callable[[], object]) -> None:
    async def poll() -> None:
        while not condition():
            await asyncio.sleep(0.01)

    await asyncio.wait_for(poll(), 30)
