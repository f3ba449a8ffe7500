"""Sends jobs at a commit. Django drops all later hooks if one raises, so failures wait."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from millrace.errors import MillraceError
from millrace.jobs import _may_pass

if TYPE_CHECKING:
    from collections.abc import Callable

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


def at_commit(connection: Any, action: Callable[[], object]) -> None:
    """Act at the commit, or at once. `on_commit` would connect only to learn that it need not."""
    if not connection.in_atomic_block:
        action()
        return
    hooks = (entry[1] for entry in reversed(connection.run_on_commit))
    report = _Report(next((hook for hook in hooks if isinstance(hook, _Report)), None))

    def act() -> None:
        try:
            action()
        except Exception as error:
            report.failures.append(error)
            # In an outage, each further job would take as long to fail.
            if isinstance(error, MillraceError) and _may_pass(error):
                report.raise_failures()

    connection.on_commit(act)
    connection.on_commit(report)
    # The report is also that of earlier jobs, so the rollback of a savepoint must not drop it.
    connection.run_on_commit[-1][0].clear()
