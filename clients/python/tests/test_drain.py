"""A worker that stops leaves its jobs to the next one."""

import asyncio
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Job, Worker

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._worker.sources import Source
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")

JOBS = 40
"""More than are given back at a time."""


async def until(condition: Callable[[], bool]) -> None:
    for _ in range(3_000):
        if condition():
            return
        await asyncio.sleep(0.01)
    pytest.fail("The condition never held")


@pytest.mark.parametrize("source", ["job-stream", "poll", "push"])
@pytest.mark.usefixtures("patient_calls")
async def test_a_worker_that_stops_strands_no_job(broker: TestBroker, source: Source) -> None:
    first = Worker(broker.client, source=source, max_jobs=1, lease=3_600, backlog_poll=1)
    second = Worker(broker.client)
    stopped = asyncio.Event()
    begun: set[int] = set()

    @first.task("charge-card")
    @second.task("charge-card")
    async def charge_card(job: Job[Any]) -> None:
        begun.add(job.key)
        await stopped.wait()

    async with first:
        # The worker is full, so a push stream has the further jobs in its buffers.
        for _ in range(JOBS):
            await broker.client.create_instance("order")
            await until(lambda: len(begun) == 1)
        asyncio.get_running_loop().call_soon(stopped.set)
        assert await first.drain(60) == ()
    async with second:
        await until(lambda: len(begun) == JOBS)


@pytest.mark.parametrize("source", ["poll", "push"])
async def test_a_busy_type_gets_all_slots_and_no_more(broker: TestBroker, source: Source) -> None:
    first = Worker(broker.client, source=source, max_jobs=3, lease=3_600)
    second, name, may_end = Worker(broker.client), f"busy-{source}", asyncio.Event()
    second.task(name)(lambda _: None)
    first.task("idle")(lambda _: None)

    @first.task(name)
    async def wait(_: Job[Any]) -> None:
        await may_end.wait()

    async with first:
        for _ in range(6):
            await broker.client.enqueue(name)
        await until(lambda: first.metrics().held == 3)
        async with second:
            await until(lambda: second.metrics().types[name].completed == 3)
        may_end.set()
        assert await first.drain(3_600) == ()
