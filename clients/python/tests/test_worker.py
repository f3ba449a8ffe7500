"""Workers and the client with a real broker."""

import asyncio
import threading
from typing import TYPE_CHECKING, Any

import pytest

from millrace import BpmnError, CallNext, Client, Job, MillraceError, RetryableError, Worker
from millrace.testing import make_job

if TYPE_CHECKING:
    from millrace._worker.sources import Source
    from millrace.testing import TestBroker


# The tests share a broker, and the event loop with its client.
pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest.mark.parametrize("source", ["auto", "push", "poll"])
async def test_each_source_brings_jobs(broker: TestBroker, source: Source) -> None:
    worker = Worker(broker.client, source=source, max_jobs=4)

    @worker.task("charge-card")
    async def charge_card(job: Job[Any]) -> dict[str, Any]:
        if job.variables["total"] > 1_000:
            raise BpmnError("CARD_REFUSED")
        return {"charged": job.variables["total"]}

    async with worker:
        done = await asyncio.gather(
            *(broker.client.run_instance("order", {"total": total * 100}) for total in range(20))
        )
        await worker.drain()  # Then the worker has all results.
        types = worker.metrics().types["charge-card"]
    assert [one.variables.get("charged") for one in done[:11]] == [n * 100 for n in range(11)]
    assert not any("charged" in one.variables for one in done[11:])
    assert (types.completed, types.error_thrown) == (11, 9)


@pytest.mark.parametrize("source", ["auto", "push", "poll"])
async def test_a_cancellation_needs_no_renewal(broker: TestBroker, source: Source) -> None:
    worker = Worker(broker.client, source=source, lease=3_600)
    began, stopped = asyncio.Event(), asyncio.Event()

    @worker.task("charge-card")
    async def charge_card(job: Job[Any]) -> None:
        if job.variables["total"] == 0:
            return
        began.set()
        try:
            await asyncio.Event().wait()
        finally:
            stopped.set()

    async with worker:
        # The first job opens the stream of notices.
        await broker.client.run_instance("order", {"total": 0})
        instance = await broker.client.create_instance("order", {"total": 1})
        await began.wait()
        await broker.client.cancel_instance(instance.key)
        await asyncio.wait_for(stopped.wait(), 30)


async def test_a_failed_job_is_tried_again_after_its_backoff(broker: TestBroker) -> None:
    attempts = []
    worker = Worker(broker.client)

    @worker.task("charge-card")
    async def charge_card(job: Job[Any]) -> None:
        attempts.append(job.attempt)
        if len(attempts) == 1:
            raise RetryableError("the bank sleeps", backoff=3_600)

    async with worker:
        instance = await broker.client.create_instance("order", {"total": 1})
        while worker.metrics().types["charge-card"].failed == 0:
            await asyncio.sleep(0.01)
        assert attempts == [1]
        await broker.advance(3_600)
        assert await broker.completed(instance, within=60) == ("ordered", "charge", "paid")
    assert attempts == [1, 2]


async def test_an_outcome_that_is_too_large_fails_only_its_job(broker: TestBroker) -> None:
    large = "x" * 5_000_000
    worker = Worker(broker.client)

    @worker.task("charge-card")
    async def charge_card(job: Job[Any]) -> dict[str, Any]:
        total = job.variables["total"]
        if total == 1:
            return {"large": large}
        if total == 2:
            raise RetryableError(large, retries=0, variables={"large": large})
        if total == 3:
            raise BpmnError("CARD_REFUSED", large, variables={"large": large})
        return {"charged": total}

    async with worker:
        failed = [await broker.client.create_instance("order", {"total": n}) for n in (1, 2, 3)]
        done = await broker.client.run_instance("order", {"total": 12})
        assert done.variables["charged"] == 12
        with pytest.raises(AssertionError, match="exceeds maximum size 4194304: 5000"):
            await broker.completed(failed[0], within=60)
        while (types := worker.metrics().types["charge-card"]).failed < 3:
            await asyncio.sleep(0.01)
        assert (types.completed, types.refused) == (1, 0)


async def test_an_incident_is_told(broker: TestBroker) -> None:
    worker = Worker(broker.client)

    @worker.task("charge-card")
    async def charge_card(_: Job[Any]) -> None:
        raise RetryableError("no such card", retries=0)

    async with worker:
        instance = await broker.client.create_instance("order")
        with pytest.raises(AssertionError, match="incident at 'charge': JOB_NO_RETRIES no such"):
            await broker.completed(instance, within=60)


