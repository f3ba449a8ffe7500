"""The edition sets the defaults at every entrance, and an explicit option wins."""

import json
from datetime import timedelta
from typing import Any

import pytest

from millrace import (
    Client,
    Job,
    JobDefinition,
    MillraceError,
    NewJob,
    RunId,
    StepFailedError,
    Worker,
)
from millrace.jobs import request_of
from millrace.outbox import Outbox
lazy from millrace.testing import TestBroker

BAD = JobDefinition[Any, Any]("bad", attempts=1)
WATCHED = JobDefinition[Any, Any]("bad", attempts=1, on_exhausted="incident")


async def end_of(client: Client, key: int) -> str:
    with pytest.raises(MillraceError, match="division by zero") as caught:
        await client.result(key)
    return "incident" if caught.value.incident else "failed"


async def parent(job: Job[Any]) -> dict[str, Any]:
    keys = [await job.enqueue("a", BAD, {}), await job.enqueue("b", WATCHED, {})]
    with pytest.raises(StepFailedError):
        await job.call("child", BAD, {})
    return {"keys": keys}


async def loop(job: Job[Any]) -> None:
    for _ in range(2):
        await job.step("same", lambda _: 1)


async def test_the_callers_edition_decides(broker: TestBroker) -> None:
    worker = Worker(broker.client, edition=2027)
    worker.task("bad")(lambda job: 1 / 0)
    worker.task("parent")(parent)
    async with worker, Client(broker.address, edition=2027) as client:
        await client.schedules.set("nightly", job=BAD, every=86_400)
        stored = (await client.api.get_schedule("nightly")).schedule.settings
        assert stored.wait_when_suspended is True
        runs: list[Any] = [
            await client.enqueue(BAD, {}),
            *await client.enqueue_all([NewJob("bad", attempts=1)]),
            await client.runs.send(RunId(BAD, "a"), "hello", or_enqueue={}),
            await client.schedules.run("nightly"),
            await client.enqueue(WATCHED, {}),
            await broker.client.enqueue(BAD, {}),
        ]
        assert [await end_of(client, run.key) for run in runs] == ["failed"] * 4 + ["incident"] * 2
        result = await client.result(await broker.client.enqueue("parent"))
        assert [await end_of(client, key) for key in result["keys"]] == ["failed", "incident"]

        inheriting = Worker(client)
        inheriting.task("loop")(loop)
        async with inheriting:
            with pytest.raises(MillraceError, match="same"):
                await client.result(await client.enqueue("loop"))


def test_the_environment_sets_it_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MILLRACE_EDITION", "2027")
    box = Outbox(lambda values: json.loads(values[-1]).get("onExhausted"))
    assert [box.enqueue(BAD), box.enqueue(WATCHED)] == ["fail", None]
    monkeypatch.setenv("MILLRACE_EDITION", "2030")
    with pytest.raises(MillraceError, match="MILLRACE_EDITION to be 2027, but got '2030'"):
        Client()


@pytest.mark.parametrize(
    ("options", "edition", "sent"),
    [
        ({"debounce": 1}, 2027, ("after", None)),
        ({"if_exists": "after"}, 2027, ("after", timedelta(0))),
        ({"if_exists": "replace"}, 2027, ("replace", None)),
        ({"debounce": 1}, None, (None, None)),
        ({"if_exists": "after"}, None, ("after", None)),
    ],
)
def test_the_edition_lets_the_latest_call_win(options: Any, edition: Any, sent: object) -> None:
    request = request_of(NewJob("poll", id="a", **options), edition)
    assert (request.if_exists, request.debounce_max) == sent


@pytest.mark.parametrize("edition", [2027, None])
def test_a_job_and_a_row_tell_the_edition(edition: Any) -> None:
    options = request_of(NewJob(WATCHED), edition).options
    assert options is not None
    assert options.edition == edition
    assert (
        Outbox(lambda values: json.loads(values[-1]).get("edition"), edition).enqueue("a")
        == edition
    )


async def test_a_failed_run_takes_a_message(broker: TestBroker) -> None:
    worker = Worker(broker.client)
    worker.task("bad")(lambda job: 1 / 0)
    async with worker, Client(broker.address, edition=2027) as client:
        run = await client.enqueue(BAD, {}, id="a")
        assert await end_of(client, run.key) == "failed"
        sent = await client.runs.send(RunId(BAD, "a"), "hello", or_enqueue={})
        assert (sent.key, sent.enqueued) == (run.key, False)
        assert (await broker.client.runs.send(RunId(BAD, "a"), "hello", or_enqueue={})).enqueued
