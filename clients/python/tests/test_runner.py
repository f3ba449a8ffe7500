"""Jobs that are lost, arrive twice, or whose report fails."""

import asyncio
from typing import TYPE_CHECKING, Any

import pytest
from runner_setup import UNREACHED, Setup, until

from millrace._contract.gateway.gateway_pb2 import ActivatedJob
from millrace._worker.stop import Stop

if TYPE_CHECKING:
    from millrace import Job


async def nothing(_: Job[Any]) -> None:
    """Do nothing."""


async def for_ever(_: Job[Any]) -> None:
    await asyncio.sleep(60)


async def test_a_job_that_is_lost_before_it_begins_frees_its_credit() -> None:
    setup = Setup(for_ever)
    await setup.deliver()
    setup.runner.revoke([1])
    assert (await setup.settled()).gone + setup.job_type.metrics.given_back == 1


async def test_nothing_is_sent_for_a_job_that_is_gone() -> None:
    setup = Setup(for_ever)
    await setup.deliver()
    await asyncio.sleep(0.01)
    setup.runner.revoke([1])
    assert (await setup.settled()).gone == 1
    assert setup.calls == []


async def test_a_job_that_arrives_twice_runs_once() -> None:
    began, release = [], asyncio.Event()

    async def handler(job: Job[Any]) -> None:
        began.append(job.key)
        await release.wait()

    setup = Setup(handler)
    await setup.deliver()
    await until(lambda: began)
    await setup.deliver()
    release.set()
    metrics = await setup.settled()
    assert (metrics.duplicates, metrics.completed, began) == (1, 1, [1])


@pytest.mark.parametrize(
    ("answers", "calls", "end"),
    [
        (["UNAVAILABLE", "RESOURCE_EXHAUSTED", "OK"], ["CompleteJob"] * 3, "completed"),
        (["UNAVAILABLE", "NOT_FOUND"], ["CompleteJob"] * 2, "gone"),
        (["INVALID_ARGUMENT", "OK"], ["CompleteJob", "FailJob"], "failed"),
        (["INVALID_ARGUMENT", "INVALID_ARGUMENT"], ["CompleteJob", "FailJob"], "refused"),
        (["UNAVAILABLE"] * 20, None, "unknown"),
    ],
)
async def test_an_outcome_is_repeated_only_when_that_can_help(
    answers: list[str], calls: list[str] | None, end: str
) -> None:
    setup = Setup(nothing, lease=2 if end == "unknown" else 600)
    setup.answers = answers
    await setup.deliver()
    assert getattr(await setup.settled(), end) == 1
    assert calls is None or setup.calls == calls


async def test_the_lease_is_renewed_while_the_handler_runs() -> None:
    result = asyncio.get_running_loop().create_future()
    setup = Setup(lambda _: result)
    leases = asyncio.create_task(setup.runner.keep_leases(0.2))
    await setup.deliver()
    held = setup.runner.held[1]
    for _ in range(2):
        before = held.deadline
        held.renew_at -= setup.job_type.lease / 2
        await until(lambda: held.renew_at > setup.runner.now())
        assert held.deadline > before
    result.set_result(None)
    metrics = await setup.settled()
    leases.cancel()
    assert metrics.completed == 1
    assert metrics.renewals >= 2
    assert setup.calls[-1] == "CompleteJob"


async def test_all_that_waits_for_a_connection_goes_on_with_the_first_answer() -> None:
    setup = Setup(nothing)
    setup.is_away = True
    for key in range(3):
        await setup.deliver(key)
    setup.health.failed(UNREACHED)
    source = asyncio.create_task(setup.health.permit(Stop()))
    await until(lambda: {one.jobKey for one in setup.requests} == {0, 1, 2})
    setup.is_away = False
    setup.health.reached()
    for _ in range(20):
        await asyncio.sleep(0)
    assert setup.job_type.metrics.completed == 3
    assert source.done()


@pytest.mark.parametrize(
    ("first", "level"), [("UNAVAILABLE", "DEBUG"), ("RESOURCE_EXHAUSTED", "WARNING")]
)
async def test_a_job_that_was_most_likely_completed_is_no_warning(
    first: str, level: str, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("DEBUG", "millrace")
    setup = Setup(nothing)
    setup.answers = [first, "NOT_FOUND"]
    setup.health.failed(UNREACHED)
    caplog.clear()
    await setup.deliver()
    assert (await setup.settled()).gone == 1
    assert not setup.health.is_down, "the gateway has answered"
    assert [line.levelname for line in caplog.records if line.name == "millrace"] == [level]


async def test_no_job_returns_to_a_call_that_stops() -> None:
    setup, stop = Setup(nothing), Stop()
    with setup.runner.calls.reading(stop, lambda: setup.calls.append("cancel")):
        setup.runner.give_back(setup.job_type, [ActivatedJob(key=1)])
        await setup.runner.settled(60)
        stop.set()
        setup.runner.give_back(setup.job_type, [ActivatedJob(key=2)])
        await setup.runner.settled(60)
    assert setup.calls == ["FailJob", "cancel", "FailJob"]


@pytest.mark.parametrize("text", ['{"to":"ada"}', '{"to":["ada"]}'])
async def test_a_handler_cannot_change_the_headers_of_the_next_job(text: str) -> None:
    seen = []

    async def change(job: Any) -> None:
        seen.append(repr(job.headers))
        job.headers["to"] *= 2

    setup = Setup(change)
    for key in (1, 2):
        await setup.deliver(key, customHeaders=text)
        await setup.settled()
    assert seen[0] == seen[1]
