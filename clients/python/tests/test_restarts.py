"""A broker that is killed and started again while a worker works."""

import asyncio
import contextlib
import os
import socket
from typing import TYPE_CHECKING, Any

import pytest
from conftest import NODE, ROOT

from millrace import Client, Job, MillraceError, Worker

if TYPE_CHECKING:
    from pathlib import Path

INSTANCES = 40
"""Instances that are started between two kills."""


async def start_broker(folder: Path, port: int) -> asyncio.subprocess.Process:
    """Start a broker with the data of the last one, and wait until it answers."""
    env = {name: text for name, text in os.environ.items() if not name.startswith("MILLRACE_")}
    program = str(ROOT / "broker/bin/millrace.js")
    flags = [f"--data-dir={folder}", f"--port={port}", "--management-port=0"]
    process = await asyncio.create_subprocess_exec(
        NODE, program, "broker", *flags, env=env, stdout=asyncio.subprocess.DEVNULL
    )
    try:
        await asyncio.wait_for(until_served(port), 180)
    except BaseException:
        process.kill()
        await process.wait()
        raise
    return process


async def until_served(port: int) -> None:
    """Wait until the partition takes commands. The gateway listens before that."""
    async with Client(f"127.0.0.1:{port}") as client:
        while True:
            with contextlib.suppress(MillraceError):
                await client.deploy(ROOT / "examples/first-worker/order.bpmn")
                return
            await asyncio.sleep(0.1)


@pytest.mark.parametrize(
    ("kills", "source"),
    [
        (1, "auto"),
        pytest.param(8, "auto", marks=pytest.mark.slow),
        pytest.param(4, "push", marks=pytest.mark.slow),
        pytest.param(4, "poll", marks=pytest.mark.slow),
    ],
)
async def test_no_instance_is_lost_and_none_completes_twice(
    tmp_path: Path, kills: int, source: Any
) -> None:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    runs: dict[int, int] = {}
    worker = Worker(f"127.0.0.1:{port}", lease=3, source=source)

    @worker.task("charge-card")
    async def charge_card(job: Job[Any]) -> dict[str, Any]:
        runs[job.process_instance_key] = runs.get(job.process_instance_key, 0) + 1
        await asyncio.sleep(0.02)
        return {"charged": job.variables["total"]}

    broker = await start_broker(tmp_path, port)
    created: set[int] = set()
    try:
        async with Client(f"127.0.0.1:{port}", deadline=60) as client, worker:
            for kill in range(kills + 1):
                for number in range(INSTANCES):
                    request_id = f"{kill}-{number}"
                    instance = await client.create_instance(
                        "order", {"total": number}, request_id=request_id
                    )
                    created.add(instance.key)
                if kill < kills:
                    broker.kill()
                    await broker.wait()
                    broker = await start_broker(tmp_path, port)
            for key in created:
                # An instance that has completed is not there any more.
                while await exists(client, key):
                    await asyncio.sleep(0.05)
            done = worker.metrics().types["charge-card"]
    finally:
        broker.terminate()
        await broker.wait()
    assert set(runs) == created
    assert len(created) == (kills + 1) * INSTANCES
    # The broker may write a completion and be killed before it answers. Then the worker learns that
    # the job is gone, or does not know its outcome when the lease ends.
    unconfirmed = done.gone + done.unknown
    assert done.completed <= len(created) <= done.completed + unconfirmed


async def exists(client: Client, instance_key: int) -> bool:
    """Return whether an instance still runs."""
    try:
        await client.set_variables(instance_key, {"seen": True})
    except MillraceError as error:
        if error.code == "NOT_FOUND":
            return False
        raise
    return True
