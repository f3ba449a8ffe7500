"""Durable steps against a broker, with each trap that other systems have fallen into."""

import asyncio
import contextlib
import functools
import os
import threading
from datetime import date, datetime, timedelta
from typing import TYPE_CHECKING, Any

import pytest
from conftest import NODE, ROOT
from runner_setup import Setup, until

from millrace import (
    BpmnError,
    CallNext,
    Job,
    JobDefinition,
    MillraceError,
    NonRetryableError,
    Result,
    RunningStep,
    StepFailedError,
    Worker,
)
from millrace.testing import make_job

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")
DAY = timedelta(days=1)


async def run(broker: TestBroker, handler: Callable[..., Any], **options: Any) -> Any:
    """Run one job. A day passes whenever it is parked or has failed."""
    job_type, worker = os.urandom(4).hex(), Worker(broker.client, max_jobs=1)
    worker.task(job_type, **options)(handler)
    async with worker:
        job = await broker.client.enqueue(job_type, attempts=2, on_exhausted="incident")
        result = asyncio.ensure_future(broker.client.result(job, timeout=30))
        days = 0
        while not (await asyncio.wait((result,), timeout=0.005))[0]:
            metrics = worker.metrics().types[job_type]
            if metrics.given_back + metrics.failed > days:
                days += 1
                await broker.advance(DAY)
        return result.result()


async def incident(broker: TestBroker, handler: Callable[..., Any]) -> str:
    with pytest.raises(MillraceError) as caught:
        await run(broker, handler)
    assert caught.value.incident is not None, caught.value
    return caught.value.incident.error_message


@pytest.mark.parametrize("timeout", [None, 30])
async def test_a_loop_replays_the_same_values(broker: TestBroker, timeout: float | None) -> None:  # noqa: ASYNC109
    keys, seen, cleaned = [], [], []

    def make(step: RunningStep) -> date:
        keys.append(step.id.split(":", 1)[1])
        return date(2027, 1, len(keys))

    async def handler(job: Job[Any]) -> Result:
        try:
            for n in range(2):
                seen.append(await job.step("make", make, key=n))
                await job.sleep("rest", DAY)
        except Exception:
            cleaned.append("caught")
        finally:
            if not job.is_parked:
                cleaned.append("finally")
        return {"attempt": job.attempt, "headers": job.headers}

    assert await run(broker, handler, timeout=timeout) == {"attempt": 1, "headers": {}}
    assert (keys, cleaned) == (["make[0]:1", "make[1]:1"], ["finally"])
    assert seen == ["2027-01-01", *["2027-01-01", "2027-01-02"] * 2]


async def test_steps_of_a_thread_run_in_that_thread(broker: TestBroker) -> None:
    ran = []

    def handler(job: Job[Any]) -> Result:
        own = threading.get_ident()
        is_own = job.sync.step("own", lambda: threading.get_ident() == own)

        def branch(n: int) -> Any:
            job.sync.step(f"part-{n}", lambda: ran.append(n))
            return job.sync.wait_for(f"never-{n}", correlation_key="", timeout=DAY)

        parts = job.sync.all(*(functools.partial(branch, n) for n in range(3)))
        job.sync.sleep("rest", DAY)
        return {"own": is_own, "parts": parts, "loop": asyncio.run(job.step("loop", lambda: 7))}

    assert await run(broker, handler) == {"own": True, "parts": [None] * 3, "loop": 7}
    assert sorted(ran) == [0, 1, 2]


async def test_a_job_is_not_parked_while_a_step_runs(broker: TestBroker) -> None:
    events = []

    async def slow() -> int:
        events.append("began")
        await asyncio.sleep(0.15)
        events.append("ended")
        return 1

    async def handler(job: Job[Any]) -> Result:
        return {"all": await job.all(job.sleep("rest", DAY), job.step("slow", slow))}

    assert await run(broker, handler) == {"all": [None, 1]}
    assert events == ["began", "ended"]


