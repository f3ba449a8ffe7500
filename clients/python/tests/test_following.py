"""Output and its readers, on a broker."""

import asyncio
from contextlib import aclosing
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Job, MillraceError, NonRetryableError, SyncClient, Worker
from millrace._connection import Connection
from millrace._sync.connection import BlockingConnection
from millrace.errors import from_status

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Iterable

    from millrace.api import RunEvent
    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")

TOKENS = 1_200


def outputs(events: Iterable[RunEvent]) -> list[RunEvent]:
    return [event for event in events if event.kind == "output"]


def brittle(sound: Any) -> Any:
    """Make each stream break after its first response."""

    async def responses(*arguments: Any) -> AsyncIterator[Any]:
        async with aclosing(sound(*arguments)) as stream:
            async for response in stream:
                yield response
                raise from_status("UNAVAILABLE", "cut")

    return responses


@pytest.mark.parametrize("breaks", [False, True])
async def test_a_replay_repeats_nothing(
    broker: TestBroker, breaks: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    for kind in (Connection, BlockingConnection) if breaks else ():
        monkeypatch.setattr(kind, "responses", brittle(kind.responses))
    client, job_type, tries = broker.client, f"answer-{breaks}", list[int]()
    worker = Worker(client)

    @worker.task(job_type)
    async def answer(job: Job[Any]) -> None:
        def write() -> None:
            tries.append(1)
            for n in range(TOKENS if len(tries) > 1 else 1):
                job.sync.emit("token", {"n": n})
            if len(tries) == 1:
                raise OSError("cut off")

        await job.emit("begin")
        await job.step("write:all", write, attempts=2, backoff=(0.001, 0.001))
        await job.sleep("pause", 3_600)
        with pytest.raises(NonRetryableError, match="in parts"):
            await job.emit("large", {"text": "x" * 70_000})
        await job.emit("end")

    async with worker:
        run = await client.enqueue(job_type)
        events = []
        async for event in client.runs.events(run):
            events.append(event)
            if event.name in {"sleeping", "retrying"}:
                await broker.run_for(3_600, within=120)
    begin, cut, *tokens, end = outputs(events)
    assert [(one.name, one.step) for one in (begin, cut, end)] == [
        ("begin", None),
        ("token", "write:all"),
        ("end", None),
    ]
    assert [one.data["n"] for one in tokens] == list(range(TOKENS))
    assert all((one.execution or 0) > (cut.execution or 0) for one in tokens)

    def read_blocking() -> list[RunEvent]:
        with SyncClient(broker.address) as blocking:
            with pytest.raises(MillraceError, match="cursor"):
                list(blocking.runs.events(run.key, after="x"))
            return list(blocking.runs.events(run.key, after=cut.cursor))

    rest = outputs(await asyncio.to_thread(read_blocking))
    assert [one.data for one in rest] == [one.data for one in (*tokens, end)]


async def test_a_watch_has_the_open_runs_and_their_changes(broker: TestBroker) -> None:
    run, states = await broker.client.enqueue("watched"), []
    async for change in broker.client.runs.watch("watched"):
        states.append(change.run and change.run.state)
        if len(states) == 2:
            break
        await broker.client.runs.cancel(run)
    assert states == ["waiting", "canceled"]


async def test_output_that_is_refused_later_raises_an_incident(broker: TestBroker) -> None:
    worker = Worker(broker.client)

    @worker.task("refused")
    async def refused(job: Job[Any]) -> None:
        await job.emit("😀" * 100)
        await job.emit("huge", {"n": 2**70})

    async with worker:
        run = await broker.client.enqueue("refused")
        with pytest.raises(MillraceError, match="was not stored"):
            await broker.client.result(run.key)


async def test_a_blocking_watch_sees_a_change_and_resumes(broker: TestBroker) -> None:
    def watch() -> None:
        with SyncClient(broker.address) as client:
            first, changes = client.enqueue("resumed"), client.runs.watch("resumed")
            listed = next(changes)
            client.runs.cancel(first)
            changed = next(changes)
            assert [one.run and one.run.state for one in (listed, changed)] == [
                "waiting",
                "canceled",
            ]
            # Only a cursor leads to a run that has ended before the watch begins.
            missed = client.enqueue("resumed")
            client.runs.cancel(missed)
            runs = (one.run for one in client.runs.watch("resumed", after=changed.cursor))
            assert next(run for run in runs if run and run.key == missed.key).state == "canceled"

    await asyncio.to_thread(watch)


async def test_a_checkpoint_keeps_the_output_before_it(broker: TestBroker) -> None:
    client = broker.client
    worker = Worker(client)

    @worker.task("paged")
    async def paged(job: Job[Any]) -> None:
        first = job.variables.get("next", 0)
        for page in range(first, 6):
            await job.emit(str(page))
            if page == 4 and first == 0:
                raise OSError("no paper")
            job.progress({"next": page + 1})

    async with worker:
        run = await client.enqueue("paged", backoff=(0.001, 0.001))
        events = [event async for event in client.runs.events(run)]
    discarded = {event.part for event in events if event.kind == "discard"}
    assert [one.name for one in outputs(events) if one.part not in discarded] == list("012345")
