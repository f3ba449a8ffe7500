"""Runs actions, such as sending a job, when Django's transactions commit.

Django drops all later commit hooks if one raises. So failures are collected, and the last hook of
the transaction raises them.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from django.db import DEFAULT_DB_ALIAS, connections

from millrace._worker.django_connections import has_own_transaction
from millrace.errors import MillraceError
from millrace.jobs import _may_pass

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

_REASONS_MAX = 10
"""Failures that one error spells out."""


class _Report:
    """The hook behind each job. The last one of a transaction raises the failures of all."""

    def __init__(self, earlier: _Report | None) -> None:
        self.failures: list[Exception] = [] if earlier is None else earlier.failures
        self.is_last = True
        if earlier is not None:
            earlier.is_last = False

    def __call__(self) -> None:
        if self.is_last:
            self.raise_failures()

    def raise_failures(self) -> None:
        failures, self.failures[:] = self.failures[:], []
        if len(failures) > 1 and isinstance(first := failures[0], MillraceError):
            reasons = "; ".join(map(str, failures[:_REASONS_MAX]))
            reason = f"{len(failures)} jobs have failed after the commit: {reasons}"
            raise MillraceError(first.code, reason) from first
        if failures:
            raise failures[0]


@dataclass(frozen=True)
class _Action:
    """The hook of a job."""

    action: Callable[[], object]
    report: _Report
    pending: Any

    def __call__(self) -> None:
        try:
            self.action()
        except Exception as error:
            self.report.failures.append(error)
            # In an outage, each further job would take as long to fail.
            if isinstance(error, MillraceError) and _may_pass(error):
                self.report.raise_failures()


def open_transactions(using: str | None) -> list[Any]:
    """Return the connections of this thread that are in `atomic`: that of `using`, or else all."""
    if using is not None:
        return [connections[using]] if connections[using].in_atomic_block else []
    return [
        one
        for one in connections.all(initialized_only=True)
        # `captureOnCommitCallbacks` of a `TestCase` stands for the commit of one database.
        if one.in_atomic_block
        and (one.alias == DEFAULT_DB_ALIAS or (one.commit_on_exit and has_own_transaction(one)))
    ]


def pending_at_commit() -> Iterator[Any]:
    """Give the `pending` of each action that waits for a transaction of this thread."""
    for connection in open_transactions(None):
        for _, hook, _ in connection.run_on_commit:
            if isinstance(hook, _Action) and hook.pending is not None:
                yield hook.pending


def at_commit(transactions: list[Any], action: Callable[[], object], pending: Any = None) -> None:
    """Act when all of them have committed, or at once if there is none."""
    left = len(transactions)

    def count() -> None:
        nonlocal left
        left -= 1
        if left <= 0:
            action()

    for connection in transactions:
        _add_hook(connection, count, pending)
    if not transactions:
        action()


def _add_hook(connection: Any, action: Callable[[], object], pending: Any) -> None:
    hooks = (entry[1] for entry in reversed(connection.run_on_commit))
    report = _Report(next((hook for hook in hooks if isinstance(hook, _Report)), None))
    connection.on_commit(_Action(action, report, pending))
    connection.on_commit(report)
    # The report is also that of earlier jobs, so the rollback of a savepoint must not drop it.
    connection.run_on_commit[-1][0].clear()
