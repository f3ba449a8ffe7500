"""Compares one run of a handler with the entries that had settled before it.

See "Checks of a replay" in docs/reference/worker-protocol.md.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from millrace._steps.entries import ends_tries, retry_mark_of
from millrace._steps.names import (
    CALL,
    DEPRECATED_PATCH,
    PATCH_PREFIX,
    RERUN_NAME,
    SLEEP,
    EntryId,
    id_of,
    is_of_handler,
    sequel_of,
)
from millrace.errors import StepFailedError, _reads

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from millrace._contract.millrace.v1 import journal_pb2 as pb


def rerun_mark_of(position: int) -> EntryId:
    """Return the entry that says that the failure at this position has ended an attempt."""
    return EntryId(SLEEP, RERUN_NAME, position + 1)


def _family(entry: EntryId) -> tuple[int, str]:
    """Return the kind, and the name without its key."""
    return entry.kind, entry.name.partition("[")[0] if entry.name.endswith("]") else entry.name


def _key(entry: EntryId) -> str:
    return entry.name[:-1].partition("[")[2] if entry.name.endswith("]") else ""


class Past:
    """`settled` and `positions` go on growing with the journal."""

    def __init__(
        self,
        settled: Sequence[pb.JournalEntry],
        positions: Mapping[EntryId, int],
        opened: Iterable[EntryId] = (),
    ) -> None:
        self._settled, self._positions = settled, positions
        self.length = len(settled)
        known = list(positions.items())[: self.length]
        self._unasked = {at: entry for entry, at in known if is_of_handler(entry)}
        self._unasked_open = {one: None for one in opened if one not in positions}
        self._open = frozenset(self._unasked_open)
        self._families = {_family(one) for one in (*self._unasked.values(), *self._open)}
        self.without_undo: EntryId | None = None
        """A step that had an undo, and that the handler has made without one."""
        self.place = -1
        """The position of the entry that the handler got last."""
        self._reads: set[str] = set()
        """What it has read of the error for that entry, if an earlier run had written it."""

    def move_to(self, position: int) -> None:
        """Note that the handler gets the entry at this position."""
        self.place, self._reads = position, set()

    def watch(self, error: StepFailedError) -> None:
        """Note what the handler reads of a replayed failure."""
        _reads[error] = self._reads

    @property
    def was_cause_read(self) -> bool:
        """Whether code may have decided by it. Printing a traceback reads both names."""
        return self._reads == {"__cause__"}

    def has(self, entry: EntryId) -> bool:
        """Return whether the entry had settled before this run."""
        return self._positions.get(entry, self.length) < self.length

    def is_open(self, entry: EntryId) -> bool:
        """Return whether the job has come with this entry as an open one."""
        return entry in self._open

    def note_asked(self, entry: EntryId, *, has_undo: bool) -> None:
        """Note that the handler has made the use of this entry."""
        if not has_undo and self.has(entry) and self._settled[self._positions[entry]].has_undo:
            self.without_undo = entry
        self._unasked.pop(self._positions.get(entry, -1), None)
        self._unasked_open.pop(entry, None)

    def left_out(self) -> EntryId | None:
        """Return a step with an undo, or an open entry, for which no use has asked."""
        undoable = (one for at, one in self._unasked.items() if self._settled[at].has_undo)
        return next(undoable, None) or next(iter(self._unasked_open), None)

    def ignored_patch(self) -> str | None:
        """Return a patch that an earlier run has taken before this place, and this one has not."""
        for at, entry in self._unasked.items():
            if at > self.place:
                break
            if entry.name.startswith(PATCH_PREFIX) and self._settled[at].value != DEPRECATED_PATCH:
                return entry.name.removeprefix(PATCH_PREFIX)
        return None

    def has_ahead(self) -> bool:
        """Return whether the handler has yet to ask for a settled or an open entry."""
        return any(self.ahead(self.place, with_open=True))

    def ahead(self, place: int, *, with_open: bool) -> Iterator[EntryId]:
        """Give the entries behind a place for which no use has asked."""
        if place < self.length - 1:
            yield from (entry for at, entry in self._unasked.items() if at > place)
        if with_open:
            yield from self._unasked_open

    def was_passed(self) -> bool:
        """Return whether an earlier run has gone on from where the handler is now."""
        has_call = any(entry.kind == CALL for entry in self._unasked_open)
        return has_call or any(self.ahead(self.place, with_open=False))

    def departure_of(self, use: EntryId, place: int, *, with_open: bool) -> EntryId | None:
        """Return the entry with which an earlier run went on in place of this new use."""
        ahead = self.ahead(place, with_open=with_open)
        # Marks alone are those of a patch that was removed before its code had ended.
        if (first := next((e for e in ahead if not e.name.startswith(PATCH_PREFIX)), None)) is None:
            return None
        key = _key(use)
        if not ((key or use.occurrence > 1) and _family(use) in self._families):
            return first
        # A loop with keys may come in another order, so the entries of other items say nothing.
        for entry in self.ahead(place, with_open=False):
            if entry.name.startswith(PATCH_PREFIX) or (key and _key(entry) == key):
                return entry
        return None

    def lacks_key_of(self, use: EntryId) -> bool:
        """Return whether an earlier run has made this use without its key."""
        bare = _family(use)
        return any(entry[:2] == bare for entry in self.ahead(self.place, with_open=True))

    def latest_of(self, step: EntryId) -> EntryId:
        """Return the step itself, or its rerun after the last failure that has ended an attempt."""
        latest = step
        while (position := self._failed_at(latest)) is not None and self.skip_rerun(position):
            latest = sequel_of(step.name, "rerun", position)
        return latest

    def skip_rerun(self, position: int) -> bool:
        """Return whether a failure has ended an attempt. Its clean-up is then ahead no more."""
        mark = self._positions.get(rerun_mark_of(position))
        for at in range(position, mark or 0):
            self._unasked.pop(at, None)
        return mark is not None

    def is_tried_again(self, entry: pb.JournalEntry, pause: EntryId, *, is_wanted: bool) -> bool:
        """Return whether a try follows a failed one. Today's code decides only without a mark."""
        if ends_tries(entry.failure):
            return False
        if (mark := retry_mark_of(entry)) is not None:
            return mark
        following = id_of(entry).shifted(1)
        return is_wanted and (not self.has(following) or self._follows_pause(following, pause))

    def is_unmarked_try(self, step: EntryId, pause: EntryId) -> bool:
        """Return whether the entry for a new round is an older worker's further try of the last."""
        before = self._failed_at(step.shifted(-1))
        is_unmarked = before is not None and retry_mark_of(self._settled[before]) is None
        return is_unmarked and self._follows_pause(step, pause)

    def _follows_pause(self, step: EntryId, pause: EntryId) -> bool:
        at = self._positions
        return at.get(step.shifted(-1), 0) < at.get(pause, -1) < at.get(step, math.inf)

    def _failed_at(self, step: EntryId) -> int | None:
        has_failed = self.has(step) and self._settled[self._positions[step]].HasField("failure")
        return self._positions[step] if has_failed else None
