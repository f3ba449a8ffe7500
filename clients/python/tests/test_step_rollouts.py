"""The rules of steps where they need a broker: cancellations, marks, codecs and other workers."""

import asyncio
import os
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import pytest
from runner_setup import until
from test_codec import IBAN, files_of

from millrace import Client, Job, MillraceError, RunningStep, Worker
from millrace.codec import Codec, Encrypt, FolderKeys
from millrace.testing import check_replay

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


def worker_of(client: Client, name: str, handler: Callable[..., Any], **options: Any) -> Worker:
    worker = Worker(client, **options)
    worker.task(name)(handler)
    return worker


async def parked(worker: Worker, name: str) -> None:
    await until(lambda: worker.metrics().types[name].given_back)


async def test_a_cancellation_aborts_only_a_step_without_an_undo(broker: TestBroker) -> None:
    name, seen, is_aborted = os.urandom(4).hex(), list[str](), asyncio.Event()

    async def plain() -> None:
        seen.append("began")
        try:
            await asyncio.Event().wait()
        finally:
            is_aborted.set()

    async def handler(job: Job[Any]) -> None:
        hold = job.step("hold", is_aborted.wait, undo=lambda: seen.append("undone"))
        await job.all(hold, job.step("plain", plain))

    async with worker_of(broker.client, name, handler):
        run = await broker.client.enqueue(name)
        await until(lambda: seen)
        await broker.client.runs.cancel(run)
        with pytest.raises(MillraceError, match="ABORTED"):
            await broker.client.result(run, timeout=30)
    assert seen == ["began", "undone"]


async def test_a_step_has_the_attempts_of_its_job(broker: TestBroker) -> None:
    tries = []

    async def handler(job: Job[Any]) -> None:
        await job.step("charge", lambda: tries.append(job.attempt) or 1 / 0)  # type: ignore[func-returns-value]

    async with worker_of(broker.client, "bounded", handler):
        run = await broker.client.enqueue("bounded", attempts=3, backoff=(1, 1))
        await broker.run_for(10)
        with pytest.raises(MillraceError, match="division by zero"):
            await broker.client.result(run, timeout=1)
    assert tries == [1, 1, 1]


async def test_sealed_names_are_marked_and_undone(broker: TestBroker, tmp_path: Path) -> None:
    name, undone = os.urandom(4).hex(), list[str]()
    encrypt = Encrypt(variables=["iban"], subject="owner", keys=FolderKeys(tmp_path), texts=True)

    async def handler(job: Job[Any]) -> None:
        await job.sleep("first", 0, key=IBAN)
        await job.step("hold", lambda: IBAN, key=IBAN, undo=undone.append)
        await job.race(stop=job.receive("stop"), work=lambda: job.sync.sleep("work", 0))
        await job.step("ship", lambda: 1 / 0, key=IBAN)

    client = Client(broker.address, tls=False, codec=Codec(encrypt=encrypt))
    async with client, worker_of(client, name, handler):
        variables = {"owner": 7, "iban": IBAN}
        run = await client.enqueue(name, variables, attempts=1, on_exhausted="fail")
        with pytest.raises(MillraceError) as failed:
            await client.result(run, timeout=30)
    assert (failed.value.incident, undone) == (None, [IBAN])
    assert IBAN.encode() not in files_of(broker._folder)


async def old(job: Job[Any]) -> None:
    await job.receive("go")
    await job.step("charge", lambda: None)


async def new(job: Job[Any]) -> None:
    if await job.patched("prepay"):
        await job.step("prepay", lambda: None)
    await job.receive("go")


async def unguarded(job: Job[Any]) -> None:
    await job.step("prepay", lambda: None)
    await job.receive("go")


async def test_a_replay_is_checked_in_both_directions(broker: TestBroker) -> None:
    for begun, fitting, text in ((old, new, "the wait 'receive:go'"), (new, new, "'prepay'")):
        name = begun.__name__
        async with worker_of(broker.client, name, begun) as worker:
            await broker.client.enqueue(name)
            await parked(worker, name)
        for handler in (begun, fitting):
            check = await check_replay(broker.client, name, handler)
            assert (check.checked, check.departures) == (1, ())
        check = await check_replay(broker.client, name, unguarded if begun is old else old)
        assert text in check.departures[0].problem


@dataclass
class Order:
    """An input with a field that earlier runs lack."""

    plan: str


async def test_an_input_that_does_not_fit_is_handed_back(broker: TestBroker) -> None:
    async def stricter(order: Order, job: Job[Any]) -> None:
        await old(job)

    async with worker_of(broker.client, "typed", old) as worker:
        run = await broker.client.enqueue("typed", attempts=1, on_exhausted="fail")
        await parked(worker, "typed")
    await broker.client.runs.send(run, "go")
    async with worker_of(broker.client, "typed", stricter) as worker:
        await parked(worker, "typed")
    await broker.advance(60)
    async with worker_of(broker.client, "typed", old):
        assert await broker.client.result(run, timeout=30) is None


async def test_a_sealed_run_waits_for_a_worker_with_its_key(
    broker: TestBroker, tmp_path: Path
) -> None:
    def client_of(folder: str) -> Client:
        (tmp_path / folder).mkdir()
        keys = FolderKeys(tmp_path / folder)
        encrypt = Encrypt(variables=["iban"], subject="owner", keys=keys, texts=True)
        return Client(broker.address, tls=False, codec=Codec(encrypt=encrypt))

    async with client_of("right") as client, client_of("wrong") as wrong:
        async with worker_of(client, "sealed", new) as worker:
            run = await client.enqueue("sealed", {"owner": 7, "iban": IBAN}, on_exhausted="fail")
            await parked(worker, "sealed")
        await client.runs.send(run, "go")
        for other in (broker.client, wrong):
            async with worker_of(other, "sealed", new) as worker:
                await parked(worker, "sealed")
            await broker.advance(60)
        async with worker_of(client, "sealed", new):
            assert await client.result(run, timeout=30) is None


async def test_the_next_try_of_a_step_sees_its_checkpoint(broker: TestBroker) -> None:
    starts = []

    async def handler(job: Job[Any]) -> None:
        async def copy(_: RunningStep) -> None:
            starts.append(at := job.variables.get("at", 0))
            job.progress({"at": at + 2})
            assert at == 4

        await job.step("copy", copy, backoff=(0, 0))

    async with worker_of(broker.client, "copy", handler):
        await broker.client.result(await broker.client.enqueue("copy", attempts=3), timeout=30)
    assert starts == [0, 2, 4]
