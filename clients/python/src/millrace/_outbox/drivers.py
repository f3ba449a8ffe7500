"""Runs the outbox's SQL with asyncpg, SQLAlchemy or a DB-API driver, without importing one."""

import asyncio
import contextlib
import inspect
import re
import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from millrace._threads import in_own_thread

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Sequence

Rows = list[tuple[Any, ...]]

_LIMIT_SECONDS_MAX = 600


def is_async(connection: Any) -> bool:
    """Return whether it is a connection of asyncpg, or an asynchronous one of psycopg."""
    # A pool of asyncpg wraps the methods of its connections in plain functions.
    execute = getattr(connection, "execute", None)
    wrapped = getattr(execute, "__wrapped__", None) if hasattr(connection, "fetch") else None
    return inspect.iscoroutinefunction(execute) or inspect.iscoroutinefunction(wrapped)


def is_sqlalchemy(connection: Any) -> bool:
    """Return whether it is a session or a connection of SQLAlchemy, and none of its driver."""
    is_own = any(one.__module__.startswith("sqlalchemy.") for one in type(connection).__mro__)
    return is_own and hasattr(connection, "execute") and not hasattr(connection, "cursor")


def run(connection: Any, sql: str, values: Sequence[str]) -> Rows:
    """Run a statement on a synchronous connection."""
    if is_sqlalchemy(connection):
        return _rows_of(connection.execute(*_for_sqlalchemy(sql, values)))
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(_with_percent(sql), tuple(values), **_unprepared(connection))
        return _tuples(cursor.fetchall()) if cursor.description else []


async def run_async(connection: Any, sql: str, values: Sequence[str]) -> Rows:
    """Run a statement on an asynchronous connection."""
    if is_sqlalchemy(connection):
        return _rows_of(await connection.execute(*_for_sqlalchemy(sql, values)))
    if hasattr(connection, "is_in_transaction") and connection.is_in_transaction():
        # Behind PgBouncer, a named statement would stay on a connection that others get.
        return _tuples(await (await connection.prepare(sql, name="")).fetch(*values))
    if hasattr(connection, "fetch"):
        return _tuples(await connection.fetch(sql, *values))
    cursor = await connection.execute(_with_percent(sql), tuple(values), **_unprepared(connection))
    return _tuples(await cursor.fetchall()) if cursor.description else []


def _unprepared(connection: Any) -> dict[str, bool]:
    """Keep psycopg 3 from naming a statement, which fails behind PgBouncer."""
    return {"prepare": False} if hasattr(type(connection), "prepare_threshold") else {}


def _for_sqlalchemy(sql: str, values: Sequence[str]) -> tuple[Any, dict[str, str]]:
    """SQLAlchemy finds a parameter before a cast only in parentheses."""
    statement = sys.modules["sqlalchemy"].text(re.sub(r"\$(\d)", r"(:p\1)", sql))
    return statement, {f"p{number}": value for number, value in enumerate(values, 1)}


def _rows_of(result: Any) -> Rows:
    return _tuples(result.all()) if result.returns_rows else []


def _with_percent(sql: str) -> str:
    """Our statements use each parameter once, and in order."""
    return re.sub(r"\$\d", "%s", sql)


def _tuples(rows: Sequence[Any]) -> Rows:
    return [tuple(row.values() if isinstance(row, Mapping) else row) for row in rows]


async def _within(seconds: float, work: Awaitable[Any]) -> asyncio.Future[Any] | None:
    """Return the finished work, or None.

    `wait_for` would wait for the cancellation, for which a driver may ask the silent server.
    """
    task = asyncio.ensure_future(work)
    task.add_done_callback(lambda ended: ended.cancelled() or ended.exception())
    try:
        done, _ = await asyncio.wait([task], timeout=seconds)
    finally:
        task.cancel()
    return task if done else None


class OwnConnection:
    """The connection of a relay. It commits each statement, and is opened anew after an error."""

    def __init__(self, connect: Callable[[], Any], limit_seconds: float) -> None:
        self._connect = connect
        self._connection: Any = None
        self._first_limit = self._limit = limit_seconds

    async def run(self, sql: str, *values: str) -> Rows:
        """Run a statement, and commit it. After a failover, a connection may never answer."""
        limit = self._limit
        finished = await _within(limit, self._run(sql, values))
        if finished is None:
            # The statement may still be waiting for a lock. Double the limit, so that abandoned
            # statements do not pile up.
            self._limit = min(2 * limit, _LIMIT_SECONDS_MAX)
            raise TimeoutError(
                f"Expected an answer of the database within {limit:g} s, but none came. "
                "Check the network and the locks of the table"
            )
        self._limit = self._first_limit
        rows: Rows = finished.result()
        return rows

    async def _run(self, sql: str, values: Sequence[str]) -> Rows:
        if self._connection is None:
            opened = await in_own_thread(self._connect)
            self._connection = await opened if inspect.isawaitable(opened) else opened
        connection = self._connection
        if not is_async(connection):
            rows = await in_own_thread(run, connection, sql, values)
            await in_own_thread(connection.commit)
            return rows
        if hasattr(connection, "is_in_transaction"):
            # asyncpg prepares and runs in two exchanges, which PgBouncer must send to one server.
            async with connection.transaction():
                return await run_async(connection, sql, values)
        rows = await run_async(connection, sql, values)
        if hasattr(connection, "commit"):
            await connection.commit()
        return rows

    async def close(self) -> None:
        """Close the connection, which may be broken."""
        connection, self._connection = self._connection, None
        if connection is not None:
            with contextlib.suppress(Exception):
                close = connection.close
                closing = close() if is_async(connection) else in_own_thread(close)
                await _within(self._first_limit, closing)
