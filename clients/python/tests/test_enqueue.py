"""Enqueued jobs, their attempts, progress and logs, and schedules."""

import json
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Any, TypedDict

import pytest
from runner_setup import Setup, until

from millrace import Client, Job, JobDefinition, JobRun, MillraceError, NewJob, Worker
from millrace._contract.millrace.v1 import jobs_pb2
from millrace.errors import RetryableError

if TYPE_CHECKING:
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


class Mail(TypedDict):
    """The input of a job."""

    to: str


class Receipt(TypedDict):
    """Its result."""

    id: str


SEND = JobDefinition[Mail, Receipt]("send-mail", attempts=1)


async def test_a_request_id_gets_its_first_answer(broker: TestBroker) -> None:
    client = broker.client
    jobs = [NewJob("again", id="a", if_exists="replace", request_id=name) for name in ("x", "y")]
    first = await client.enqueue_all([NewJob("again"), *jobs])
    await broker.advance(3_600)
    assert await client.enqueue_all(jobs[::-1]) == first[:0:-1]
    assert await client.enqueue("again", id="a", if_exists="replace", request_id="x") == first[1]
    with pytest.raises(MillraceError, match="a request_id that is a text"):
        await client.enqueue("again", request_id="")


async def test_a_job_gives_its_result_or_its_incident(broker: TestBroker) -> None:
    client, worker = broker.client, Worker(broker.client)

    @worker.task(SEND)
    def send(job: Job[Mail]) -> Receipt:
        job.report(1, 2, "sending")
        job.log.info("to %s", job.variables["to"])
        if not job.variables["to"]:
            raise ValueError("no address")
        return {"id": job.variables["to"]}

    async with worker:
        run = await client.enqueue(SEND, Mail(to="ada"), id="welcome")
        assert (await client.result(run))["id"] == "ada"
        assert await client.enqueue(SEND, Mail(to="bob"), id="welcome") == JobRun(run.key, True)
        assert await client.result(run.key) == {"id": "ada"}
        with pytest.raises(MillraceError) as caught:
            await client.result(await client.enqueue(SEND, Mail(to=""), on_exhausted="incident"))
        assert caught.value.incident is not None
        assert caught.value.incident.error_message == "no address"
        late = await client.enqueue(SEND, Mail(to="eve"), delay=timedelta(days=1))
        with pytest.raises(MillraceError, match=r"DEADLINE_EXCEEDED.*it is delayed until"):
            await client.result(late, timeout=0.05)
        await client.cancel_instance(late.key)
        with pytest.raises(MillraceError, match="ABORTED"):
            await client.result(late)


