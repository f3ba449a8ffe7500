"""Runs statements with asyncpg, psycopg or another DB-API driver, without importing one."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import re
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

Rows = list[tuple[Any, ...]]


def is_async(connection: Any) -> bool:
    """Return whether it is a connection of asyncpg, or an asynchronous one of psycopg."""
    return inspect.iscoroutinefunction(getattr(connection, "execute", None))


def run(connection: Any, sql: str, values: Sequence[str]) -> Rows:
    """Run a statement on a DB-API connection."""
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(_with_percent(sql), tuple(values))
        return _tuples(cursor.fetchall()) if cursor.description else []


async def run_async(connection: Any, sql: str, values: Sequence[str]) -> Rows:
    """Run a statement on an asynchronous connection."""
    if hasattr(connection, "fetch"):
        return _tuples(await connection.fetch(sql, *values))
    cursor = await connection.execute(_with_percent(sql), tuple(values))
    return _tuples(await cursor.fetchall()) if cursor.description else []


def _with_percent(sql: str) -> str:
    """Our statements use each parameter once, and in order."""
    return re.sub(r"\$\d", "%s", sql)


def _tuples(rows: Sequence[Any]) -> Rows:
    return [tuple(row.values() if isinstance(row, Mapping) else row) for row in rows]


class OwnConnection:
    """The connection of a relay. It commits each statement, and is opened anew after an error."""

    def __init__(self, connect: Callable[[], Any]) -> None:
        self._connect = connect
        self._connection: Any = None

    async def run(self, sql: str, *values: str) -> Rows:
        """Run a statement, and commit it."""
        if self._connection is None:
            opened = await asyncio.to_thread(self._connect)
            self._connection = await opened if inspect.isawaitable(opened) else opened
        connection = self._connection
        if not is_async(connection):
            rows = await asyncio.to_thread(run, connection, sql, values)
            await asyncio.to_thread(connection.commit)
            return rows
        rows = await run_async(connection, sql, values)
        if hasattr(connection, "commit"):
            await connection.commit()
        return rows

    async def close(self) -> None:
        """Close the connection, which may be broken."""
        connection, self._connection = self._connection, None
        if connection is not None:
            with contextlib.suppress(Exception):
                await (
                    connection.close()
                    if is_async(connection)
                    else asyncio.to_thread(connection.close)
                )
