"""Pauses, the circuit breaker, `on_failure`, completion from elsewhere, and processes."""

import asyncio
import functools
import multiprocessing
import os
import traceback
from datetime import UTC, datetime
from decimal import Decimal
from typing import TYPE_CHECKING, Any
from unittest import mock

import pytest
from process_handlers import act
from runner_setup import until

from millrace import (
    CircuitBreaker,
    Client,
    CompleteLater,
    Job,
    JobDefinition,
    JobRun,
    MillraceError,
    NewJob,
    NonRetryableError,
    Worker,
)
from millrace._worker.open_calls import OpenCall

if TYPE_CHECKING:
    from millrace._worker.sources import Source
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest.mark.parametrize("source", ["job-stream", "push", "poll"])
async def test_a_paused_type_waits_while_others_run(broker: TestBroker, source: Source) -> None:
    client, worker, seen = broker.client, Worker(broker.client, source=source), list[Job[Any]]()
    paused, other = f"paused-{source}", f"other-{source}"
    worker.task(paused, max_jobs=2)(seen.append)
    worker.task(other)(lambda _: None)
    worker.pause(paused)
    async with worker:
        run = await client.enqueue(paused)
        await client.result(await client.enqueue(other))
        assert worker.metrics().types[paused].received == 0
        assert worker.health().ready or source == "poll"
        await asyncio.to_thread(worker.resume)
        await client.result(run)
        # This one finds the source open.
        worker.pause(paused)
        run = await client.enqueue(other)
        await client.result(run)
        if source == "job-stream":
            run = await client.enqueue(paused)
            await client.result(await client.enqueue(other))
            assert worker.metrics().types[paused].received == 1
            worker.resume(paused)
            await client.result(run)
    assert {job.attempt for job in seen} == {1}
    with pytest.raises(ValueError, match=r"one of the job types .* but got 'typo'"):
        worker.pause("typo")


@pytest.mark.parametrize("max_jobs", [2, 4], ids=["own-credits", "pool"])
async def test_pauses_neither_lose_nor_add_credits(broker: TestBroker, max_jobs: int) -> None:
    client, worker, name = broker.client, Worker(broker.client, max_jobs=4), f"lone-{max_jobs}"
    release = asyncio.Event()

    @worker.task(name, max_jobs=max_jobs)
    async def wait(_: Job[Any]) -> None:
        await release.wait()

    async with worker:
        for _ in range(5):
            await until(lambda: worker.metrics().requested == max_jobs)
            worker.pause()
            worker.resume()
            worker.pause()
            await client.topology()
            worker.resume()
        runs = [await client.enqueue(name) for _ in range(8)]
        await until(lambda: worker.metrics().held == max_jobs)
        release.set()
        await asyncio.gather(*map(client.result, runs))
        assert worker.metrics().types[name].surplus == 0


async def test_an_open_circuit_lets_one_trial_through(broker: TestBroker) -> None:
    client, events = broker.client, list[str]()
    breaker = CircuitBreaker(volume=2, open_for=0.05, on_change=lambda to, _: events.append(to))
    worker = Worker(client, circuit_breaker=breaker)

    @worker.task("bank")
    async def bank(_: Job[Any]) -> None:
        events.append("job")
        if events.count("job") <= 3:
            raise ConnectionError

    async with worker:
        for _ in range(2):
            await client.enqueue("bank", attempts=1)
        await until(lambda: "open" in events)
        await client.enqueue_all([NewJob("bank", attempts=1)] * 5)
        await until(lambda: worker.metrics().types["bank"].completed == 4)
    assert " ".join(events) == "job job open half-open job open half-open job closed job job job"


async def test_a_trial_that_hangs_closes_the_circuit(broker: TestBroker) -> None:
    client, states, release = broker.client, list[str](), asyncio.Event()
    breaker = CircuitBreaker(volume=1, open_for=0.05, on_change=lambda to, _: states.append(to))
    worker, calls = Worker(client, circuit_breaker=breaker), list[int]()

    @worker.task("hanging-trial")
    async def hang(job: Job[Any]) -> None:
        calls.append(job.key)
        if len(calls) == 1:
            raise ConnectionError
        if len(calls) == 2:
            await release.wait()

    async with worker:
        await client.enqueue("hanging-trial", attempts=1)
        await until(lambda: "half-open" in states)
        await client.enqueue("hanging-trial")
        await until(lambda: len(calls) == 2)
        await client.result(await client.enqueue("hanging-trial"))
        release.set()
    assert states == ["open", "half-open", "closed"]


