"""Keeps in the journal which uses a time limit of asyncio has cancelled.

A replay leaves such a use unanswered, so that the same limit expires, and the handler goes the same
way. Like the failure of a step, the note is written only if the handler goes on.
"""

from __future__ import annotations

import json
import math
from typing import TYPE_CHECKING, NamedTuple

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._steps.entries import retry_mark
from millrace._steps.names import CALL, NOTE_OCCURRENCE_MIN, STEP, EntryId

if TYPE_CHECKING:
    from millrace._steps.journal import Journal
    from millrace._steps.legacy.past import Past

_TIMED_OUT = "millrace:timed-out"
"""Names the step that says which use a time limit of asyncio has cancelled."""
_MARGIN = 5.0
"""Added to twice the time that a limit took to expire, in seconds. Then the code has it no more."""


class Note(NamedTuple):
    """Says that a use was cancelled."""

    id: EntryId
    position: int
    wait: float
    """How long a replay waits for the cancellation, in seconds."""


class TimeLimits:
    """The notes of one journal."""

    def __init__(self, journal: Journal, past: Past) -> None:
        self.notes: dict[EntryId, Note] = {}
        """By the use that was cancelled."""
        self.latest: list[EntryId] = []
        """The notes of the limit that has expired last."""
        self._expired_at = -math.inf
        self._next = EntryId(STEP, _TIMED_OUT, NOTE_OCCURRENCE_MIN + 1)
        while (position := journal.positions.get(self._next)) is not None:
            if not past.skip_rerun(position):
                *use, took_ms = json.loads(journal.settled[position].value)
                wait = 2 * took_ms / 1_000 + _MARGIN
                self.notes[EntryId(*use)] = Note(self._next, position, wait)
            self._next = self._next.shifted(1)

    def cancelled(self, use: EntryId, expired_at: float, took: float) -> pb.NewEntry | None:
        """Return the note for a cancelled use, unless the journal has it."""
        if expired_at != self._expired_at:
            self._expired_at, self.latest = expired_at, []
        if use in self.notes:
            self.latest.append(self.notes[use].id)
            return None
        note, self._next = self._next, self._next.shifted(1)
        self.latest.append(note)
        # As a failure, it does not renew the attempts of the job.
        step = pb.StepEntry(value=json.dumps([*use, round(took * 1_000)]), failure=_failure())
        return pb.NewEntry(name=note.name, occurrence=note.occurrence, step=step)


def timed_out(use: EntryId) -> pb.JournalEntry:
    """Return what the use would have given with a `timeout` of its own."""
    entry = pb.JournalEntry(kind=use.kind, name=use.name, occurrence=use.occurrence)
    if use.kind in {STEP, CALL}:
        entry.failure.CopyFrom(_failure())
        entry.value = retry_mark(is_retried=False)
    return entry


def _failure() -> pb.EntryFailure:
    return pb.EntryFailure(type="TimeoutError", message="A time limit of asyncio has expired")
