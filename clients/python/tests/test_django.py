"""`millrace.django` with PostgreSQL, a broker and its worker. The cases are in django_project."""

import asyncio
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from test_command import line_with, started
from test_outbox import Libpq, url  # noqa: F401 - a fixture

from millrace import RunId
from millrace._outbox.drivers import run
from millrace.outbox import outbox

if TYPE_CHECKING:
    from millrace.testing import TestBroker

PROJECT = Path(__file__).with_name("django_project")
# Django's test runner would make a database of its own, which the worker does not have.
TESTS = """
import django, unittest
from django.core.management import call_command
django.setup()
call_command("migrate", verbosity=0)
unittest.main("shop.tests", failfast=True)
"""


@pytest.mark.asyncio(loop_scope="module")
async def test_the_project_passes_its_tests(
    broker: TestBroker,
    url: str,  # noqa: F811
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    run(Libpq(url), "DROP TABLE millrace_outbox", [])  # The migration must create it.
    monkeypatch.setenv("DATABASE_HOST", url.partition("host=")[2])
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "settings")
    monkeypatch.setenv("MILLRACE_ADDRESS", broker.address)
    with started(broker.address, PROJECT, "-m", "django", "millrace_worker", "-v0") as worker:
        # A full pipe would block the worker.
        ending = asyncio.get_running_loop().run_in_executor(None, worker.communicate)
        command = [sys.executable, "-c", TESTS]
        done = subprocess.run(command, cwd=PROJECT, text=True, capture_output=True, check=False)
        worker.terminate()
        log, _ = await ending
    assert done.returncode == 0, f"{done.stderr}\n{log}"
    assert worker.returncode == 0, log


@pytest.mark.slow
@pytest.mark.asyncio(loop_scope="module")
async def test_a_project_without_handlers_runs_the_relay(
    broker: TestBroker,
    url: str,  # noqa: F811
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
) -> None:
    changes = 'TASKS = {}\nINSTALLED_APPS.remove("shop")\n'
    (tmp_path / "settings.py").write_text((PROJECT / "settings.py").read_text() + changes)
    monkeypatch.setenv("DATABASE_HOST", url.partition("host=")[2])
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "settings")
    outbox(Libpq(url), require_transaction=False).enqueue("elsewhere", id="a")
    words = ["-m", "django", "millrace_worker", "--health-address", "127.0.0.1:0"]
    with started(broker.address, tmp_path, *words) as relay:
        line_with(relay, "health check")
        while await broker.client.runs.get(RunId("elsewhere", "a")) is None:
            assert relay.poll() is None
            await asyncio.sleep(0.05)
        relay.terminate()
        assert relay.wait() == 0


def test_the_worker_and_the_client_are_context_managers(broker: TestBroker) -> None:
    program = f"""
import asyncio
from django.conf import settings
settings.configure(MILLRACE={{"CLIENT": {{"address": "{broker.address}", "tls": False}}}})
from millrace.django import client, worker
worker.task("in-process")(lambda job: None)
async def main():
    async with worker:
        with client:
            await asyncio.to_thread(lambda: client.result(client.enqueue("in-process")))
asyncio.run(main())
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=120)


def test_the_settings_reach_numbers_tests_and_messages(broker: TestBroker) -> None:
    program = f"""
import asyncio, decimal, django
from django.conf import settings
from django.core import checks
from django.test import override_settings
settings.configure(
    INSTALLED_APPS=["millrace.django"],
    DATABASES={{"default": {{"ENGINE": "django.db.backends.sqlite3"}}}},
    MILLRACE={{"CLIENT": {{"address": "{broker.address}", "tls": False}}}},
)
django.setup()
from millrace.django import client, worker
long = decimal.Decimal("0.12345678901234567890123")
worker.task("long")(lambda job: {{"text": str(job.variables["n"]), "n": long}})
async def main():
    async with worker:
        return await asyncio.to_thread(lambda: client.result(client.enqueue("long", {{"n": long}})))
print(*asyncio.run(main()).values())
with override_settings(MILLRACE={{"OUTBOX": "default"}}):
    print(checks.run_checks()[0].msg)
"""
    lines = subprocess.check_output([sys.executable, "-c", program], text=True, timeout=120)
    *values, message = lines.splitlines()
    assert values == [" ".join(["0.12345678901234567890123"] * 2)]
    assert "'default' is SQLite" in message
