"""A worker is ready only while it can get jobs. `npm test -- recipes` also cuts its connection."""

import asyncio
import logging
from typing import TYPE_CHECKING, Any

import pytest

from millrace import Worker, WorkerHealth

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")

_TRIES_MAX = 6_000


async def until(condition: Callable[[], object]) -> None:
    for _ in range(_TRIES_MAX):
        if condition():
            return
        await asyncio.sleep(0.01)
    pytest.fail("The condition never held")


@pytest.mark.parametrize("source", ["job-stream", "push", "poll"])
async def test_it_is_ready_from_the_first_answer_to_the_drain(
    broker: TestBroker, source: Any
) -> None:
    worker = Worker(broker.client, source=source, long_poll=0.1)
    worker.task("idle")(lambda _: None)
    assert worker.health() == WorkerHealth(False, "the worker does not run")
    async with worker:
        assert worker.health() == WorkerHealth(False, "no jobs of 'idle': not served yet")
        await until(lambda: worker.health() == WorkerHealth(True))
        await worker.drain()
        assert worker.health() == WorkerHealth(False, "the worker is draining")


@pytest.mark.parametrize("source", ["job-stream", "poll"])
async def test_it_is_not_ready_while_the_broker_refuses(broker: TestBroker, source: Any) -> None:
    worker = Worker(broker.client, source=source, tenant_ids="no-such-tenant")
    worker.task("refused")(lambda _: None)
    async with worker:
        await until(lambda: "tenan" in (worker.health().problem or ""))
        assert not worker.health().ready


async def test_the_server_outlives_bad_requests(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "millrace")
    worker = Worker(broker.client)
    worker.task("idle")(lambda _: None)
    with pytest.raises(ValueError, match="Expected a health_address"):
        await worker.serve(health_address="8001")
    serving = asyncio.create_task(worker.serve(health_address="127.0.0.1:0"))
    await until(lambda: worker.health().ready)
    (url,) = (vars(one)["url"] for one in caplog.records if hasattr(one, "url"))

    async def ask(request: bytes) -> bytes:
        reader, writer = await asyncio.open_connection("127.0.0.1", int(url.rpartition(":")[2]))
        writer.write(request)
        writer.write_eof()
        answer = await reader.read()
        writer.close()
        return answer

    assert [await ask(b""), await ask(b"no HTTP")] == [b"", b""]
    assert (await ask(b"GET / HTTP/1.1\r\n\r\n")).endswith(b'{"ready": true, "problem": null}')
    assert (await ask(b"HEAD / HTTP/1.1\r\n\r\n")).endswith(b"\r\n\r\n")
    worker.stop()
    assert await serving == ()
    assert [one for one in caplog.records if one.levelno >= logging.ERROR] == []
