"""The habits of Python are safe with steps, or refused. The test kit replays after every step."""

import asyncio
import contextlib
import subprocess
import sys
import threading
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Job, Message, NewJob, NonRetryableError, Result, RunningStep, StepFailedError
from millrace.testing import make_job, run_handler

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable


async def limited(use: Awaitable[Any], seconds: float, how: str) -> Any:
    if how == "timeout":
        async with asyncio.timeout(seconds):
            return await use
    return await asyncio.wait_for(use, seconds)


async def test_a_loop_needs_keys() -> None:
    paid: list[int] = []

    async def handler(job: Job[Any]) -> None:
        loads = [asyncio.create_task(job.step("load", lambda n=n: n, key=n)) for n in range(6)]
        for n in await asyncio.gather(*loads):
            await job.step("pay", lambda n=n: paid.append(n), key=n if job.variables else None)
            await job.sleep("pace", 1)

    await run_handler(handler, {"keys": True})
    assert sorted(paid) == list(range(6))
    with pytest.raises(NonRetryableError, match="has used the name 'pay' before"):
        await run_handler(handler)
    assert len(paid) == 7


@pytest.mark.parametrize("how", ["wait_for", "timeout"])
async def test_a_limit_around_a_call_is_refused(how: str) -> None:
    async def handler(job: Job[Any]) -> None:
        with contextlib.suppress(TimeoutError):
            await limited(job.call("charge", "unserved"), 600, how)
        await job.step("fallback", lambda: None)

    with pytest.raises(NonRetryableError, match=r"within a time limit.*Pass timeout"):
        await run_handler(handler)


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


async def test_a_branch_that_awaits_an_answer_is_not_cut_off() -> None:
    async def handler(job: Job[Any]) -> str:
        async def ask() -> None:
            loop = asyncio.get_running_loop()
            answer = loop.create_future()
            threading.Timer(0.1, loop.call_soon_threadsafe, (answer.set_result, None)).start()
            await answer
            await job.step("ask", lambda: None)

        return (await job.race(rest=job.sleep("rest", 60), asked=ask()))[0]

    assert await run_handler(handler) == "asked"


async def test_the_cause_of_a_failure_cannot_lead_down_both_branches() -> None:
    ran: list[str] = []

    async def handler(job: Job[Any]) -> None:
        try:
            await job.step("charge", lambda: 1 / 0)
        except StepFailedError as error:
            await job.call("declined" if error.__cause__ else "unknown", "note")
        await job.sleep("rest", 1)

    await run_handler(handler, on_call=lambda *_: ran.append("called"))
    assert ran == ["called"]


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


async def test_an_undo_in_a_loop_gets_its_own_result() -> None:
    undone = []

    def handler(job: Job[Any]) -> None:
        for seat in "ab":
            job.sync.step("hold", seat.upper, key=seat, undo=release)
        raise NonRetryableError("sold out")

    def release(hold: str, step: RunningStep) -> None:
        undone.append((hold, step.id))

    with pytest.raises(NonRetryableError, match="sold out"):
        await run_handler(handler)
    assert undone == [("B", "1:hold[b]:1:undo"), ("A", "1:hold[a]:1:undo")]


async def test_completed_children_are_undone_with_their_inputs_and_results() -> None:
    undone = []

    def handler(job: Job[Any]) -> None:
        job.sync.call("fee", "pay", {"n": 9}, undo=refund)
        job.sync.call_all("all", "pay", [{"n": n} for n in range(3)], undo=refund)
        raise NonRetryableError("sold out")

    def refund(result: dict[str, float], step: RunningStep) -> None:
        undone.append((step.id, step.input["n"], result["paid"]))

    with pytest.raises(NonRetryableError, match="sold out"):
        await run_handler(handler, on_call=lambda _, given: {"paid": 18 // given["n"]})
    assert undone == [("1:all#2:1:undo", 2, 9), ("1:all#1:1:undo", 1, 18), ("1:fee#0:1:undo", 9, 2)]


async def test_output_that_json_cannot_hold_ends_the_tries_of_its_step() -> None:
    async def handler(job: Job[Any]) -> str:
        try:
            await job.step("sum", lambda: job.emit("total", {"sum": float("nan")}), attempts=2)
        except StepFailedError as error:
            return error.type
        return "stored"

    assert "NonRetryable" in str(await run_handler(handler))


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
