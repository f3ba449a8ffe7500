"""The generated calls."""

import asyncio
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Client, MillraceError, RunId, api
from millrace._caller import Call
from millrace._contract.millrace.v1 import runs_pb2
from millrace.codec import Codec, Encrypt, FolderKeys

if TYPE_CHECKING:
    from pathlib import Path

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


def answering(client: Client, answer: object = None) -> list[Any]:
    """Answer all calls in place of a broker. Return their requests."""
    requests = []

    async def call(method: Any, request: object, **_: object) -> object:
        requests.append(request)
        return answer or method.answer()

    client._connection.call = call  # type: ignore[assignment, method-assign]
    return requests


async def test_pages_times_and_enums(broker: TestBroker) -> None:
    calls, due = broker.client.api, datetime(2200, 1, 1, tzinfo=UTC)
    options = api.JobOptions(backoff_from=timedelta(seconds=2))
    for id in "abcde":
        await calls.enqueue_job("paged", id=id, at=due, options=options)
    wanted = api.RunFilter(types=["paged"], states=["delayed"])
    runs = [run async for run in calls.iter_runs(filter=wanted, page_size=2)]
    assert [(run.id, run.due_at, run.ended_at) for run in runs] == [
        (id, due, None) for id in "edcba"
    ]
    assert (await calls.cancel_runs(wanted)).count == 5
    assert await broker.client.runs.get(RunId("paged", "z")) is None


async def test_an_empty_list_does_not_widen_a_bulk_call(broker: TestBroker) -> None:
    run = await broker.client.enqueue("wide", tags=["org:1"], delay=3600)
    wide = api.RunFilter(types=["wide"], tags=[])
    async with Client(broker.address) as client:
        for call in (client.api.cancel_runs_all, client.api.retry_runs_all):
            with pytest.raises(MillraceError, match="at least one value in 'tags'"):
                await call(filter=wide)
        assert (await client.api.count_runs(filter=wide)).delayed == 1
    empties: list[Any] = [[], (), None, set(), iter([]), ""]
    for tags in empties:
        with pytest.raises(MillraceError, match="at least one value in 'tags'"):
            await broker.client.api.delete_runs_all(api.RunFilter(types=["wide"], tags=tags))
    with pytest.raises(MillraceError, match="at least one value in 'queue'"):
        await broker.client.api.cancel_runs_all(api.RunFilter(types=["wide"], queue=None))
    assert await broker.client.runs.get(run) is not None


async def test_nested_variables_pass_the_codec(broker: TestBroker, tmp_path: Path) -> None:
    encrypt = Encrypt(variables=["iban"], subject="owner", keys=FolderKeys(tmp_path), texts=True)
    iban = "DE89370400440532013000"
    given = {"owner": 7, "iban": iban}
    async with Client(broker.address, codec=Codec(encrypt=encrypt)) as client:
        await client.api.enqueue_jobs([api.EnqueueJobRequest(type="pay", id="a", variables=given)])
        ref = api.RunRef(type="pay", id="a")
        opened, sealed = [(await one.api.get_run(ref)).run for one in (client, broker.client)]
        assert opened is not None
        assert opened.input == given
        assert iban not in repr(sealed)
        with pytest.raises(MillraceError, match="no sealed value"):
            await client.api.correlate_message("paid", correlation_key=iban, variables=given)


async def test_a_search_by_a_variable(broker: TestBroker) -> None:
    client = broker.client
    keys = [(await client.create_instance("order", {"city": one})).key for one in ("Ulm", "a:b")]
    wanted = api.ProcessInstanceFilter(variables=[api.VariableMatch(name="city", value="a:b")])

    async def found() -> list[int]:
        while not (items := (await client.api.search_process_instances(filter=wanted)).items):
            await asyncio.sleep(0.05)
        return [one.process_instance_key for one in items]

    assert await asyncio.wait_for(found(), 30) == keys[1:]


async def test_the_tenant_and_the_request_id_are_filled() -> None:
    requests = answering(client := Client("127.0.0.1:1", tenant_id="acme"))
    await client.api.count_runs()
    await client.api.send_to_run(api.RunRef(key=1, tenant_id="other"), "stop")
    count, send = requests
    assert (count.filter.tenant_id, send.ref.tenant_id) == ("acme", "other")
    assert send.request_id
    assert not send.HasField("or_enqueue")


async def test_a_state_of_a_newer_broker_is_unknown() -> None:
    answering(client := Client("127.0.0.1:1"), runs_pb2.RetryRunResponse(run={"state": 99}))
    assert (await client.runs.retry(1)).state == "unknown"


async def test_every_call_fits_its_messages() -> None:
    answering(client := Client("127.0.0.1:1"))
    calls = [one for one in vars(api).values() if isinstance(one, Call)]
    assert len(calls) > 60
    for call in calls:
        assert all(hasattr(call.method.request(), one.wire_name) for one in call.parameters)
        await client._caller.call(call, *[None] * len(call.parameters))


@pytest.mark.parametrize(
    ("option", "problem"),
    [
        ({"if_exists": "overwrite"}, "if_exists.*'overwrite' is none of .*replace"),
        ({"delay": "5s"}, "delay.*neither seconds nor a timedelta"),
        ({"at": datetime(2030, 1, 1)}, "at to be a datetime with a zone"),
        ({"options": {"attempts": 1}}, r"dict is no millrace\.api\.JobOptions"),
        ({"id": 7}, "a valid id"),
    ],
)
async def test_a_wrong_argument_is_named(option: dict[str, Any], problem: str) -> None:
    requests = answering(client := Client("127.0.0.1:1"))
    with pytest.raises(MillraceError, match=f"INVALID_ARGUMENT.*{problem}"):
        await client.api.enqueue_job("pay", **option)
    assert requests == []


async def test_dates_and_names_are_given_as_results_show_them() -> None:
    client = Client("127.0.0.1:1")
    requests, due = answering(client), datetime(2030, 1, 2, tzinfo=UTC)
    await client.api.update_user_task(1, api.JobResultCorrections(due_date=due, follow_up_date=""))
    await client.api.search_jobs(sort=[api.SortField(field=one) for one in ("job_key", "jobKey")])
    assert requests[0].changes.dueDate == "2030-01-02T00:00:00.000+00:00"
    assert [one.field for one in requests[1].sort] == ["jobKey"] * 2
