"""A result has its declared type, and amounts keep their scale."""

import json
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any, assert_type

import pytest
from conftest import ROOT
from pydantic import BaseModel, ConfigDict
from runner_setup import until

from millrace import Client, Job, JobDefinition, MillraceError, Worker, api
from millrace._json import dump_value, dump_variables, load_variables
from millrace._models import to_model
from millrace._results import as_declared, as_stored
from millrace._values import as_variables
from millrace.testing import check_replay, run_handler

if TYPE_CHECKING:
    from millrace.testing import TestBroker

CASES = json.loads((ROOT / "proto/result-cases.json").read_text())["cases"]


class Receipt(BaseModel):
    """All fields have defaults, so an empty object fits."""

    total: Decimal | None = None
    parts: list[Decimal] = []
    other: Any = None


class StrictReceipt(Receipt):
    """Pydantic reads it from JSON text."""

    model_config = ConfigDict(strict=True)


@dataclass
class Refund:
    """An amount without Pydantic."""

    total: Decimal


@pytest.mark.parametrize("case", CASES, ids=[case["name"] for case in CASES])
def test_shared_cases(case: dict[str, str]) -> None:
    result = load_variables(f'{{"":{case["result"]}}}')[""]
    assert dump_variables(as_stored(result)) == case["recorded"]
    assert (dump_variables(as_variables(result)) or "{}") == case["plain"]
    for stored, expected in (("recorded", "result"), ("plain", "plain")):
        assert dump_value(as_declared(None, load_variables(case[stored]))) == case[expected]


@pytest.mark.parametrize("model", [Receipt, StrictReceipt])
def test_only_amounts_get_the_scale(model: type[Receipt]) -> None:
    text = '{"total":19.90,"parts":[100.00],"other":0.50}'
    read: Any = to_model(model, load_variables(text))
    assert (str(read.total), str(read.parts[0]), type(read.other)) == ("19.90", "100.00", float)
    assert repr(to_model(Refund, load_variables(text))) == "Refund(total=Decimal('19.90'))"


def test_the_result_of_an_old_run_gets_its_declared_type() -> None:
    amount = JobDefinition[Any, Decimal | None]("amount")
    assert [as_declared(amount, one) for one in ({"value": 2}, {})] == [Decimal(2), None]


@pytest.mark.asyncio(loop_scope="module")
async def test_the_test_kit_gives_a_call_its_declared_type() -> None:
    async def refund(job: Job[Any]) -> Decimal:
        result: Refund = await job.call("refund", JobDefinition[Any, Refund]("refund"), {})
        return result.total

    assert await run_handler(refund, on_call=lambda *_: Refund(Decimal(2))) == 2


@pytest.mark.asyncio(loop_scope="module")
async def test_results_and_calls_have_their_declared_type(broker: TestBroker) -> None:
    receipt = JobDefinition[Any, Receipt | None]("echo")
    async with Client(broker.address, tls=False) as client:
        worker, seen = Worker(client), list[Any]()
        worker.task("echo")(lambda job: job.variables["result"])

        @worker.task("caller")
        async def caller(job: Job[Any]) -> None:
            nothing = await job.call("one", receipt, {"result": None})
            [empty] = await job.call_all("all", receipt, [{"result": {}}])
            await job.step(repr((nothing, empty)), lambda: seen.append((nothing, empty)))
            await job.sleep("rest", timedelta(days=1))

        async with worker:
            for definition, result in (
                (receipt, Receipt(total=Decimal("19.90"))),
                (receipt, None),
                (JobDefinition[Any, Decimal]("echo"), Decimal("100.00")),
                (JobDefinition[Any, timedelta]("echo"), timedelta(seconds=90)),
                (JobDefinition("echo"), False),
            ):
                run = await client.enqueue(definition, {"result": result})
                assert repr(await client.result(run)) == repr(result)
            assert await client.result(run.key) is False
            assert getattr(await broker.client.runs.get(run), "result", None) == {"value": False}
            with pytest.raises(MillraceError, match=r"MALFORMED_ANSWER.*result"):
                await client.result(await client.enqueue(receipt, {"result": 5}))
            earlier = await client.api.enqueue_job(
                "echo", variables={"result": 5}, options=api.JobOptions(edition=0)
            )
            await client.result(earlier.process_instance_key)
            assert (await client.api.get_result(earlier.process_instance_key)).result == {
                "value": 5
            }
            await client.enqueue("caller")
            await until(lambda: seen)
        assert seen == [(None, Receipt())]
        check = await check_replay(client, "caller", caller)
        assert (check.checked, check.departures) == (1, ())


class Scan(BaseModel):
    """JSON has none of its types."""

    image: bytes
    took: timedelta
    price: Decimal


SCAN = Scan(image=b"\xff\x00", took=timedelta(seconds=90), price=Decimal("19.90"))
LONG = Decimal("12345678901234567890.1234567890")


@pytest.mark.asyncio(loop_scope="module")
async def test_values_of_steps_and_messages_are_read_as_a_type(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> str:
        values = [await job.step("scan", lambda: SCAN), await job.step("long", lambda: LONG)]
        await job.sleep("replay", 0)
        message = await job.receive("scan")
        assert message is not None
        with pytest.raises(MillraceError, match=r"MALFORMED_ANSWER.*value.image"):
            job.read(Scan, {})
        sent: Scan = job.read(Scan, message.data)
        return repr([job.read(Scan | None, values[0]), job.read(Decimal, values[1]), sent])

    async with Client(broker.address, tls=False) as client:
        worker = Worker(client)
        worker.task("typed")(handler)
        async with worker:
            run = await client.enqueue("typed", attempts=1)
            await client.runs.send(run, "scan", SCAN)
            assert await client.result(run) == repr([SCAN, LONG, SCAN])


async def test_run_handler_has_the_types_of_a_definition() -> None:
    def price(scan: Scan) -> Decimal:
        return scan.price

    priced = JobDefinition[Scan, Decimal]("price")
    result = await run_handler(price, SCAN, job=priced)
    assert repr(assert_type(result, Decimal)) == repr(SCAN.price)
    is_free = JobDefinition[dict[str, int], bool]("is-free")
    assert await run_handler(lambda job: False, {}, job=is_free) is False