async def test_bad_jobs_do_not_keep_the_circuit_open(broker: TestBroker) -> None:
    client, states, calls = broker.client, list[str](), list[str]()
    breaker = CircuitBreaker(volume=2, open_for=0.2, on_change=lambda to, _: states.append(to))
    worker = Worker(client, circuit_breaker=breaker)

    @worker.task("mixed")
    async def mixed(job: Job[Any]) -> None:
        calls.append(kind := job.variables["kind"])
        if kind != "good":
            raise NonRetryableError(kind) if kind == "permanent" else KeyError(kind)

    async with worker:
        await client.enqueue_all([NewJob("mixed", {"kind": "permanent"}, attempts=1)] * 2)
        await until(lambda: worker.metrics().types["mixed"].failed == 2)
        assert states == []
        bad = NewJob("mixed", {"kind": "bad"}, attempts=50, backoff=(0.001, 0.001))
        await client.enqueue_all([bad] * 2)
        await until(lambda: states.count("open") >= 2)
        await client.enqueue("mixed", {"kind": "good"})
        await until(lambda: worker.metrics().types["mixed"].failed == 102)
    assert (calls.count("bad"), calls.count("good"), calls[-1]) == (100, 1, "bad")
    assert states[-1] == "closed"


async def test_on_failure_sees_each_attempt(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    seen = {}

    def note(job: Job[Any], error: BaseException, final: bool) -> None:
        seen[job.attempt] = (job.variables, type(error), final)
        raise RuntimeError

    worker = Worker(broker.client, on_failure=note, max_jobs=1)
    worker.task("divide")(lambda job: 1 / job.variables.pop("by"))
    divide = JobDefinition[Any, Any]("divide", attempts=2, on_exhausted="fail")
    async with worker:
        run = await broker.client.enqueue(divide, {"by": 0})
        await until(lambda: seen)
        await broker.advance(10)
        with pytest.raises(MillraceError) as raised:
            await broker.client.result(run)
    assert raised.value.failure_message == "division by zero"
    assert seen == {n: ({"by": 0}, ZeroDivisionError, n == 2) for n in (1, 2)}
    assert caplog.text.count("on_failure has raised (type=divide") == 2


async def test_another_program_ends_jobs(broker: TestBroker) -> None:
    client, worker, keys = broker.client, Worker(broker.client, max_jobs=1), list[int]()

    @worker.task("sign", max_lost_leases=1)
    async def sign(job: Job[Any]) -> CompleteLater:
        keys.append(job.key)
        return CompleteLater(within=3_600)

    async with worker:
        runs = [await client.enqueue("sign") for _ in range(3)]
        await until(lambda: worker.metrics().types["sign"].later == 3)
        await client.api.advance_clock(3_700)
        await until(lambda: worker.metrics().types["sign"].later == 6)
    await client.complete_job(keys[0], {"signed": True})
    await client.fail_job(keys[1], "no ink", retries=0)
    await client.throw_error(keys[2], "DECLINED")
    assert await client.result(runs[0]) == {"signed": True}
    for run, text in zip(runs[1:], ("no ink", "DECLINED"), strict=True):
        with pytest.raises(MillraceError, match=text):
            await client.result(run)


async def test_options_of_runs_reach_the_broker(broker: TestBroker) -> None:
    client, worker, seen = broker.client, Worker(broker.client), list[Job[Any]]()
    worker.task("note")(seen.append)
    async with worker:
        late = await client.enqueue("note", id="a", at=datetime(2200, 1, 1, tzinfo=UTC))
        with pytest.raises(MillraceError, match="ALREADY_EXISTS"):
            await client.enqueue("note", id="a", if_exists="fail")
        run = await client.enqueue("note", id="a", if_exists="replace", tags=["vip"], attempts=4)
        await client.result(run)
        with pytest.raises(MillraceError, match="ABORTED"):
            await client.result(late)
        row = [NewJob("note", {"n": n}, sequence="row", priority=n, queue="q") for n in range(3)]
        *_, last = await client.enqueue_all(row)
        assert isinstance(last, JobRun)
        await client.result(last)
    assert (own := seen[0].run) is not None
    assert (own.id, own.attempts, own.tags) == ("a", 4, ("vip",))
    assert [job.variables["n"] for job in seen[1:]] == [0, 1, 2]


async def test_the_clock_waits_for_each_sleep(broker: TestBroker) -> None:
    worker, days = Worker(broker.client), list[int]()

    @worker.task("daily")
    async def daily(job: Job[Any]) -> None:
        for day in range(3):
            await job.sleep("night", 86_400, key=day)
            await job.step("note", functools.partial(days.append, day), key=day)

    async with worker:
        run = await broker.client.enqueue("daily")
        await broker.run_for(2.5 * 86_400, awaited=worker.job_types)
        assert days == [0, 1]
        await broker.advance(86_400)
        await broker.client.result(run)


async def test_a_process_serves_jobs_until_it_dies(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("INFO", "millrace.job")
    client, errors = Client(broker.address, exact_numbers=True), list[BaseException]()
    worker = Worker(
        client, exact_numbers=False, on_failure=lambda _, error, __: errors.append(error)
    )
    worker.task("apart", process=True, max_jobs=1)(act)
    given = {"long": Decimal("0.12345678901234567890123"), "large": "x" * 400_000}

    async def result(what: str, attempts: int = 1) -> dict[str, Any]:
        run = await client.enqueue("apart", {"act": what, **given}, attempts=attempts)
        if attempts > 1:
            await until(lambda: len(errors) == 2)
            await broker.advance(10)
        return dict(await client.result(run, timeout=120))

    async with client, worker:
        with pytest.raises(MillraceError, match="process of the handler has ended"):
            await result("die")
        first = await result("raise", attempts=2)
        assert (first["page"], str(first["long"])) == (2, str(given["long"]))
        for what, text in (("refuse", "code 'REFUSED'"), ("step", "no durable steps")):
            with pytest.raises(MillraceError, match=text):
                await result(what)
        assert await result("log") == {"pages": 3}
        assert caplog.messages.count("page 3") == 1
        assert (await result("return"))["pid"] == first["pid"] != os.getpid()
    assert multiprocessing.active_children() == []
    assert isinstance(errors[1], ValueError)
    assert "process_handlers.py" in "".join(traceback.format_exception(errors[1]))


async def test_a_time_out_ends_the_process(broker: TestBroker) -> None:
    client, worker = broker.client, Worker(broker.client)
    worker.task("hang", process=True, timeout=0.1)(act)
    async with worker:
        run = await client.enqueue("hang", {"act": "hang"}, attempts=1)
        with pytest.raises(MillraceError, match="took longer"):
            await client.result(run, timeout=120)
        await until(lambda: not multiprocessing.active_children())


async def test_a_process_needs_a_handler_that_it_can_import(broker: TestBroker) -> None:
    worker = Worker(broker.client)
    worker.task("local", process=True)(lambda _: None)
    with pytest.raises(ValueError, match="top of a module"):
        await worker.serve()


@pytest.mark.parametrize("source", ["push", "poll"])
@pytest.mark.usefixtures("without_sessions")
async def test_short_pauses_cancel_no_call(
    broker: TestBroker, source: Source, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("millrace._worker.push._SHORT_PAUSE_MAX", 600)
    client, name = broker.client, f"toggled-{source}"
    worker = Worker(client, source=source, lease=3_600)
    worker.task(name)(lambda _: None)
    with mock.patch.object(OpenCall, "end", autospec=True, side_effect=OpenCall.end) as end:
        async with worker:
            for _ in range(5):
                worker.pause()
                run = await client.enqueue(name)
                worker.resume()
                await client.result(run)
            end.assert_not_called()


@pytest.mark.usefixtures("without_sessions")
async def test_a_long_pause_ends_a_push_stream(
    broker: TestBroker, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("millrace._worker.push._SHORT_PAUSE_MAX", 0)
    worker = Worker(broker.client, source="push")
    worker.task("rested")(lambda _: None)
    with mock.patch.object(OpenCall, "end", autospec=True, side_effect=OpenCall.end) as end:
        async with worker:
            await broker.client.result(await broker.client.enqueue("rested"))
            worker.pause()
            await until(lambda: end.called and end.call_args.args[0].has_ended)
            polls = worker.metrics().types["rested"].polls
            worker.resume()
            await until(lambda: worker.metrics().types["rested"].polls > polls)


async def test_a_single_value_comes_back_as_it_is_declared(broker: TestBroker) -> None:
    client, worker, keys = broker.client, Worker(broker.client), list[int]()
    ask = JobDefinition[Any, list[int]]("ask")
    deny = JobDefinition[Any, bool]("deny")
    worker.task("deny")(lambda _: False)

    @worker.task("ask")
    async def hand_over(job: Job[Any]) -> CompleteLater:
        keys.append(job.key)
        return CompleteLater(within=3_600)

    @worker.task("caller")
    async def caller(job: Job[Any]) -> object:
        return [await job.call("one", deny, {}), await job.call_all("all", deny, [{}])]

    async with worker:
        run = await client.enqueue(ask, {})
        await until(lambda: worker.metrics().types["ask"].later)
        await client.complete_job(keys[0], [1])
        assert (await client.result(run), await client.result(run.key)) == ([1], [1])
        assert await client.result(await client.enqueue("caller")) == [False, [False]]


async def test_advance_waits_for_what_becomes_due(
    broker: TestBroker, monkeypatch: pytest.MonkeyPatch
) -> None:
    for limit in ("_BLOCKED_AFTER", "_UNSEEN_MAX"):
        monkeypatch.setattr(f"millrace._testing.idle.{limit}", 600)
    worker, done = Worker(broker.client), list[int]()

    @worker.task("due")
    async def due(job: Job[Any]) -> None:
        done.append(await asyncio.sleep(0.15, job.key))

    async with worker:
        await broker.client.result(await broker.client.enqueue("due"))
        await broker.client.enqueue("due", delay=60)
        await broker.advance(60)
        assert len(done) == 2


async def test_advance_passes_a_blocked_handler(
    broker: TestBroker, monkeypatch: pytest.MonkeyPatch
) -> None:
    for limit, value in (("_BLOCKED_AFTER", 0), ("_UNSEEN_MAX", 600), ("_WAIT_MAX", 600)):
        monkeypatch.setattr(f"millrace._testing.idle.{limit}", value)
    worker, release = Worker(broker.client), asyncio.Event()
    worker.task("blocked")(lambda _: release.wait())
    async with worker:
        await broker.client.enqueue("blocked")
        await until(lambda: worker.metrics().types["blocked"].held)
        await asyncio.wait_for(broker.advance(1), 60)
        release.set()
