"""`python -m millrace worker`."""

import asyncio
import contextlib
import os
import re
import signal
import subprocess
import sys
import threading
import urllib.request
from typing import TYPE_CHECKING

import pytest

from millrace.__main__ import _main

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from millrace.testing import TestBroker

LIFE_SECONDS_MAX = 300
"""Ends a worker for whose output a failing test would wait for ever."""
JOBS = """
import time
from millrace import Worker
main = Worker(drain_timeout=3600)

@main.task("version")
def version(job):
    print("began with", main.metrics().max_jobs, flush=True)
    time.sleep(job.variables.get("seconds", 0))
    return {"version": 1}
"""
FORKING = """
import multiprocessing, time
from millrace import Worker
worker = Worker()

@worker.task("fork")
def fork(job):
    codes = set()
    for done in range(40):
        child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(0.02,))
        child.start()
        job.report(done)
        child.join()
        codes.add(child.exitcode)
    return {"codes": sorted(codes)}
"""


@contextlib.contextmanager
def started(address: str, folder: Path, *words: str) -> Iterator[subprocess.Popen[str]]:
    """Run Python with these arguments, and end it with the test."""
    env = {**os.environ, "MILLRACE_ADDRESS": address}
    with subprocess.Popen(
        [sys.executable, *words],
        cwd=folder,
        env=env,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        limit = threading.Timer(LIFE_SECONDS_MAX, process.kill)
        limit.start()
        try:
            yield process
        finally:
            limit.cancel()
            process.kill()


def line_with(process: subprocess.Popen[str], text: str) -> str:
    before = ""
    for line in process.stdout or ():
        if text in line:
            return line
        before += line
    raise AssertionError(f"Expected {text!r}, but the output ended: {before}")


@pytest.mark.asyncio(loop_scope="module")
async def test_it_is_healthy_reloads_and_drains(broker: TestBroker, tmp_path: Path) -> None:
    client, source = broker.client, tmp_path / "jobs.py"
    source.write_text(JOBS)
    flags = ["--reload", "--health-address", "127.0.0.1:0"]
    with started(broker.address, tmp_path, "-m", "millrace", "worker", "jobs:main", *flags) as ours:
        (url,) = re.findall(r"http://[\d.:]+", line_with(ours, "health check"))
        assert await client.result(await client.enqueue("version")) == {"version": 1}
        assert (await asyncio.to_thread(urllib.request.urlopen, url)).status == 200

        source.write_text("def broken(")
        line_with(ours, "restarts when a file changes")
        source.write_text(JOBS.replace(": 1}", ": 2}"))
        run = await client.enqueue("version", {"seconds": 1})
        line_with(ours, "began")
        ours.send_signal(signal.SIGINT)
        assert await client.result(run) == {"version": 2}
        assert ours.wait() == 0


@pytest.mark.asyncio(loop_scope="module")
async def test_flags_win_and_the_worker_ends_with_its_supervisor(
    broker: TestBroker, tmp_path: Path
) -> None:
    (tmp_path / "jobs.py").write_text(JOBS.replace("main", "worker"))
    run = await broker.client.enqueue("version", {"seconds": 3600})
    flags = ["--reload", "--max-jobs", "3", "--drain-timeout", "10ms"]
    with started(broker.address, tmp_path, "-m", "millrace", "worker", "jobs", *flags) as ours:
        assert line_with(ours, "began") == "began with 3\n"
        ours.kill()
        ours.communicate(timeout=LIFE_SECONDS_MAX)  # The output ends with the child.
    assert getattr(await broker.client.runs.get(run), "state", None) == "waiting"


@pytest.mark.asyncio(loop_scope="module")
async def test_a_child_that_a_handler_forks_is_not_aborted(
    broker: TestBroker, tmp_path: Path
) -> None:
    (tmp_path / "jobs.py").write_text(FORKING)
    with started(broker.address, tmp_path, "-m", "millrace", "worker", "jobs"):
        run = await broker.client.enqueue("fork", attempts=1)
        assert await broker.client.result(run, timeout=LIFE_SECONDS_MAX) == {"codes": [0]}


@pytest.mark.parametrize(
    ("words", "remedy"),
    [
        (["absent.jobs"], "Run this in its project"),
        (["jobs.py"], "such as shop.jobs"),
        (["json"], "Add `worker = Worker()`"),
        (["json", "--drain-timeout", "30"], "such as 30s"),
        (["json", "--max-jobs", "0"], "from 1"),
        (["json", "--health-address", "8001"], "0.0.0.0:8001"),
    ],
)
def test_wrong_arguments_name_the_remedy(
    words: list[str],
    remedy: str,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.setattr(sys, "argv", ["millrace", "worker", *words])
    with pytest.raises(SystemExit, match="2"):
        _main()
    assert remedy in capsys.readouterr().err