async def test_interceptors_run_around_the_handler(broker: TestBroker) -> None:
    order: list[str] = []
    worker = Worker(broker.client)

    @worker.interceptor
    async def outer(job: Job[Any], call_next: CallNext) -> Any:
        order.append("outer")
        return {**(await call_next(job) or {}), "by": "outer"}

    async def inner(job: Job[Any], call_next: CallNext) -> Any:
        order.append("inner")
        return await call_next(job)

    @worker.task("charge-card", interceptors=[inner])
    def charge_card(job: Job[Any]) -> dict[str, Any]:
        order.append("handler")
        return {"thread": threading.current_thread().name, "type": job.type}

    async with worker:
        done = await broker.client.run_instance("order")
    assert order == ["outer", "inner", "handler"]
    expected = {"by": "outer", "thread": "millrace-handler", "type": "charge-card"}
    assert done.variables == expected


async def test_the_drain_gives_back_what_takes_too_long(broker: TestBroker) -> None:
    began = asyncio.Event()
    worker = Worker(broker.client, drain_timeout=0.1)

    @worker.task("charge-card")
    async def charge_card(_: Job[Any]) -> None:
        began.set()
        # With the default drain_timeout, this handler would complete the job.
        await asyncio.sleep(8)

    async with worker:
        instance = await broker.client.create_instance("order")
        await began.wait()
        assert await worker.drain() == ()

    second = Worker(broker.client)
    retries = []

    @second.task("charge-card")
    async def charge_again(job: Job[Any]) -> None:
        retries.append(job.retries)

    async with second:
        await broker.completed(instance, within=60)
    assert retries == [3]


async def test_a_handler_that_takes_too_long_fails(broker: TestBroker) -> None:
    worker = Worker(broker.client)

    @worker.task("charge-card", timeout=0.05, backoff=0)
    async def charge_card(job: Job[Any]) -> None:
        if job.attempt == 1:
            await asyncio.sleep(60)

    async with worker:
        await broker.completed(await broker.client.create_instance("order"), within=60)
        await worker.drain()
        assert worker.metrics().types["charge-card"].failed == 1


async def test_errors_say_what_to_do(broker: TestBroker) -> None:
    with pytest.raises(MillraceError) as caught:
        await broker.client.cancel_instance(1)
    assert (caught.value.code, caught.value.retryable) == ("UNAVAILABLE", True)
    with pytest.raises(MillraceError) as caught:
        await broker.client.create_instance("nothing")
    assert (caught.value.code, caught.value.retryable) == ("NOT_FOUND", False)
    async with Client("127.0.0.1:1", deadline=0.3) as nobody:
        with pytest.raises(MillraceError, match="Expected to reach a gateway") as caught:
            await nobody.topology()
    assert (caught.value.code, caught.value.not_written) == ("UNAVAILABLE", True)
    with pytest.raises(MillraceError) as caught:
        await nobody.topology()
    assert caught.value.code == "CLOSED"


async def test_a_request_id_makes_a_creation_safe_to_repeat(broker: TestBroker) -> None:
    first = await broker.client.create_instance("order", request_id="7")
    assert await broker.client.create_instance("order", request_id="7") == first
    second = await broker.client.create_instance("order", request_id="8")
    assert second != first
    for instance in (first, second):
        await broker.client.cancel_instance(instance.key)


async def test_a_handler_can_be_called_without_a_broker() -> None:
    worker = Worker()

    @worker.task("charge-card")
    async def charge_card(job: Job[Any]) -> dict[str, Any]:
        return {"charged": job.variables["total"], "in": job.headers["currency"]}

    job = make_job({"total": 12}, headers={"currency": "EUR"})
    assert await charge_card(job) == {"charged": 12, "in": "EUR"}


async def test_mistakes_in_a_declaration_are_refused() -> None:
    worker = Worker()
    worker.task("a")(lambda _: None)
    with pytest.raises(ValueError, match="has two"):
        worker.task("a")
    with pytest.raises(ValueError, match="blank"):
        worker.task(" ")
    with pytest.raises(ValueError, match="at least 1"):
        Worker(max_jobs=0)
    with pytest.raises(ValueError, match="max_lost_leases"):
        Worker(max_lost_leases=-1)
    with pytest.raises(ValueError, match="max_lost_leases"):
        worker.task("b", max_lost_leases=2**32)
    with pytest.raises(ValueError, match=r"fetch to be one name or a list, such as \['a', 'b'\]"):
        worker.task("b", fetch="a, b")


async def test_a_string_is_one_name() -> None:
    assert Worker(tenant_ids="north")._tenant_ids == ("north",)
    assert list(make_job(tags="urgent").tags) == ["urgent"]
