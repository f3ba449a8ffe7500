"""The outbox with a real PostgreSQL, through psycopg, asyncpg and a plain DB-API connection.

test/features/outbox/relays.long.test.ts has the rules that the relays of all languages share.
"""

import asyncio
import contextlib
import ctypes
import ctypes.util
import importlib
import inspect
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest
from conftest import ROOT

from millrace import JobDefinition, MillraceError
from millrace._outbox.drivers import is_async, run, run_async
from millrace._outbox.table import TABLE
from millrace.outbox import async_outbox, outbox, outbox_schema, relay_outbox

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from millrace.testing import TestBroker

pytestmark = pytest.mark.asyncio(loop_scope="module")


class Libpq:
    """A small DB-API connection, and its cursor, on PostgreSQL's own library."""

    def __init__(self, url: str) -> None:
        self._pq = ctypes.CDLL(ctypes.util.find_library("pq"))
        self._pq.PQconnectdb.restype = self._pq.PQexecParams.restype = ctypes.c_void_p
        self._pq.PQgetvalue.restype = self._pq.PQresultErrorMessage.restype = ctypes.c_char_p
        self._handle = ctypes.c_void_p(self._pq.PQconnectdb(url.encode()))
        self.description = 0

    def cursor(self) -> Libpq:
        """Return the connection itself."""
        return self

    def execute(self, sql: str, values: tuple[str, ...]) -> None:
        """Run a statement."""
        text = (sql % tuple(f"${at + 1}" for at in range(len(values)))).encode()
        array = (ctypes.c_char_p * len(values))(*(value.encode() for value in values))
        found = self._pq.PQexecParams(self._handle, text, len(values), None, array, None, None, 0)
        self._result = ctypes.c_void_p(found)
        assert self._pq.PQresultErrorMessage(self._result) == b""
        self.description = self._pq.PQnfields(self._result)

    def fetchall(self) -> list[list[Any]]:
        """Return the rows."""
        rows = range(self._pq.PQntuples(self._result))
        return [[self._value(row, at) for at in range(self.description)] for row in rows]

    def _value(self, row: int, at: int) -> Any:
        if self._pq.PQgetisnull(self._result, row, at):
            return None
        types: dict[int, type] = {23: int, 701: float}
        read = types.get(self._pq.PQftype(self._result, at), str)
        return read(self._pq.PQgetvalue(self._result, row, at).decode())

    def commit(self) -> None:
        """Without BEGIN, each statement has committed."""

    def close(self) -> None:
        """Do nothing: the connection ends with the server."""


