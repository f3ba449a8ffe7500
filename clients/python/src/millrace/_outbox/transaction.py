"""Decides what becomes of a row outside of a transaction."""

from __future__ import annotations

import functools
import logging
import sys
from typing import Any

from millrace.errors import invalid_argument

TRANSACTION_ID = "SELECT pg_current_xact_id()::text"
"""Two runs give the same id only in a transaction. Unlike a savepoint, it raises no error."""

_CURE = (
    "Pass the connection on which your transaction has begun, or set require_transaction=False "
    "if the row should commit at once. SQLAlchemy sends BEGIN only with its own first statement"
)


def refuse_or_warn(connection: Any, is_required: bool | None) -> None:
    """Raise INVALID_ARGUMENT if a transaction is required, or an ORM's is probably meant."""
    if is_required or _may_miss_orm_transaction(connection):
        raise invalid_argument(f"Expected a transaction, but PostgreSQL is in none. {_CURE}")
    _warn_once()


def _may_miss_orm_transaction(connection: Any) -> bool:
    django = sys.modules.get("django.db")
    if django is None or not hasattr(connection, "in_atomic_block"):
        return False
    return any(other.in_atomic_block for other in django.connections.all())


@functools.cache
def _warn_once() -> None:
    logging.getLogger("millrace.outbox").warning(
        "An outbox row is written outside of a transaction, so no rollback removes it. %s", _CURE
    )
