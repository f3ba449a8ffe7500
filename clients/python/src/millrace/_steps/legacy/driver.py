"""What the uses of a handler need from whatever settles their entries."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, NoReturn, Protocol

from millrace._contract.millrace.v1 import journal_pb2 as pb

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Sequence

    from millrace._steps.callers import Caller
    from millrace._steps.groups import Branch
    from millrace._steps.legacy.past import Past
    from millrace._steps.names import EntryId
    from millrace._steps.rules import StepRules
    from millrace._steps.undoing import Undoable
    from millrace._worker.outcome import Failed
    from millrace.jobs import NewJob

RunStep = Callable[[], Awaitable[tuple[pb.NewEntry, bool]]]
"""Runs a try. Gives its entry, and whether that is the step's last failure."""


@dataclass(eq=False)
class Use:
    """The request of a handler for one entry."""

    caller: Caller
    id: EntryId
    has_key: bool = False
    is_checked: bool = True
    """False: it only continues a step of the journal."""
    is_receive: bool = False
    undo: Undoable | None = None
    is_dropped: bool = False
    """The result of its code is not wanted any more."""


class Driver(Protocol):
    """Settles entries: `Replay` with a journal, and that of `make_job` without one."""

    loop: asyncio.AbstractEventLoop
    turn: int
    drops_results: bool
    past: Past
    rules: StepRules

    async def step(self, use: Use, run: RunStep) -> pb.JournalEntry:
        """Return the entry of a step."""

    async def open(self, use: Use, entry: pb.NewEntry) -> pb.JournalEntry:
        """Return an entry that needs no code."""

    def watch_thread(self, branch: Branch) -> None:
        """Note an operand of a group that runs in a thread."""

    def outcomes(self, entry: pb.JournalEntry) -> Sequence[pb.JournalEntry]:
        """Return those of a fan-out that was just handed over."""

    async def enqueue(self, job: NewJob) -> int:
        """Start a run, and return its key."""

    async def refuse(self, outcome: Failed, *, drops_steps: bool = False) -> NoReturn:
        """End the run with an incident."""
