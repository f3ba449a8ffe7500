"""What a handler waits for, and the order in which it gets it."""

from __future__ import annotations

import heapq
import math
from dataclasses import dataclass
from typing import TYPE_CHECKING

from millrace._steps.legacy.time_limits import timed_out
from millrace._steps.names import STEP, id_of

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Callable

    from millrace._contract.millrace.v1 import journal_pb2 as pb
    from millrace._steps.journal import Journal
    from millrace._steps.legacy.driver import Use
    from millrace._steps.legacy.time_limits import Note
    from millrace._steps.names import EntryId


@dataclass(eq=False)
class Request:
    """A use whose caller waits."""

    use: Use
    result: asyncio.Future[pb.JournalEntry]
    made_at: float
    place: int
    """Where the handler was in its journal."""
    begin: Callable[[], object]
    note: Note | None
    """Says that an earlier run has cancelled it."""


class Requests:
    """Of those whose entries have settled, the first in the journal is next."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._seen = len(journal.settled)
        self._ready: list[tuple[int, Request]] = []
        self.live: set[Request] = set()
        self.unsettled: dict[EntryId, Request] = {}

    def add(self, request: Request) -> bool:
        """Return whether the journal lacks its entry."""
        self._journal.merge()
        self.take_settled()
        self.live.add(request)
        entry, note = request.use.id, request.note
        position = self._journal.positions.get(entry) if note is None else note.position
        if position is None:
            self.unsettled[entry] = request
        else:
            heapq.heappush(self._ready, (position, request))
        return position is None

    def take_settled(self) -> None:
        """Find the requests for the entries that have come."""
        settled = self._journal.settled
        for position in range(self._seen, len(settled)):
            if (request := self.unsettled.pop(id_of(settled[position]), None)) is not None:
                heapq.heappush(self._ready, (position, request))
        self._seen = len(settled)

    @property
    def has_open(self) -> bool:
        """Whether one waits for an entry that only the broker can settle."""
        return any(request.use.id.kind != STEP for request in self.live)

    @property
    def has_ready(self) -> bool:
        """Whether one can be handed over."""
        return bool(self._ready)

    @property
    def is_last(self) -> bool:
        """Whether only one can, and the job has come without open entries."""
        return len(self._ready) == 1 and not self._journal.open

    @property
    def first_position(self) -> float:
        """The position of the next entry to hand over."""
        return self._ready[0][0] if self._ready else math.inf

    def first(self) -> tuple[Request, pb.JournalEntry]:
        """Return the next request, and what it gets."""
        position, request = self._ready[0]
        entry = timed_out(request.use.id) if request.note else self._journal.settled[position]
        return request, entry

    def remove_first(self) -> int:
        """Return its position."""
        return heapq.heappop(self._ready)[0]
