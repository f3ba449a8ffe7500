"""Durable steps where they meet messages, pauses, odd errors and the size of a request."""

from datetime import timedelta
from typing import TYPE_CHECKING, Any

import pytest
from test_steps import DAY, incident, run

from millrace import Job, Result, RetryableError, StepFailedError, Worker
from millrace._steps import journal

if TYPE_CHECKING:
    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


async def test_a_wait_gets_the_message_of_a_later_step(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> Result:
        async def ask() -> None:
            await broker.client.publish_message("reply", job.id, {"n": 1}, time_to_live=0)

        reply = job.wait_for("reply", correlation_key=job.id, timeout=DAY)
        _, message = await job.all(job.step("ask", ask), reply)
        return {"reply": message}

    assert await run(broker, handler) == {"reply": {"n": 1}}


async def test_a_step_does_not_begin_if_its_wait_is_refused(broker: TestBroker) -> None:
    ran = []

    async def handler(job: Job[Any]) -> None:
        await job.all(
            job.wait_for("reply", correlation_key=job.id),
            job.call("call", process="none"),
            job.step("ask", lambda: ran.append("ask")),
        )

    assert "refused to write the journal" in await incident(broker, handler)
    assert ran == []


async def test_a_time_that_is_over_counts_as_none(broker: TestBroker) -> None:
    async def handler(job: Job[Any]) -> Result:
        await job.sleep("rest", -DAY)
        return {"late": await job.wait_for("late", correlation_key=job.id, timeout=-1)}

    assert await run(broker, handler) == {"late": None}


async def test_an_error_can_ask_for_a_longer_pause(
    broker: TestBroker, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked: list[timedelta | float | None] = [timedelta(minutes=10), 0.5, None]
    pauses_ms: list[int] = []
    write = journal.Journal.write

    def note(self: journal.Journal, entries: list[pb.NewEntry], **options: Any) -> object:
        pauses_ms.extend(one.sleep.duration_ms for one in entries if one.HasField("sleep"))
        return write(self, entries, **options)

    def limited() -> None:
        if asked:
            raise RetryableError("too many requests", backoff=asked.pop(0))

    monkeypatch.setattr(journal.Journal, "write", note)
    await run(broker, lambda job: job.step("ask", limited, attempts=4))
    assert pauses_ms == [600_000, 2_000, 4_000]


class UnreadableError(Exception):
    """Its class has faults of its own."""

    def __str__(self) -> str:
        raise LookupError("text")

    @property
    def code(self) -> str:
        """Fail, as the text does."""
        raise LookupError("code")


async def test_an_error_that_cannot_be_read_fails_its_step(broker: TestBroker) -> None:
    def ask() -> None:
        raise UnreadableError

    async def handler(job: Job[Any]) -> Result:
        with pytest.raises(StepFailedError) as caught:
            await job.step("ask", ask)
        return {"type": caught.value.type, "code": caught.value.code}

    assert await run(broker, handler) == {"type": "UnreadableError", "code": None}


async def test_calls_need_not_fit_into_one_request(broker: TestBroker) -> None:
    lengths, worker = [2_200_000, 1, 2, 2_200_001], Worker(broker.client)
    worker.task("measure")(lambda job: {"length": len(job.variables["text"])})

    async def handler(job: Job[Any]) -> Result:
        calls = (job.call(f"part-{one}", "measure", {"text": "x" * one}) for one in lengths)
        return {"lengths": [result["length"] for result in await job.all(*calls)]}

    async with worker:
        assert await run(broker, handler) == {"lengths": lengths}
