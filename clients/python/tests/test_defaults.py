"""The defaults hold at every entrance, and an explicit option wins."""

import json
import sqlite3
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
    SyncClient,
    Worker,
    api,
)
from millrace._caller import filled
from millrace._contract.millrace.v1 import jobs_pb2
from millrace.jobs import request_of
from millrace.outbox import Outbox, outbox
from millrace.testing import TestBroker, run_handler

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


async def test_a_run_fails_after_its_last_attempt(broker: TestBroker) -> None:
    client, worker = broker.client, Worker(broker.client)
    worker.task("bad")(lambda job: 1 / 0)
    worker.task("parent")(parent)
    async with worker:
        await client.schedules.set("nightly", job=BAD, every=86_400)
        stored = (await client.api.get_schedule("nightly")).schedule.settings
        assert stored.wait_when_suspended is True
        runs: list[Any] = [
            await client.enqueue(BAD, {}),
            *await client.enqueue_all([NewJob("bad", attempts=1)]),
            await client.runs.send(RunId(BAD, "a"), "hello", or_enqueue={}),
            await client.schedules.run("nightly"),
            await client.enqueue(WATCHED, {}),
        ]
        assert [await end_of(client, run.key) for run in runs] == ["failed"] * 4 + ["incident"]
        for fails, end in ((None, "failed"), (False, "incident")):
            options = api.JobOptions(attempts=1, fail_when_exhausted=fails)
            made = await client.api.enqueue_job("bad", options=options)
            assert await end_of(client, made.process_instance_key) == end
        result = await client.result(await broker.client.enqueue("parent"))
        assert [await end_of(client, key) for key in result["keys"]] == ["failed", "incident"]


@pytest.mark.parametrize(
    ("options", "sent"),
    [
        ({"debounce": 1}, ("after", None)),
        ({"if_exists": "after"}, ("after", timedelta(0))),
        ({"if_exists": "replace"}, ("replace", None)),
    ],
)
def test_the_latest_call_wins(options: Any, sent: object) -> None:
    request = request_of(NewJob("poll", id="a", **options))
    assert (request.if_exists, request.debounce_max) == sent


async def test_a_failed_run_takes_a_message(broker: TestBroker) -> None:
    client, worker = broker.client, Worker(broker.client)
    worker.task("bad")(lambda job: 1 / 0)
    async with worker:
        run = await client.enqueue(BAD, {}, id="a")
        assert await end_of(client, run.key) == "failed"
        sent = await client.runs.send(RunId(BAD, "a"), "hello", or_enqueue={})
        assert (sent.key, sent.enqueued) == (run.key, False)


async def test_generated_calls_send_the_defaults() -> None:
    caller = Client()._caller
    job = await caller.request(api._CALL_ENQUEUE_JOB, type="a")
    assert (job.options.fail_when_exhausted, job.options.edition) == (True, 2027)
    of_job, of_process = api.ScheduleSettings(job_type="a"), api.ScheduleSettings(process_id="a")
    for given, has_options in (of_job, True), (of_process, False):
        schedule = await caller.request(api._CALL_SET_SCHEDULE, id="a", settings=given)
        assert schedule.settings.HasField("job_options") is has_options
        assert schedule.settings.job_options.fail_when_exhausted is has_options


async def test_options_that_were_read_are_sent_back_unchanged() -> None:
    read = await Client()._caller._read(api._JOB_OPTIONS, jobs_pb2.JobOptions())
    sent = filled(jobs_pb2.JobOptions(), api._JOB_OPTIONS, read)
    assert sent == jobs_pb2.JobOptions(fail_when_exhausted=False, edition=0)


def test_a_row_has_its_format_and_its_end() -> None:
    box = Outbox(lambda values: json.loads(values[-1]))
    assert box.enqueue(BAD) == {"attempts": 1, "onExhausted": "fail", "edition": 2027}
    assert box.enqueue(WATCHED) == {"attempts": 1, "edition": 2027}


async def test_options_without_an_effect_are_accepted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MILLRACE_EDITION", "2030")
    Worker(Client(edition=2027), edition=2027, steps="strict")
    SyncClient(edition=2027)
    TestBroker(edition=2027)
    outbox(sqlite3.connect(":memory:"), edition=2027)
    assert await run_handler(lambda job: 1, edition=2027, strict=True) == 1
    with pytest.raises(MillraceError, match=r"no option edition, but got 2030.*remove the option"):
        Client(edition=2030)
    with pytest.raises(MillraceError, match="no option steps, but got 'warn'"):
        Worker(steps="warn")  # type: ignore[arg-type]
