"""Which clean-ups a strict worker refuses, in whatever way they are written."""

from __future__ import annotations

import runpy
import textwrap
from typing import TYPE_CHECKING, Any

import pytest

from millrace import NonRetryableError
from millrace.testing import run_handler

if TYPE_CHECKING:
    from pathlib import Path

PROGRAM = """
import asyncio, dataclasses, functools, io, tempfile, threading, time
from contextlib import *
released = []
def release(*_): released.append(1)
async def release_soon(*_): release()
def guarded(job):
    if not job.is_parked: release()
def register(stack): stack.callback(release)
async def rest(own): await own.sleep("rest", 1)
@contextmanager
def releasing(hold):
    try: yield
    finally: release(hold)
@contextmanager
def locked(job):
    lock = threading.Lock()
    lock.acquire()
    try: yield
    finally: lock.release()
class Releasing:
    def __init__(self, hold): self.hold = hold
    async def __aenter__(self): return self
    async def __aexit__(self, *_): release(self.hold)
class AtSuccess(Releasing):
    async def __aexit__(self, kind, *_):
        if kind is None: release()
@dataclasses.dataclass
class Saga:
    own: object
    async def run(self):
        try: await self.own.sleep("rest", 1)
        finally: release()
async def handler(job):
    hold = await job.step("hold", lambda: 7)
"""


def stacked(line: str) -> str:
    return f"async with AsyncExitStack() as stack:\n  {line}\n  await rest(job)"


def load(folder: Path, body: str) -> dict[str, Any]:
    path = folder / "handler.py"
    path.write_text(PROGRAM + textwrap.indent(body, "    ") + "\n")
    return runpy.run_path(str(path))


@pytest.mark.parametrize(
    "body",
    [
        stacked("stack.callback(release, hold)"),
        stacked("stack.callback(lambda: release(hold))"),
        stacked("stack.callback(functools.partial(release, hold))"),
        stacked("stack.push_async_callback(release_soon)"),
        stacked("stack.push(release)"),
        stacked("stack.push_async_exit(Releasing(hold))"),
        stacked("stack.enter_context(releasing(hold))"),
        stacked("await stack.enter_async_context(Releasing(hold))"),
        stacked("register(stack)"),
        "with ExitStack() as s:\n  for _ in 'ab':\n    await rest(job)\n    s.callback(release)",
        "s = ExitStack()\ns.callback(release)\ntry: await rest(job)\nfinally: s.close()",
        "with releasing(hold): await rest(job)",
        "manager = Releasing(hold)\nasync with manager: await rest(job)",
        "await Saga(job).run()",
        "try: await rest(job)\nfinally: await release_soon(job)",
        "try: await rest(job)\nfinally: answer = release(hold)",
        "try: pass\nexcept KeyError: pass\nelse: await rest(job)\nfinally: release()",
        "async def inner():\n  try: await rest(job)\n  finally: release()\nawait inner()",
    ],
)
async def test_what_parking_would_release_is_refused(tmp_path: Path, body: str) -> None:
    program = load(tmp_path, body)
    with pytest.raises(NonRetryableError, match=r"clean-up in line \d+"):
        await run_handler(program["handler"])
    assert program["released"] == []
    await run_handler(program["handler"], strict=False)
    assert len(program["released"]) > 1


@pytest.mark.parametrize(
    ("body", "releases"),
    [
        (stacked("stack.callback(guarded, job)"), 1),
        (stacked("stack.callback(lambda: job.is_parked or release())"), 1),
        (stacked("stack.push_async_callback(job.step, 'release', release)"), 1),
        (stacked("stack.push_async_callback(lambda: job.step('release', release))"), 1),
        (stacked("stack.callback(io.StringIO().close)"), 0),
        (stacked("stack.enter_context(tempfile.TemporaryDirectory())"), 0),
        (stacked("stack.callback(release); stack.pop_all()"), 0),
        ("with ExitStack() as s:\n  await rest(job)\n  s.callback(release)", 1),
        ("async with AtSuccess(hold), asyncio.Lock(), asyncio.Semaphore(): await rest(job)", 1),
        ("with locked(job), suppress(KeyError), closing(io.StringIO()): await rest(job)", 0),
        ("try: await rest(job)\nfinally: ended = time.time(); job.log.info(str(hold))", 0),
        ("try: await rest(job)\nfinally: guarded(job)", 1),
    ],
)
async def test_a_harmless_clean_up_is_allowed(tmp_path: Path, body: str, releases: int) -> None:
    program = load(tmp_path, body)
    await run_handler(program["handler"])
    assert len(program["released"]) == releases