@pytest.fixture(scope="module")
def url() -> Iterator[str]:
    initdb = shutil.which("initdb") or next(Path("/usr/lib/postgresql").glob("*/bin/initdb"), None)
    if initdb is None or ctypes.util.find_library("pq") is None:
        assert os.environ.get("CI") != "true", "CI needs PostgreSQL and libpq: run .ci/install"
        pytest.skip("PostgreSQL is not installed")
    # PostgreSQL refuses to run as root.
    owner: dict[str, Any] = {"user": 65_534, "group": 65_534} if os.getuid() == 0 else {}
    with tempfile.TemporaryDirectory() as folder:
        if owner:
            shutil.chown(folder, **owner)
        flags = ["-D", folder, "-U", "test", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"]
        subprocess.run([initdb, *flags], check=True, capture_output=True, cwd="/", **owner)
        postgres = str(Path(initdb).with_name("postgres"))
        command = [postgres, "-D", folder, "-k", folder, "-h", "", "-F"]
        log = subprocess.PIPE
        with subprocess.Popen(command, stderr=log, text=True, cwd="/", **owner) as server:
            try:
                assert any("ready to accept" in line for line in server.stderr or [])
                address = f"postgresql://test@/postgres?host={folder}"
                for statement in outbox_schema().split(";")[:-1]:
                    run(Libpq(address), statement, [])
                yield address
            finally:
                server.send_signal(signal.SIGQUIT)


def connector(driver: str, url: str) -> Callable[[], Any]:
    if driver == "libpq":
        return lambda: Libpq(url)
    module = importlib.import_module(driver.removesuffix("-async"))
    return lambda: (module.AsyncConnection if driver.endswith("-async") else module).connect(url)


async def relay_all(connect: Callable[[], Any], url: str, broker: TestBroker) -> None:
    relay = asyncio.create_task(relay_outbox(connect, broker.client, poll_interval=0.02, lease=60))
    database = Libpq(url)
    for _ in range(3_000):
        if not run(database, f"SELECT 1 FROM {TABLE} WHERE error IS NULL", []):
            break
        await asyncio.sleep(0.02)
    relay.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await relay


@contextlib.contextmanager
def answers(broker: TestBroker) -> Iterator[list[Any]]:
    """Collect the answers of the broker to commands of the outbox."""
    connection, found = broker.client._connection, []
    call = connection.call

    async def noting(method: Any, *args: Any, **options: Any) -> Any:
        answer = await call(method, *args, **options)
        if "Topology" not in method.path:
            found.append(answer)
        return answer

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(connection, "call", noting)
        yield found


@pytest.mark.parametrize("driver", ["libpq", "psycopg", "psycopg-async", "asyncpg"])
async def test_only_commits_take_effect(driver: str, url: str, broker: TestBroker) -> None:
    connect = connector(driver, url)
    connection = await opened if inspect.isawaitable(opened := connect()) else opened

    async def settled(result: Any) -> None:
        if inspect.isawaitable(result):
            await result

    box: Any = (async_outbox if is_async(connection) else outbox)(connection)
    execute: Any = run_async if is_async(connection) else run
    for end in ("COMMIT", "ROLLBACK"):
        await settled(execute(connection, "BEGIN", []))
        await settled(box.create_instance("order", {"text": "100% \0 é"}))
        await settled(box.publish_message("paid", driver))
        await settled(box.enqueue("mail", {"n": 2**63 - 1}, attempts=2, backoff=(1, 5), delay=60))
        await settled(box.enqueue("mail", {"n": 2**70}))
        await settled(execute(connection, end, []))
    await settled(connection.close())
    with answers(broker) as found:
        await relay_all(connect, url, broker)
    assert len(found) == 3
    ((error,),) = run(Libpq(url), f"DELETE FROM {TABLE} RETURNING error || failed_at", [])
    assert error.startswith("INVALID_ARGUMENT")


async def test_a_silent_connection_is_replaced(
    broker: TestBroker, caplog: pytest.LogCaptureFixture
) -> None:
    opened, is_replaced = [], asyncio.Event()

    class Silent:
        async def execute(self, *_: object) -> None:
            opened.append(self)
            if len(opened) > 1:
                is_replaced.set()
            await asyncio.Event().wait()

        async def close(self) -> None:
            if not is_replaced.is_set():
                await asyncio.Event().wait()

    relay = asyncio.create_task(relay_outbox(Silent, broker.client, lease=1))
    await asyncio.wait_for(is_replaced.wait(), 60)
    relay.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await relay
    assert opened[0] is not opened[1]
    assert "Expected an answer of the database" in caplog.text


async def test_what_cannot_work_is_refused(url: str) -> None:
    assert outbox_schema() in (ROOT / "docs/guide/outbox.md").read_text()
    database = Libpq(url)
    wrong: list[Callable[[], object]] = [
        lambda: outbox(object()),
        lambda: async_outbox(database),
        lambda: outbox(database, table='a"; --'),
        lambda: outbox(database).publish_message("paid", time_to_live=0),
        lambda: outbox(database).enqueue(JobDefinition("mail", debounce=1)),
        lambda: outbox(database).enqueue("mail", attempts=0),
        lambda: outbox(database).enqueue("m" * 129),
        lambda: outbox(database).enqueue("mail", id="😀" * 128 + "a"),
        lambda: outbox(database).create_instance("order", business_id="a" * 257),
        lambda: outbox(database).enqueue("mail", sequence="😀" * 101),
    ]
    run(database, "BEGIN", [])
    for call in wrong:
        with pytest.raises(MillraceError, match="INVALID_ARGUMENT"):
            call()
    run(database, "ROLLBACK", [])


async def test_no_row_outlives_a_rollback_in_silence(url: str) -> None:
    database: Any = Libpq(url)
    run(database, f"DELETE FROM {TABLE}", [])
    with pytest.raises(MillraceError, match="is in none"):
        outbox(database).enqueue("refused")
    outbox(database, require_transaction=False).enqueue("meant")

    asyncpg = importlib.import_module("asyncpg")
    async with asyncpg.create_pool(url, min_size=1) as pool, pool.acquire() as connection:
        with pytest.raises(MillraceError, match="is in none"):
            await async_outbox(connection).enqueue("refused")
        await async_outbox(connection, require_transaction=False).enqueue("autocommit")
        async with connection.transaction():
            await async_outbox(connection).enqueue("committed")
    names = run(database, f"DELETE FROM {TABLE} RETURNING name", [])
    assert sorted(names) == [("autocommit",), ("committed",), ("meant",)]
