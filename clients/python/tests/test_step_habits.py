"""The habits of Python are safe with steps, or refused. The test kit replays after every step."""

from __future__ import annotations

import asyncio
import contextlib
import subprocess
import sys
import threading
import time
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Job, Message, NewJob, NonRetryableError, Result, RunningStep, StepFailedError
from millrace._steps.legacy import replay
from millrace.testing import make_job, run_handler

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable


@pytest.fixture(autouse=True)
def _park_soon(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(replay, "_BRANCH_PARK_DELAY", 0.01)


def codes(caplog: pytest.LogCaptureFixture) -> list[str | None]:
    return [getattr(one, "code", None) for one in caplog.records]


async def limited(use: Awaitable[Any], seconds: float, how: str) -> Any:
    if how == "timeout":
        async with asyncio.timeout(seconds):
            return await use
    return await asyncio.wait_for(use, seconds)


async def test_a_loop_over_done_needs_keys() -> None:
    paid: list[int] = []

    async def handler(job: Job[Any]) -> None:
        loads = [asyncio.create_task(job.step("load", lambda n=n: n, key=n)) for n in range(6)]
        for task in (await asyncio.wait(loads))[0]:
            n = task.result()
            await job.step("pay", lambda n=n: paid.append(n), key=n if job.variables else None)
            await job.sleep("pace", 1)

    await run_handler(handler, {"keys": True})
    assert sorted(paid) == list(range(6))
    with pytest.raises(NonRetryableError, match="without a key"):
        await run_handler(handler)
    assert len(paid) == 7


@pytest.mark.parametrize("how", ["wait_for", "timeout"])
@pytest.mark.parametrize("strict", [True, False])
async def test_a_step_that_asyncio_has_timed_out_stays_so(how: str, strict: bool) -> None:
    charged, gate = [], asyncio.Event()

    async def slow() -> None:
        await gate.wait()
        charged.append("first")

    async def other() -> None:
        gate.set()
        charged.append("second")

    async def handler(job: Job[Any]) -> None:
        try:
            await limited(job.step("first", slow), 0.02, how)
            await job.step("thank", lambda: charged.append("thanks"))
        except TimeoutError:
            await job.step("second", other)
        await job.sleep("rest", 1)

    await run_handler(handler, strict=strict)
    assert charged == ["second"]


@pytest.mark.parametrize("how", ["wait_for", "timeout"])
@pytest.mark.parametrize(("seconds", "text"), [(0.02, "without the call"), (600, "to park")])
async def test_a_limit_around_a_call_is_refused(how: str, seconds: float, text: str) -> None:
    async def handler(job: Job[Any]) -> None:
        with contextlib.suppress(asyncio.TimeoutError):
            await limited(job.call("charge", "unserved"), seconds, how)
        await job.step("fallback", lambda: None)

    with pytest.raises(NonRetryableError, match=f"{text}.*Pass timeout"):
        await run_handler(handler)


async def test_a_limit_that_is_overdue_is_not_lost_to_parking() -> None:
    async def handler(job: Job[Any]) -> None:
        def block(turns: int) -> None:
            if turns == 0:
                time.sleep(0.02)
            else:
                asyncio.get_running_loop().call_soon(block, turns - 1)

        block(job.variables["turns"])
        await limited(job.call("charge", "unserved"), 0.01, "timeout")

    for turns in range(1, 6):
        with pytest.raises(NonRetryableError, match="TimeoutError"):
            await run_handler(handler, {"turns": turns})


async def test_a_limit_around_a_sleep_is_named(caplog: pytest.LogCaptureFixture) -> None:
    await run_handler(lambda job: asyncio.wait_for(job.sleep("rest", 900), 30), strict=False)
    assert codes(caplog) == ["worker-time-limit"]


async def test_a_clean_up_runs_at_each_parking() -> None:
    slots, released = asyncio.Semaphore(), []

    async def handler(job: Job[Any]) -> None:
        await slots.acquire()
        try:
            await job.step("load", lambda: None)
            await job.sleep("rest", 1)
        finally:
            slots.release()
            released.append(job.is_parked)

    await run_handler(handler)
    assert released == [True, False]


async def test_a_guarded_clean_up_runs_once() -> None:
    seen: list[str] = []

    async def handler(job: Job[Any]) -> None:
        try:
            await job.step("hold", lambda: seen.append("hold"))
            await job.step("check", lambda: None)  # The job is given back before it.
            try:
                await job.sleep("rest", 1)
            finally:
                await job.step("use", lambda: seen.append("use"))
        finally:
            if not job.is_parked:
                seen.append("release")

    await run_handler(handler)
    assert seen == ["hold", "use", "release"]


async def test_a_task_that_awaits_an_answer_is_not_cut_off() -> None:
    async def handler(job: Job[Any]) -> Result:
        loop = asyncio.get_running_loop()
        rest, answer = asyncio.create_task(job.sleep("rest", 1)), loop.create_future()
        threading.Timer(0.1, loop.call_soon_threadsafe, (answer.set_result, None)).start()
        await answer
        was_late = await job.step("ask", rest.done)
        await rest
        return {"late": was_late}

    assert await run_handler(handler) == {"late": False}


async def test_the_cause_of_a_failure_cannot_lead_down_both_branches() -> None:
    ran: list[str] = []

    async def handler(job: Job[Any]) -> None:
        try:
            await job.step("charge", lambda: 1 / 0)
        except StepFailedError as error:
            await job.call("declined" if error.__cause__ else "unknown", "note")
        await job.sleep("rest", 1)

    await run_handler(handler, on_call=lambda *_: ran.append("strict"))
    with pytest.raises(NonRetryableError, match="__cause__"):
        await run_handler(handler, strict=False, on_call=lambda *_: ran.append("default"))
    assert ran == ["strict", "default"]


async def test_a_thread_has_all_uses() -> None:
    enqueued: list[NewJob] = []
    gate = threading.Event()

    def handler(job: Job[Any]) -> Result:
        if not job.variables:
            job.sync.restart({"mail": job.sync.receive(["b", "a"])})
        with pytest.raises(StepFailedError) as late:
            job.sync.step("slow", gate.wait, timeout=0.01)
        if job.sync.patched("mail"):
            job.sync.enqueue("mail", "send", job.variables["mail"], delay=5)
        good, bad = job.sync.call_all("all", "invert", ({"n": n} for n in (2, 0)))
        assert isinstance(bad, StepFailedError)
        return {"seen": [late.value.type, good, bad.type, job.sync.receive("a", timeout=9)]}

    options: dict[str, Any] = {"on_call": lambda _, given: {"n": 1 / given["n"]}}
    messages = [Message("other", {}), Message("a", {"n": 1})]
    result = await run_handler(handler, messages=messages, on_enqueue=enqueued.append, **options)
    assert result == {"seen": ["TimeoutError", {"n": 0.5}, "Failed", None]}
    assert handler(make_job({"mail": {}}, **options)) == result
    assert [(one.variables, one.delay) for one in enqueued] == [
        ({"name": "a", "data": {"n": 1}}, 5)
    ]
    gate.set()


async def test_an_undo_in_a_loop_sees_its_own_round() -> None:
    undone = []

    def handler(job: Job[Any]) -> None:
        for seat in "ab":

            def release(hold: str, step: RunningStep) -> None:
                undone.append((seat, hold, step.id))  # noqa: B023 - the habit under test

            job.sync.step("hold", seat.upper, key=seat, undo=release)
        raise ValueError("sold out")

    with pytest.raises(NonRetryableError, match="sold out"):
        await run_handler(handler)
    assert undone == [("b", "B", "1:hold[b]:1:undo"), ("a", "A", "1:hold[a]:1:undo")]


@pytest.mark.parametrize("is_async", [True, False])
async def test_an_undo_sees_the_variable_that_gets_its_result(is_async: bool) -> None:
    undone: list[object] = []

    def plain(job: Job[Any]) -> None:
        hold: int
        for n in range(3):

            def release() -> None:
                undone.append((n, hold))  # noqa: B023 - the habit under test

            hold = job.sync.step("hold", lambda n=n: [n + 1], key=n, undo=release)[0]
        raise ValueError("sold out")

    async def awaiting(job: Job[Any]) -> None:
        hold: Any = "none"
        for n in range(3):

            def release() -> None:
                undone.append((n, hold[0]))  # noqa: B023

            hold = await job.step("hold", lambda n=n: [n + 1], key=n, undo=release)
        await job.step("book", lambda: int("sold out"))

    with pytest.raises(NonRetryableError, match="sold out"):
        await run_handler(awaiting if is_async else plain)
    assert undone == [(2, 3), (1, 2), (0, 1)]


async def test_a_patch_can_be_removed_before_its_step_has_ended() -> None:
    runs: list[int] = []

    async def handler(job: Job[Any]) -> Result:
        runs.append(1)
        if len(runs) == 1:
            await job.patched("fee")
        return {"run": await job.step("fee", lambda: len(runs))}

    assert await run_handler(handler) == {"run": 2}


IN_TRANSACTION = """
import asyncio
from django.conf import settings
from django.db import transaction
from millrace.testing import run_handler
database = {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
settings.configure(DATABASES={"default": database})
def handler(job):
    job.sync.step("inside", transaction.atomic(lambda: print("inside")))
    with transaction.atomic():
        job.sync.step("debit", lambda: print("debit"))
asyncio.run(run_handler(handler))
"""


def test_a_step_inside_a_transaction_is_refused() -> None:
    command = [sys.executable, "-c", IN_TRANSACTION]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.stdout == "inside\n"
    assert "the step 'debit'. It is inside an open transaction" in done.stderr


@pytest.mark.parametrize(
    ("handler", "text"),
    [
        (lambda job: job.step("pay", print, key=object()), "as key"),
        (lambda job: job.step("pay", print, key="x" * 256), "Use a hash"),
        (lambda job: job.step("pay", print, timeout=0), "at least 1 ms"),
        (lambda job: job.step("pay", print, undo="refund"), "a function as undo"),
        (lambda job: job.call("pay", "pay", id="7"), "Use job.enqueue"),
        (lambda job: job.call("pay", process="pay", attempts=1), "only for a job"),
        (lambda job: job.call_all("pay", "pay", [1]), "a mapping"),
        (lambda job: job.call_all("pay", "pay", [], concurrency=0), "a concurrency"),
        (lambda job: job.receive([]), "the name of a message"),
        (lambda job: job.receive("paid"), "messages of run_handler"),
    ],
)
async def test_a_bad_argument_is_named(handler: Callable[..., Any], text: str) -> None:
    with pytest.raises(NonRetryableError, match=text):
        await run_handler(handler)
