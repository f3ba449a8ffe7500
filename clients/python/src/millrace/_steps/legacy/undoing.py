"""The undos of a run that was cancelled or has failed for good."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING

from millrace._steps.legacy.past import is_of_handler
from millrace._steps.names import id_of, sequel_of
from millrace._steps.rules import stopped

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace._steps.journal import Journal
    from millrace._steps.legacy.driver import RunUndo, Use
    from millrace._steps.names import EntryId
    from millrace._worker.outcome import Failed


class Undoing:
    """Notes the undos while the handler is replayed, and then gives them, the last first."""

    def __init__(self, journal: Journal) -> None:
        self._settled = journal.settled
        self._missing = {
            id_of(entry): position
            for position, entry in enumerate(journal.settled)
            if entry.has_undo
            and is_of_handler(id_of(entry))
            and self._undo_of(position) not in journal.positions
        }
        self._noted: dict[int, Callable[[], RunUndo]] = {}
        self._left: list[tuple[int, RunUndo]] = []
        self.has_begun = False

    @property
    def has_all(self) -> bool:
        """Whether the handler has shown each undo that is needed."""
        return not self._missing

    def note(self, use: Use) -> None:
        """Keep the undo of a step that has succeeded."""
        if use.undo is not None and use.id in self._missing:
            self._noted[self._missing.pop(use.id)] = use.undo

    def refusal(self) -> Failed:
        """Return the outcome for a handler that does not get to an undo."""
        problem = (
            f"The journal has {next(iter(self._missing))} with an undo, but the handler has not "
            "made it with one. Restore it and retry the run, or cancel the run again to end it"
        )
        return stopped("to undo the run", problem)

    def take(self) -> Callable[[], Awaitable[pb.NewEntry]] | None:
        """Return what runs the next undo."""
        self.has_begun = True
        self._left += [(at, self._noted.pop(at)()) for at in sorted(self._noted)]
        if not self._left:
            return None
        position, run = self._left.pop()
        return functools.partial(run, self._settled[position], self._undo_of(position))

    def _undo_of(self, position: int) -> EntryId:
        return sequel_of(self._settled[position].name, "undo", position)
