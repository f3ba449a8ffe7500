"""Settles the entries of a job that no broker knows, at once."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any, NoReturn

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._json import load_variables
from millrace._loops import process
from millrace._steps import entries
from millrace.errors import NonRetryableError

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable


class InstantDriver:
    """Steps run, sleeps take no time, and the test answers waits and calls."""

    turn = 0
    drops_results = False

    def __init__(
        self,
        on_wait: Callable[[str, str], object] | None,
        on_call: Callable[[str, dict[str, Any]], object] | None,
    ) -> None:
        self.loop = process.shared_loop()
        self._on_wait, self._on_call = on_wait, on_call

    async def step(
        self,
        caller: object,
        entry: entries.EntryId,
        run: Callable[[], Awaitable[tuple[pb.NewEntry, bool]]],
    ) -> pb.JournalEntry:
        """Run the step, in a context of its own."""
        ended, _ = await asyncio.ensure_future(run())
        return entries.settled_of(ended)

    async def open(self, caller: object, entry: pb.NewEntry) -> pb.JournalEntry:
        """Ask the test. A wait that it does not answer times out."""
        kind, name, occurrence = entries.id_of(entry)
        settled = pb.JournalEntry(kind=entries.KINDS[str(entry.WhichOneof("kind"))], name=name)
        settled.occurrence = occurrence
        if kind == pb.ENTRY_KIND_WAIT:
            wait = entry.wait
            message = self._on_wait and self._on_wait(wait.message_name, wait.correlation_key)
            if message is None and not wait.HasField("timeout_ms"):
                await self.refuse(f"Expected on_wait of make_job to answer the wait {name!r}")
            settled.value = entries.value_text(message)
        elif kind == pb.ENTRY_KIND_CALL:
            if self._on_call is None:
                await self.refuse(f"Expected on_call of make_job to answer the call {name!r}")
            target = entry.call.job_type or entry.call.process_id
            result = self._on_call(target, load_variables(entry.call.variables))
            settled.value = entries.value_text(result)
        return settled

    async def refuse(self, message: str, *, drops_steps: bool = False) -> NoReturn:
        """Raise what would be an incident."""
        raise NonRetryableError(message)
