"""Decides what becomes of a row outside of a transaction."""

from __future__ import annotations

import functools
import gc
import logging
import sys
import time
from typing import Any
from weakref import WeakKeyDictionary

from millrace._outbox.drivers import is_sqlalchemy
from millrace.errors import invalid_argument

TRANSACTION_ID = "SELECT pg_current_xact_id()::text"
"""Two runs give the same id only in a transaction. Unlike a savepoint, it raises no error."""

_CURE = (
    "Pass the connection on which your transaction has begun, or set require_transaction=False "
    "if the row should commit at once. Of SQLAlchemy, pass the session itself"
)
_WARNING_PERIOD_SECONDS = 60

_is_adapted: WeakKeyDictionary[Any, bool] = WeakKeyDictionary()


def refuse_or_warn(connection: Any, is_required: bool | None) -> None:
    """Raise INVALID_ARGUMENT if a transaction is required, or an ORM's is probably meant."""
    if is_required or _may_miss_orm_transaction(connection):
        raise invalid_argument(f"Expected a transaction, but PostgreSQL is in none. {_CURE}")
    _warn_once(int(time.monotonic()) // _WARNING_PERIOD_SECONDS)


def _may_miss_orm_transaction(connection: Any) -> bool:
    if is_sqlalchemy(connection) or _is_driver_of_sqlalchemy(connection):
        return True
    django = sys.modules.get("django.db")
    if django is None or not hasattr(connection, "in_atomic_block"):
        return False
    return any(other.in_atomic_block for other in django.connections.all())


def _is_driver_of_sqlalchemy(connection: Any) -> bool:
    """SQLAlchemy sends BEGIN to asyncpg only with its own first statement.

    The connection does not know its adapter, so the heap is searched, once for each connection.
    """
    if "sqlalchemy.dialects.postgresql.asyncpg" not in sys.modules:
        return False
    if type(connection).__module__ != "asyncpg.connection":
        return False
    if connection not in _is_adapted:
        adapter = sys.modules["sqlalchemy.engine"].AdaptedConnection
        _is_adapted[connection] = any(
            issubclass(type(one), adapter) and one.isolation_level != "autocommit"
            for one in gc.get_referrers(connection)
        )
    return _is_adapted[connection]


@functools.lru_cache(maxsize=1)
def _warn_once(_period: int) -> None:
    logging.getLogger("millrace.outbox").warning(
        "An outbox row is written outside of a transaction, so no rollback removes it. %s", _CURE
    )
