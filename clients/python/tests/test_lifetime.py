"""A handler runs for as long as it needs, and the log tells what that costs."""

import asyncio
from typing import TYPE_CHECKING, Any

import pytest
from runner_setup import until

from millrace import Job, Worker

if TYPE_CHECKING:
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


def logged(caplog: pytest.LogCaptureFixture, code: str) -> list[dict[str, Any]]:
    return [vars(line) for line in caplog.records if vars(line).get("code") == code]


async def test_a_lease_is_renewed_after_hours_with_one_warning(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    worker = Worker(broker.client, lease=1.5)

    @worker.task("long")
    async def long(job: Job[Any]) -> int:
        job._lease._held.arrived -= 24 * 3_600  # type: ignore[attr-defined]
        await until(lambda: worker.metrics().types["long"].renewals >= 2)
        return job.attempt

    async with worker:
        run = await broker.client.enqueue("long")
        assert await broker.client.result(run, timeout=30) == 1
    assert [line["job_key"] > 0 for line in logged(caplog, "worker-job-long-running")] == [True]


async def test_a_drain_names_the_jobs_that_it_cuts_off(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    worker, keys = Worker(broker.client, drain_timeout=0.1), []

    @worker.task("cut")
    async def cut(job: Job[Any]) -> None:
        keys.append(job.key)
        await asyncio.Event().wait()

    async with worker:
        await broker.client.enqueue("cut")
        await until(lambda: keys)
    (line,) = logged(caplog, "worker-drain-cut-off")
    assert (line["deadline_ms"], line["count"], line["jobs"]) == (100, 1, f"cut {keys[0]}")
