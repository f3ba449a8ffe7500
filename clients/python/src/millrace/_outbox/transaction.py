"""Checks that an outbox row is written inside a transaction. Otherwise it would commit at once."""

from millrace.errors import invalid_argument

TRANSACTION_ID = "SELECT pg_current_xact_id()::text"
"""Gives the same id twice only in a transaction. Unlike a savepoint, it raises no error."""


def check_transaction(first: object, second: object) -> None:
    """Raise INVALID_ARGUMENT unless two results of `TRANSACTION_ID` are equal."""
    if first != second:
        raise invalid_argument(
            "Expected a transaction, but PostgreSQL is in none. Pass the connection on which your "
            "transaction has begun, or set require_transaction=False if the row should commit at "
            "once. Of SQLAlchemy, pass the session itself"
        )
