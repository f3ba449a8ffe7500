"""Both clients leave a gateway that stands still while its connections stay open."""

import asyncio
import contextlib
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Client, MillraceError, SyncClient, Worker

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")

PATIENCE = 30
"""Seconds. Keepalive and the deadlines of these calls take a minute or more."""


class Relay:
    """A gateway as its clients see it. While it is frozen, it accepts and forwards nothing."""

    def __init__(self, target: str) -> None:
        self.target = target
        self.address = ""
        self.is_running = asyncio.Event()
        self.is_running.set()
        self.writers: list[asyncio.StreamWriter] = []
        self.sent = b""

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Join a connection to the target."""
        answers, requests = await asyncio.open_connection(*self.target.split(":"))
        self.writers += [writer, requests]
        await asyncio.gather(self._pass_on(reader, requests), self._pass_on(answers, writer))

    async def _pass_on(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(65_536):
                await self.is_running.wait()
                self.sent += data
                writer.write(data)


@contextlib.asynccontextmanager
async def relay_to(broker: TestBroker) -> AsyncIterator[Relay]:
    relay = Relay(broker.address.removeprefix("grpc://"))
    async with await asyncio.start_server(relay.serve, "127.0.0.1") as server:
        relay.address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        try:
            yield relay
        finally:
            for writer in relay.writers:
                writer.close()
            relay.is_running.set()


@contextlib.asynccontextmanager
async def gateways(broker: TestBroker) -> AsyncIterator[tuple[str, Relay, Relay]]:
    """Give two gateways. The second is frozen, so that the calls begin at the first."""
    async with relay_to(broker) as first, relay_to(broker) as second:
        second.is_running.clear()
        yield f"{first.address},{second.address}", first, second


def swap(first: Relay, second: Relay) -> None:
    first.is_running.clear()
    second.is_running.set()


async def until_sent(relay: Relay, text: bytes) -> None:
    async with asyncio.timeout(PATIENCE):
        while text not in relay.sent:
            await asyncio.sleep(0.02)


async def outcome_of(call: Awaitable[Any]) -> Any:
    try:
        return await asyncio.wait_for(call, PATIENCE)
    except MillraceError as error:
        return error


async def test_all_kinds_of_calls_go_on_at_another_gateway(broker: TestBroker) -> None:
    run, has_begun = await broker.client.enqueue("late"), asyncio.Semaphore(0)
    loop = asyncio.get_running_loop()
    async with gateways(broker) as (address, first, second), Client(address, deadline=60) as client:
        blocking = [SyncClient(address, deadline=60) for _ in range(4)]

        async def read() -> str:
            async for event in client.runs.events(run):
                has_begun.release()
                last = event
            return str(last.name)

        def read_blocking() -> str:
            for event in blocking[0].runs.events(run):
                loop.call_soon_threadsafe(has_begun.release)
                last = event
            return str(last.name)

        await asyncio.gather(client.topology(), *(asyncio.to_thread(c.topology) for c in blocking))
        waits: list[Awaitable[Any]] = [read(), asyncio.to_thread(read_blocking)]
        waits += [client.result(run), asyncio.to_thread(blocking[1].result, run)]
        waiting = asyncio.gather(*map(outcome_of, waits))
        for _ in range(2):
            await asyncio.wait_for(has_begun.acquire(), PATIENCE)
        swap(first, second)
        commands: list[Callable[[], Awaitable[Any]]] = [
            lambda: client.enqueue("idle", id="once"),
            lambda: asyncio.to_thread(blocking[2].enqueue, "idle", id="once"),
            lambda: client.broadcast_signal("unsafe"),
            lambda: asyncio.to_thread(blocking[3].broadcast_signal, "unsafe"),
        ]
        worker = Worker(broker.client)
        worker.task("late")(lambda _: {"done": True})
        async with worker:
            one, other, *unknown = await asyncio.gather(*(outcome_of(c()) for c in commands))
            assert await waiting == ["completed", "completed", {"done": True}, {"done": True}]
        assert one.key == other.key
        for error in unknown:
            assert (error.code, error.retryable, error.not_written) == ("UNAVAILABLE", False, False)
            assert "has fallen silent" in error.reason
        for _ in range(2):
            await client.broadcast_signal("next")
            await asyncio.to_thread(blocking[3].broadcast_signal, "next")

        swap(second, first)
        assert (await outcome_of(client.topology())).cluster_size == 1


@pytest.mark.parametrize("source", ["job-stream", "poll", "push", "zeebe-poll", "zeebe-push"])
async def test_a_worker_gets_jobs_from_another_gateway(
    broker: TestBroker, source: str, request: pytest.FixtureRequest
) -> None:
    if source.startswith("zeebe-"):
        request.getfixturevalue("without_sessions")
    async with gateways(broker) as (address, first, second), Client(address, deadline=60) as client:
        kind: Any = source.removeprefix("zeebe-")
        # A job that was sent to the frozen gateway waits for the end of its lease.
        worker = Worker(client, source=kind, lease=2, long_poll=60)
        worker.task(source)(lambda job: job.variables)
        async with worker:
            await broker.client.result(await broker.client.enqueue(source))
            swap(first, second)
            await until_sent(second, source.encode())
            run = await broker.client.enqueue(source, {"after": True})
            assert await broker.client.result(run, timeout=PATIENCE) == {"after": True}


async def test_a_call_stays_while_no_other_gateway_answers(broker: TestBroker) -> None:
    async with gateways(broker) as (address, first, _), Client(address, deadline=60) as client:
        blocking = SyncClient(address, deadline=60)
        await asyncio.gather(client.topology(), asyncio.to_thread(blocking.topology))
        first.is_running.clear()
        asyncio.get_running_loop().call_later(5, first.is_running.set)
        await asyncio.gather(
            client.broadcast_signal("slow"), asyncio.to_thread(blocking.broadcast_signal, "slow")
        )
        assert first.sent.count(b"slow") == 2
