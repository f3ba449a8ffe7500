"""Clients and workers inside other programs: many event loops, threads, forks and Django."""

import asyncio
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

import pytest

from millrace import Client, MillraceError, Worker

if TYPE_CHECKING:
    from pathlib import Path

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


def output(broker: TestBroker, program: str, *arguments: str) -> list[str]:
    env = {**os.environ, "MILLRACE_ADDRESS": broker.address}
    command = [sys.executable, "-uc", program, *arguments]
    return subprocess.check_output(command, env=env, text=True, timeout=120).splitlines()


async def test_one_client_serves_many_event_loops(broker: TestBroker) -> None:
    client = Client(broker.address)

    def ask(_: int) -> int:
        return asyncio.run(client.topology()).cluster_size

    with ThreadPoolExecutor(4) as threads:
        assert threads.submit(ask, 0).result() == 1
        assert list(threads.map(ask, range(20))) == [1] * 20
    assert len(client._connection._by_loop) == 2
    with pytest.raises(MillraceError, match="NOT_FOUND"):
        await client.create_instance("missing")
    await client.close()
    with pytest.raises(MillraceError, match="CLOSED"):
        await client.topology()


async def test_a_worker_runs_in_a_thread_until_it_is_stopped(broker: TestBroker) -> None:
    worker = Worker(broker.client)
    worker.task("charge-card")(lambda _: {"charged": 1})
    running = asyncio.create_task(asyncio.to_thread(worker.run))
    try:
        assert (await broker.client.run_instance("order", timeout=30)).variables == {"charged": 1}
    finally:
        worker.stop()
    await running


FORKING = """
import asyncio, multiprocessing, os, threading
from millrace import Client, MillraceError, Worker
client = Client()
worker = Worker(client)
worker.task("charge-card")(lambda job: {"is_own": job._wire.worker.endswith(f"-{os.getpid()}")})

async def work():
    try:
        async with worker:
            print((await client.run_instance("order", timeout=30)).variables)
    except MillraceError as error:
        print(error.code, "spawn" in error.reason)

def in_child():
    child = multiprocessing.get_context("fork").Process(target=lambda: asyncio.run(work()))
    child.start()
    child.join()

"""


async def test_a_forked_child_has_the_client_and_a_name_of_its_own(broker: TestBroker) -> None:
    program = """
for _ in range(2):
    asyncio.run(client.topology())
in_child()
asyncio.run(work())
"""
    assert output(broker, FORKING + program) == ["{'is_own': True}"] * 2


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lists native threads")
async def test_a_fork_waits_for_the_native_threads_of_grpc(broker: TestBroker) -> None:
    program = """
from pathlib import Path
names = set()
def note():
    for thread in Path("/proc/self/task").iterdir():
        with contextlib.suppress(OSError):
            names.add((thread / "comm").read_text())
note()
before = names | {"millrace\\n"}  # The thread of the shared event loop is not one of gRPC.
os.register_at_fork(after_in_parent=note)
for _ in range(100):
    for _ in range(2):
        asyncio.run(client.topology())
    os.waitpid(os.fork() or os._exit(0), 0)
print(names - before)
"""
    assert output(broker, "import contextlib" + FORKING + program) == ["set()"]


async def test_the_child_of_a_running_worker_is_told_the_remedy(
    broker: TestBroker, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The fork handlers of gRPC can abort such a child before it runs any code.
    monkeypatch.setenv("GRPC_ENABLE_FORK_SUPPORT", "0")
    program = """
threading.Thread(target=worker.run).start()
asyncio.run(client.run_instance("order", timeout=30))
in_child()
worker.stop()
"""
    assert output(broker, FORKING + program) == ["FAILED_PRECONDITION True"]


async def test_the_end_of_a_program_drains_a_worker_in_a_thread(broker: TestBroker) -> None:
    program = """
import asyncio, threading
from millrace import Client, Worker
worker, began = Worker(drain_timeout=0), threading.Event()

@worker.task("charge-card")
async def never_stop(job):
    began.set()
    while True:
        try:
            await asyncio.sleep(600)
        except asyncio.CancelledError:
            print(job.lost)

threading.Thread(target=worker.run, daemon=True).start()
print(asyncio.run(Client().create_instance("order")).key)
began.wait()
"""
    key, reason, *_ = output(broker, program)
    assert reason == "closing"
    await broker.client.cancel_instance(int(key))


async def test_django_has_no_connection_left_after_a_job(
    broker: TestBroker, tmp_path: Path
) -> None:
    program = """
import asyncio, sys
from django.conf import settings
from django.db import connections
from millrace import Client, Worker
settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1]}}
)
worker, used = Worker(), []

@worker.task("charge-card")
def query(job):
    used.append(connections["default"])
    used[-1].cursor().execute("select 1")

async def main():
    async with worker, Client() as client:
        await client.run_instance("order", timeout=30)
    print([one.connection for one in used])

asyncio.run(main())
"""
    assert output(broker, program, str(tmp_path / "db")) == ["[None]"]
