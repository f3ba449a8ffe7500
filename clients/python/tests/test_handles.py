"""What one call returns, the next accepts, with its types and digits. Errors say what to do."""

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Client, Job, JobDefinition, MillraceError, RunId, SyncClient, Worker
from millrace.api import RunFilter
from millrace.testing import run_handler

if TYPE_CHECKING:
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")
LONG = Decimal("12345678901234567890.1234567890")


@dataclass
class Refund:
    """A declared result."""

    total: Decimal


async def test_numbers_keep_their_digits(broker: TestBroker) -> None:
    worker = Worker(broker.client)
    worker.task("digits")(lambda job: {"text": str(job.variables["n"]), "n": LONG})
    async with worker, Client(broker.address, tls=False) as client:
        run = await client.enqueue("digits", {"n": LONG})
        result = await client.result(run)
    assert (result["text"], str(result["n"])) == (str(LONG), str(LONG))
    cases: list[tuple[dict[str, Any], object]] = [
        ({}, LONG),
        ({"exact_numbers": False}, float(LONG)),
    ]
    for options, expected in cases:
        with SyncClient(broker.address, tls=False, **options) as blocking:
            assert str(blocking.result(run)["n"]) == str(expected)


async def test_a_run_keeps_its_result_type(broker: TestBroker) -> None:
    refund, expected = JobDefinition[Any, Refund]("refund"), Refund(Decimal("19.90"))
    async with Client(broker.address, tls=False) as client:
        worker, named = Worker(client), RunId(refund, "a")
        worker.task(refund)(lambda job: expected)
        run = await client.enqueue(refund, {}, id="a", delay=3_600)
        runs: list[Any] = [await client.runs.send(named, "note"), await client.runs.retry(run)]
        async with worker:
            assert await client.result(run) == expected
            runs += [await client.runs.get(named), await client.runs.get(runs[1])]
            runs += [one async for one in client.runs.list(refund)]
            assert [await client.result(one) for one in runs] == [expected] * 5
            answer = await client.api.retry_run_with(runs[2], input={})
            assert await client.result(answer) == {"total": 19.9}


async def test_run_handler_gives_what_a_caller_gets() -> None:
    async def total(job: Job[Any]) -> Any:
        return await job.call("total", JobDefinition[Any, Decimal]("total"), {})

    values: list[object] = [False, None, {}, {"value": 1}, [1]]
    for value in values:
        assert repr(await run_handler(lambda job, it=value: it)) == repr(value)
    Worker().task(JobDefinition[Any, Decimal]("outer"))(total)
    result = await run_handler(total, on_call=lambda *_: Decimal("19.90"))
    assert repr(result) == "Decimal('19.90')"


async def test_a_call_in_run_handler_has_its_declared_type() -> None:
    async def handler(job: Job[Any]) -> str:
        total = JobDefinition[Any, Decimal | None]("total")
        return repr([await job.call("one", total, {}), *await job.call_all("all", total, [{}])])

    for value in (Decimal("19.90"), None):
        result = await run_handler(handler, on_call=lambda *_, it=value: it)
        assert result == repr([value, value])


async def test_errors_have_cause_and_remedy(broker: TestBroker) -> None:
    definition: Any = JobDefinition("a")
    text: Any = "4"
    with pytest.raises(MillraceError, match=r"JobDefinition is no text.*`type`"):
        await broker.client.api.list_runs(filter=RunFilter(tags=[definition]))
    with pytest.raises(MillraceError, match=r"int\("):
        await broker.client.runs.get(text)
    for name in ("max_jobs", "lease", "long_poll", "backlog_poll", "drain_timeout"):
        with pytest.raises(TypeError, match=f"{name} to be a number.*'4'"):
            Worker(**{name: text})