async def test_a_race_has_the_same_winner_in_each_replay(broker: TestBroker) -> None:
    winners, gate = [], asyncio.Event()

    async def handler(job: Job[Any]) -> None:
        async def nested() -> None:
            await asyncio.gather(asyncio.gather(job.step("short", lambda: None)))

        step = asyncio.create_task(job.step("slow", gate.wait), name="step")
        short = asyncio.create_task(nested(), name="short")
        done, _ = await asyncio.wait((step, short), return_when=asyncio.FIRST_COMPLETED)
        winners.append([task.get_name() for task in done])
        gate.set()
        await step
        await job.sleep("rest", DAY)

    await run(broker, handler)
    assert winners == [["short"], ["short"]]


async def test_a_cancelled_loser_frees_its_name(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> Result:
        for n in range(2):
            await job.race(long=job.sleep("long", 400 * DAY), quick=job.step("quick", print, key=n))
        return {"done": True}

    assert await run(broker, handler) == {"done": True}


async def test_a_swallowed_parking_runs_no_step(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    ran = []

    async def handler(job: Job[Any]) -> Result:
        try:
            await job.sleep("rest", DAY)
        except BaseException:
            try:
                await job.step("undo", lambda: ran.append("undo"))
            except BaseException:
                return {"slept": False}
        return {"slept": True}

    assert (await run(broker, handler), ran) == ({"slept": True}, [])
    assert [getattr(one, "code", None) for one in caplog.records] == ["worker-park-caught"]


async def test_a_task_that_goes_on_wakes_the_job(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    parked, tasks = asyncio.Event(), []

    async def handler(job: Job[Any]) -> Result:
        async def ask() -> None:
            await parked.wait()
            await job.step("ask", lambda: broker.client.publish_message("late", job.id, {"n": 1}))

        tasks.append(asyncio.create_task(ask()))
        try:
            return await job.wait_for("late", correlation_key=job.id)
        finally:
            asyncio.get_running_loop().call_later(0.02, parked.set)

    assert await run(broker, handler) == {"n": 1}
    assert "worker-parked-early" in [getattr(one, "code", None) for one in caplog.records]


async def test_parking_waits_for_a_branch_that_is_busy(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> Result:
        async def ask() -> None:
            await asyncio.sleep(0.15)
            publish = broker.client.publish_message
            await job.step("ask", lambda: publish("reply", job.id, {"n": 1}, time_to_live=DAY))

        reply = job.wait_for("reply", correlation_key=job.id, timeout=DAY)
        return dict((await job.all(reply, ask()))[0])

    assert await run(broker, handler) == {"n": 1}


async def test_branches_that_only_wait_are_parked(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> None:
        async def rest(name: str) -> None:
            await job.all(job.sleep(name, DAY))

        await job.all(rest("a"), rest("b"))

    assert await run(broker, handler) is None


async def test_a_message_that_comes_before_its_wait_is_kept(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> Result:
        await broker.client.publish_message("paid", job.id, {"sum": 3}, time_to_live=DAY)
        return await job.wait_for("payment", message="paid", correlation_key=job.id)

    assert await run(broker, handler) == {"sum": 3}


async def test_a_caught_failure_comes_again_in_a_replay(broker: TestBroker) -> None:
    tries, caught = [], []

    def charge(step: RunningStep) -> None:
        tries.append(step.id)
        raise ConnectionError("the bank is down")

    def refuse() -> None:
        raise BpmnError("REFUSED", variables={"why": "expired"})

    async def handler(job: Job[Any]) -> None:
        try:
            await job.step("charge", charge, attempts=2)
        except StepFailedError as error:
            caught.append((error.step, error.type, str(error), error.__cause__ is not None))
        with pytest.raises(BpmnError) as refused:
            await job.step("refuse", refuse, attempts=5)
        assert (refused.value.code, refused.value.variables) == ("REFUSED", {"why": "expired"})
        await job.sleep("rest", DAY)

    await run(broker, handler)
    assert tries == [tries[0]] * 2
    failure = ("charge", "ConnectionError", "the bank is down")
    assert caught == [(*failure, False)] * 2


@pytest.mark.parametrize("together", ["gather", "TaskGroup"])
async def test_only_the_failed_step_runs_again(broker: TestBroker, together: str) -> None:
    ran: list[str] = []

    async def slow() -> None:
        await asyncio.sleep(0.05)
        ran.append("slow")

    async def handler(job: Job[Any]) -> Result:
        async def flaky(step: RunningStep) -> None:
            ran.append(step.id.removeprefix(job.id))
            if len(ran) == 1:
                raise ValueError("not yet")

        uses = (job.step("flaky", flaky), job.step("slow", slow))
        if together == "gather":
            await asyncio.gather(*uses)
        else:
            async with asyncio.TaskGroup() as group:
                for use in uses:
                    group.create_task(use)
        return {"attempt": job.attempt}

    assert await run(broker, handler) == {"attempt": 1}
    assert ran == [":flaky:1", "slow", ":flaky:1"]


def fail_for_good() -> None:
    raise NonRetryableError("no such account")


async def raise_later(job: Job[Any]) -> None:
    try:
        await job.step("open", fail_for_good)
    finally:
        await job.step("undo", lambda: None)


async def forget(job: Job[Any]) -> None:
    job.step("lost", print).__await__()


async def block(job: Job[Any]) -> None:
    job.sync.sleep("rest", 1)


async def overlap(job: Job[Any]) -> None:
    await job.all(job.step("same", print), job.step("same", print))


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize(
    ("handler", "text"),
    [
        (lambda job: job.step("outer", lambda: job.step("inner", print)), "inside a step"),
        (lambda job: job.sync.step("outer", lambda: job.sync.sleep("in", 1)), "inside a step"),
        (overlap, "has used the name 'same' before"),
        (forget, "never awaited the step 'lost'"),
        (block, "would block the event loop"),
        (raise_later, "'open' failed: no such account"),
        (lambda job: job.step("open", fail_for_good), "'open' failed: no such account"),
        (lambda job: job.step("set", lambda: {1}), "type set has no JSON form"),
        (lambda job: job.step("big", lambda: "x" * 2**21), "refused to write the journal"),
        (lambda job: job.sleep("naive", datetime(2030, 1, 1)), "a datetime with a zone"),
        (lambda job: job.sleep("text", "14d"), "a timedelta or seconds"),
        (lambda job: job.call("call", process="none"), "refused to write the journal"),
        (lambda job: job.call("call", JobDefinition("late", delay=1)), "begins at once"),
    ],
)
async def test_misuse_is_an_incident(
    broker: TestBroker, handler: Callable[..., Any], text: str
) -> None:
    assert text in await incident(broker, handler)


async def test_steps_and_calls_run_without_a_replay_between(broker: TestBroker) -> None:
    double = JobDefinition[dict[str, int], dict[str, int]]("double", attempts=2)
    worker, runs = Worker(broker.client), []
    worker.task(double)(lambda job: {"n": job.variables["n"] * 2})

    async def one() -> int:
        return 1

    async def handler(job: Job[Any]) -> Result:
        runs.append(sum([await job.step("one", one, key=n) for n in range(20)]))
        return dict(await job.call("double", double, {"n": runs[-1]}))

    async with worker:
        assert await run(broker, handler) == {"n": 40}
    assert runs in ([20], [20, 20])


async def test_an_interceptor_that_repeats_goes_on_from_the_journal(broker: TestBroker) -> None:
    ran: list[str] = []

    async def again(job: Job[Any], call_next: CallNext) -> Result:
        first = asyncio.ensure_future(call_next(job))
        await until(lambda: "second" in ran)
        first.cancel()
        await asyncio.wait((first,))
        return await call_next(job)

    async def second() -> None:
        ran.append("second")
        await asyncio.sleep(60 if ran.count("second") == 1 else 0)

    async def handler(job: Job[Any]) -> Result:
        await job.step("first", lambda: ran.append("first"))
        await job.step("second", second)
        return {"attempt": job.attempt}

    assert await run(broker, handler, interceptors=[again]) == {"attempt": 1}
    assert ran == ["first", "second", "second"]


async def test_a_draining_worker_leaves_the_next_step_to_another(broker: TestBroker) -> None:
    first, second, ran = Worker(broker.client), Worker(broker.client), list[object]()

    async def drain() -> None:
        ran.append(asyncio.create_task(first.drain()))
        await asyncio.sleep(0.01)

    for name, worker in (("first", first), ("second", second)):

        @worker.task("drained")
        async def handler(job: Job[Any], name: str = name) -> Result:
            await job.step("drain", drain)
            return {"by": await job.step("next", lambda: name), "attempt": job.attempt}

    job = await broker.client.enqueue("drained")
    async with first:
        await until(lambda: ran)
    async with second:
        assert (await broker.client.result(job), len(ran)) == ({"by": "second", "attempt": 1}, 1)


FINISH_IN_TYPESCRIPT = """
import { worker } from '@millrace/worker';
worker().task('two-languages', async (job, ctx) => {
  const account = await ctx.step('create', () => 'made by TypeScript');
  const failure = await ctx.step('open', () => {}).catch((error) => error.type);
  await ctx.sleep('trial', '1d');
  return { account, failure, id: await ctx.step('charge', ({ id }) => id) };
}).run();
"""


async def test_typescript_finishes_what_python_has_begun(broker: TestBroker) -> None:
    worker, ids = Worker(broker.client), []

    @worker.task("two-languages")
    async def begin(job: Job[Any]) -> None:
        ids.append(job.id)
        await job.step("create", lambda: {"owner": "Zoë"})
        with pytest.raises(StepFailedError):
            await job.step("open", fail_for_good)
        await job.sleep("trial", DAY)

    job = await broker.client.enqueue("two-languages")
    async with worker:
        await until(lambda: worker.metrics().types["two-languages"].given_back)
    await broker.advance(DAY)
    env = {**os.environ, "MILLRACE_ADDRESS": broker.address}
    del env["MILLRACE_BROKER"]
    command = (NODE, "--input-type=module", "-e", FINISH_IN_TYPESCRIPT)
    process = await asyncio.create_subprocess_exec(*command, cwd=ROOT, env=env)
    try:
        result = await broker.client.result(job)
    finally:
        process.terminate()
        await process.wait()
    expected = {"account": {"owner": "Zoë"}, "failure": "NonRetryable", "id": f"{ids[0]}:charge:1"}
    assert result == expected


async def test_a_broker_without_a_journal_is_named() -> None:
    ran = []

    async def handler(job: Job[Any]) -> None:
        await job.step("first", lambda: ran.append(job.key))

    setup = Setup(handler, lease=60)
    await setup.deliver()
    await setup.settled()
    assert (setup.requests[-1].retries, ran) == (0, [])
    assert "Use a Millrace broker" in setup.requests[-1].errorMessage


async def test_a_write_is_repeated_until_the_job_is_gone() -> None:
    went_on = []

    async def handler(job: Job[Any]) -> None:
        went_on.append(await job.step("first", lambda: 1))

    setup = Setup(handler, lease=60)
    setup.answers = ["UNAVAILABLE", "NOT_FOUND"]
    await setup.deliver(jobLeaseToken="token")
    assert ((await setup.settled()).gone, setup.calls, went_on) == (1, ["WriteJournal"] * 2, [])


async def test_a_time_out_cancels_a_step_and_writes_nothing() -> None:
    async def half() -> str:
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(60)
        return "half of the work"

    async def handler(job: Job[Any]) -> None:
        await job.step("slow", half)

    setup = Setup(handler, lease=60, timeout=0.05)
    await setup.deliver(jobLeaseToken="token")
    assert ((await setup.settled()).failed, setup.calls) == (1, ["FailJob"])


async def test_a_made_job_has_steps_without_a_broker() -> None:
    job = make_job(on_wait=lambda name, key: {name: key}, on_call=lambda name, given: {name: given})
    assert await job.step("day", lambda: date(2027, 1, 1)) == "2027-01-01"
    assert job.sync.step("key", lambda step: step.id) == "1:key:1"
    await job.sleep("rest", DAY)
    assert await job.wait_for("paid", correlation_key="7") == {"paid": "7"}
    assert await job.call("mail", "send", {"to": "ada"}) == {"send": {"to": "ada"}}
    with pytest.raises(StepFailedError, match="division"):
        await job.step("divide", lambda: 1 / 0, attempts=3)
    assert await make_job().wait_for("paid", correlation_key="7", timeout=DAY) is None
    with pytest.raises(NonRetryableError, match="has used the name 'day' before"):
        await job.step("day", print)
    with pytest.raises(NonRetryableError, match="on_call"):
        await make_job().call("mail", "send")
