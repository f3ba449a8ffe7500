"""The clients under real web servers. `npm run try -- python-servers` runs this; CI does not."""

import asyncio
import os
import socket
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

import pytest

from millrace import Worker

if TYPE_CHECKING:
    from pathlib import Path

    from millrace.testing import TestBroker

REQUESTS = 40
APPLICATION = """
import asyncio, contextlib, os
from millrace import Client, MillraceError, SyncClient
client, other = SyncClient(), Client()
client.schedules.set("nightly", job="report", cron="0 3 * * *")

def topology():
    # asyncio.run would replace the handler of SIGINT, with which uWSGI stops its workers.
    with contextlib.closing(asyncio.new_event_loop()) as loop:
        return loop.run_until_complete(other.topology())

if os.environ["USES_ASYNC_CLIENT"]:
    topology()

def application(request, respond):
    if (name := request["PATH_INFO"][1:]) != "async":
        text = client.result(client.enqueue("echo", {"name": name}))["name"]
    else:
        try:
            text = str(topology().cluster_size)
        except MillraceError as error:
            text = error.reason
    respond("200 OK", [("content-length", str(len(text)))])
    return [text.encode()]
"""
GUNICORN = "-m gunicorn web --bind fd://{fd} --workers 2"
UWSGI = "start.py --http-socket fd://{fd} --module web --master --processes 2 --die-on-term"


@pytest.mark.asyncio(loop_scope="module")
@pytest.mark.parametrize(
    ("command", "uses_async_client", "async_answer"),
    [
        (GUNICORN, False, "1"),
        (f"{GUNICORN} --preload", True, "1"),
        (f"{GUNICORN} --preload --worker-class gthread --threads 4", False, "1"),
        (f"{GUNICORN} --worker-class gevent", False, "gevent"),
        (f"{GUNICORN} --preload --worker-class gevent", False, "gevent"),
        (UWSGI, False, "1"),
        (f"{UWSGI} --threads 4", False, "1"),
        (f"{UWSGI} --lazy-apps", True, "1"),
        (UWSGI, True, "uWSGI"),
    ],
)
async def test_each_request_gets_its_result(
    broker: TestBroker, tmp_path: Path, command: str, uses_async_client: bool, async_answer: str
) -> None:
    (tmp_path / "web.py").write_text(APPLICATION)
    (tmp_path / "start.py").write_text("import pyuwsgi\npyuwsgi.run()")
    flag = "1" if uses_async_client else ""
    env = {**os.environ, "MILLRACE_ADDRESS": broker.address, "USES_ASYNC_CLIENT": flag}
    worker, names = Worker(broker.client), [f"n{number}" for number in range(REQUESTS)]
    worker.task("echo")(lambda job: job.variables)
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(8) as threads:
        fd, port = listener.fileno(), listener.getsockname()[1]

        def get(path: str) -> str:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}", timeout=60) as answer:
                return str(answer.read().decode())

        words = [sys.executable, *command.format(fd=fd).split()]
        with subprocess.Popen(words, cwd=tmp_path, env=env, pass_fds=[fd]) as server:
            try:
                async with worker:
                    assert await asyncio.to_thread(lambda: list(threads.map(get, names))) == names
                answer = get("async")
                assert answer == "1" if async_answer == "1" else async_answer in answer
            finally:
                server.terminate()
    assert server.returncode == 0