async def test_declarations_without_effect_are_reported_once(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    client, worker = broker.client, Worker(broker.client)
    pay_out = JobDefinition[Any, Any]("pay-out", attempts=1, on_exhausted="fail", queue="bank")
    worker.task(pay_out)(lambda job: {"retries": job.retries})

    def logged(name: str) -> list[Any]:
        return [getattr(record, name) for record in caplog.records if hasattr(record, name)]

    async with worker:
        assert await client.result(await client.enqueue(pay_out, {})) == {"retries": 1}
        assert logged("option") == []
        for _ in range(2):
            assert await client.result(
                await client.enqueue("pay-out", on_exhausted="incident")
            ) == {"retries": 1}
        worker.task("late")(lambda job: job.variables)
    assert logged("option") == ["on_exhausted", "queue"]
    assert logged("unused") == [["task 'late'"]]


async def test_each_of_many_jobs_has_its_own_result(broker: TestBroker) -> None:
    bad = [NewJob("many", {"set": {1}}), NewJob("many", debounce=1), NewJob("many", attempts=0)]
    jobs = [*bad, *(NewJob("many", id=str(n % 101)) for n in range(102))]
    runs = await broker.client.enqueue_all(jobs)
    assert [run.code for run in runs[:3] if isinstance(run, MillraceError)] == [
        "INVALID_ARGUMENT"
    ] * 3
    assert [run.repeated for run in runs if isinstance(run, JobRun)] == [False] * 101 + [True]


async def test_the_last_input_of_a_debounce_wins_over_a_retry(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    client, seen, taken = Client("127.0.0.1:1"), set(), []
    run = jobs_pb2.EnqueueJobResponse(process_instance_key=7)

    def take(item: Any) -> jobs_pb2.EnqueueJobsResult:
        n = json.loads(item.variables)["n"]
        if n == 0 and n not in seen:
            seen.add(n)
            return jobs_pb2.EnqueueJobsResult(code=8, message="too much work")
        taken.append(n)
        return jobs_pb2.EnqueueJobsResult(run=run)

    async def attempt(_: object, request: Any, *__: object, **___: object) -> object:
        if isinstance(request, jobs_pb2.EnqueueJobsRequest):
            return jobs_pb2.EnqueueJobsResponse(results=[take(item) for item in request.items])
        return take(request).run

    monkeypatch.setattr(client._connection, "_attempt", attempt)
    await client.enqueue_all(
        NewJob("save", {"n": n}, id=name, debounce=1) for n, name in enumerate("abab")
    )
    assert taken == [1, 0, 2, 3]


@pytest.mark.parametrize(("code", "ids"), [("UNAVAILABLE", 1), ("RESOURCE_EXHAUSTED", 2)])
async def test_a_job_that_may_be_written_keeps_its_request_id(
    code: str, ids: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    client, seen = Client("127.0.0.1:1"), []

    async def attempt(_: object, request: Any, *__: object, **___: object) -> object:
        seen.append(request.request_id)
        if len(seen) == 1:
            raise MillraceError(code, "said the test")
        return jobs_pb2.EnqueueJobResponse(process_instance_key=7)

    monkeypatch.setattr(client._connection, "_attempt", attempt)
    assert ((await client.enqueue("work")).key, len(set(seen))) == (7, ids)


@pytest.mark.parametrize(
    ("error", "headers", "wait_ms"),
    [
        (ValueError(), {}, 10_000),
        (ValueError(), {"millrace:backoff": "1-2"}, 0),
        (RetryableError("", backoff=5), {"millrace:backoff": "1-2"}, 5_000),
        (RetryableError("", retries=3), {"millrace:backoff": "1-2"}, 1_000),
    ],
)
async def test_the_headers_of_the_broker(
    error: Exception, headers: dict[str, str], wait_ms: int
) -> None:
    seen = []

    async def handler(job: Job[Any]) -> None:
        seen.append((job.attempt, job.headers))
        raise error

    setup = Setup(handler, lease=60)
    given = {**headers, "millrace:attempt": "4", "millrace:journal": "", "millrace:own": "x"}
    await setup.deliver(jobLeaseToken="token", customHeaders=json.dumps(given))
    await setup.settled()
    assert (seen, setup.requests[-1].retryBackOff) == ([(4, {"millrace:own": "x"})], wait_ms)


@pytest.mark.parametrize("token", ["token", ""])
async def test_progress_and_the_last_lines_come_before_the_outcome(token: str) -> None:
    async def handler(job: Job[Any]) -> None:
        for n in range(102):
            job.report(n, 200)
            job.log.info("line %d", n, extra={"request": {"secret": 1}})
        job.report(-1)
        job.log.debug("not sent")

    setup = Setup(handler, lease=60)
    await setup.deliver(jobLeaseToken=token)
    await setup.settled()
    assert setup.calls == [*(["ReportProgress"] * (2 if token else 0)), "CompleteJob"]
    if token:
        first, rest, _ = setup.requests
        assert (first.progress.done, first.dropped_lines, len(first.lines)) == (101, 0, 100)
        assert (rest.offset, rest.dropped_lines, len(rest.lines)) == (100, 0, 2)
        assert rest.lines[-1].message == "line 101 request=[object]"


async def test_a_schedule_takes_the_options_of_its_job(broker: TestBroker) -> None:
    schedules = broker.client.schedules
    one = await schedules.set(
        "options", job="rare", every=86_400, on_exhausted="incident", keep_failed=60, queue="slow"
    )
    settings = (await broker.client.api.get_schedule("options")).schedule.settings
    assert settings.job_options is not None
    assert (one.overlap, settings.queue) == ("auto", "slow")
    assert not settings.job_options.fail_when_exhausted
    assert settings.job_options.keep_failed == timedelta(seconds=60)
    await schedules.remove("options")
    with pytest.raises(MillraceError, match="only with a job"):
        await schedules.set("options", process="order", every=60, queue="slow")


async def test_an_early_message_waits_for_an_open_run(broker: TestBroker) -> None:
    run, worker = await broker.client.enqueue("early"), Worker(broker.client)
    await broker.client.publish_message("paid", "early", {"n": 1})

    @worker.task("early")
    async def early(job: Job[Any]) -> Any:
        return await job.wait_for("paid", correlation_key="early")

    async with worker:
        assert await broker.client.result(run) == {"n": 1}


async def test_a_schedule_starts_its_job(broker: TestBroker) -> None:
    schedules, worker, times = broker.client.schedules, Worker(broker.client), []
    worker.task("ledger")(lambda job: times.append(job.variables["scheduledAt"]))
    day = datetime(2040, 1, 1, tzinfo=UTC)
    await broker.pin(day)
    job = JobDefinition[Any, Any]("ledger", attempts=3)
    settings: dict[str, Any] = {"cron": "30 2 * * *", "time_zone": "Europe/Berlin"}
    first = await schedules.set("a", job=job, variables={"n": 1}, overlap="allow", **settings)
    assert (first.changed, first.attempts, first.variables) == (True, 3, {"n": 1})
    assert (first.overlap, first.next_run_at) == ("allow", day + timedelta(minutes=90))
    assert (await schedules.set("b", job="other", every=timedelta(days=9))).every == timedelta(9)
    async with worker:
        await broker.advance(timedelta(hours=2))
        await until(lambda: times)
        assert (await schedules.pause("a")).is_paused
        assert (await schedules.backfill("a", day - timedelta(days=2), day)).added == 2
        run = await schedules.run("a")
        assert run.key is not None
        await broker.client.result(run.key)
        await until(lambda: len(times) == 4)
    assert times[0] == "2040-01-01T01:30:00.000Z"
    assert (await schedules.get("a")).last_run is not None
    assert not (await schedules.resume("a")).is_paused
    assert [one.id for one in (await schedules.list()).schedules] == ["a", "b"]
    assert (await schedules.list(limit=1)).has_more
    assert [await schedules.remove("a"), await schedules.remove("a")] == [True, False]
    with pytest.raises(MillraceError, match="skip, allow"):
        await schedules.set("c", job="other", every=1, overlap="wait")  # type: ignore[arg-type]
