"""What the tests share: a broker from this repository."""

import os
import shutil
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
import pytest_asyncio

from millrace.testing import TestBroker

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

ROOT = Path(__file__).resolve().parents[3]
NODE = shutil.which("node") or "node"
os.environ.setdefault("MILLRACE_BROKER", f"{NODE} {ROOT / 'broker/bin/millrace.js'}")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def broker() -> AsyncIterator[TestBroker]:
    async with TestBroker() as running:
        await running.client.deploy(ROOT / "examples/first-worker/order.bpmn")
        yield running


@pytest.fixture
def patient_calls(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give a busy machine the time to read a call that stops."""
    for name, steps in (("_GRACE_STEPS_MAX", 3_000), ("_QUIET_STEPS", 50), ("_NOTICE_STEPS", 25)):
        monkeypatch.setattr(f"millrace._worker.open_calls.{name}", steps)


@pytest.fixture
def without_sessions(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the broker answer as Zeebe does, which does not know the call of job sessions."""
    monkeypatch.setattr("millrace._worker.job_session._EXCHANGE.path", "/unknown.Service/Method")
