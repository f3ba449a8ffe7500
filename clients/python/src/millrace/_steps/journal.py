"""The journal of one job in hand: the entries that have settled, and the writes that add more."""

from __future__ import annotations

import asyncio
import base64
import copy
import logging
import math
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from google.protobuf.message import DecodeError

from millrace._connection import Method
from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._json import JOURNAL_HEADER, broker_header
from millrace._time import Backoff
from millrace._worker.held import Phase
from millrace._worker.log import event
from millrace._worker.outcome import Failed, GivenBack, codec_failure, is_refusal, of_error
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from millrace._contract.gateway.gateway_pb2 import ActivatedJob
    from millrace._steps.entries import EntryId
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Outcome
    from millrace._worker.runner import Runner
    from millrace.codec._session import Session

_WRITE = Method(pb, "Journal", "WriteJournal", pb.WriteJournalRequest, pb.WriteJournalResponse)

_WRITE_MAX = 10.0
"""Longest time of one try of a write, in seconds."""
_PART_MAX = 1_000_000
"""Most bytes of the entries in one request, unless it has only one. A gateway takes 4 MiB."""
_RESUME_MAX = 600.0
"""How long the worker tries to wake a job that it has parked too early, in seconds."""
_PARK_DELAY_MAX = 3_600.0
"""The broker accepts no longer park delay, in seconds."""
_PARK_MARGIN = 0.1
"""Added to twice the time for which a handler was idle, in seconds."""
_UNSUPPORTED_FOR = 60.0
"""After UNIMPLEMENTED, steps are refused for so long without running, in seconds."""

_NO_JOURNAL = (
    "Expected a broker that keeps journals for durable steps, but this one has none. Use a "
    "Millrace broker at feature level 3 or higher ('millrace admin finalize' raises it), or take "
    "step, sleep, wait_for and call out of the handler"
)

_unsupported_until: WeakKeyDictionary[Runner, float] = WeakKeyDictionary()


class Journal:
    """All runs of the handler for one delivery share it. Times are those of the event loop."""

    def __init__(self, held: HeldJob) -> None:
        self._held = held
        self._merged: ActivatedJob | None = None
        self._parked_with: str | None = None
        self._unread: Sequence[pb.JournalEntry] = ()
        self.positions: dict[EntryId, int] = {}
        self.settled: list[pb.JournalEntry] = []
        self.park_delay = 0.0
        self.next_due_at = math.inf
        self.writing: asyncio.Task[None] | None = None
        self.refusal: Outcome | None = None
        """Why no step can be written."""
        self.outcome: Outcome | None = None
        """What the job gets in place of the outcome of its handler."""
        self.on_change: Callable[[], None] = lambda: None
        """Tells the latest run that a write has ended."""
        runner = held.runner
        if not held.wire.jobLeaseToken or runner.now() < _unsupported_until.get(runner, -math.inf):
            self.refusal = Failed(_NO_JOURNAL)
        self.merge()

    @property
    def is_parked(self) -> bool:
        """Whether the lease has ended, and the broker offers the job when an entry settles."""
        return self._parked_with is not None

    def merge(self) -> None:
        """Take over what the newest delivery of the job knows."""
        wire = self._held.wire
        if wire is self._merged:
            return
        self._merged = wire
        try:
            header = broker_header(wire.customHeaders, JOURNAL_HEADER) or ""
            state = pb.JournalState.FromString(base64.b64decode(header))
        except (DecodeError, MillraceError, ValueError) as error:
            self.refusal = Failed(f"Expected a journal in the header {JOURNAL_HEADER}, but {error}")
            return
        self.park_delay = max(self.park_delay, state.park_delay_ms / 1_000)
        if self._held.codec is not None:
            # `read` opens those of the first delivery. The next write brings any later ones.
            self._unread = state.settled
            return
        for entry in state.settled:
            self._add(entry)

    async def read(self, codec: Session) -> None:
        """Open the entries before the handler runs: a wait between two would decide a race."""
        unread, self._unread = self._unread, ()
        for entry in await codec.decode_entries(unread):
            self._add(entry)
        codec.names.continue_journal()

    def write(self, entries: list[pb.NewEntry], *, park: bool) -> None:
        """Begin a write. The caller waits until none is under way."""
        request = pb.WriteJournalRequest(
            job_key=self._held.wire.key, known=len(self.settled), entries=entries, park=park
        )
        self.writing = self._held.runner.spawn(self._write(request))

    def stop(self, outcome: Outcome) -> None:
        """Stop the handler as a shutdown does, and give the job this outcome."""
        self.outcome = self.outcome or outcome
        self._held.runner.lose(self._held, "closing")

    async def resume(self, idle: float) -> None:
        """Wake the parked job, because its handler has gone on after `idle` seconds."""
        wire, now = self._held.wire, self._held.runner.now
        delay = min(_PARK_DELAY_MAX, 2 * idle + _PARK_MARGIN)
        log = {"type": wire.type, "job_key": wire.key, "park_delay": round(delay, 3)}
        message = "handler went on after its job was parked: put what it has waited for into a step"
        event(logging.WARNING, "worker-parked-early", message, error=None, **log)
        request = pb.WriteJournalRequest(
            job_key=wire.key,
            lease_token=self._parked_with,
            known=len(self.settled),
            resume_with_park_delay_ms=math.ceil(delay * 1_000),
        )
        backoff, until = Backoff(), now() + _RESUME_MAX
        while True:
            try:
                await self._send(request, _WRITE_MAX)
            except MillraceError as error:
                if error.code == "NOT_FOUND":
                    return
                if is_refusal(error) or error.code == "CLOSED" or now() >= until:
                    message = "parked job not resumed"
                    event(logging.ERROR, "worker-resume-failed", message, error=error, **log)
                    return
                await asyncio.sleep(backoff.next())
            else:
                return

    def _add(self, entry: pb.JournalEntry) -> None:
        count = len(self.settled)
        if self.positions.setdefault((entry.kind, entry.name, entry.occurrence), count) == count:
            self.settled.append(entry)

    async def _write(self, request: pb.WriteJournalRequest) -> None:
        if request.park:
            await self._held.flush()  # A parked job takes no checkpoints.
        if await self._encode(request):
            await self._write_parts(request)
        self.writing = None
        self.on_change()
        if self.is_parked:
            self.stop(GivenBack())

    async def _encode(self, request: pb.WriteJournalRequest) -> bool:
        """Seal and store the values of a write. Return whether it can be sent."""
        if (codec := self._held.codec) is not None and request.entries:
            try:
                entries = await codec.encode_entries(request.entries)
            except MillraceError as error:
                self._fail(error)
                return False
            del request.entries[:]
            request.entries.extend(entries)
        return True

    async def _decode(self, answer: pb.WriteJournalResponse) -> None:
        """Move the entries of an answer into the journal, if they need a codec."""
        if (codec := self._held.codec) is not None:
            try:
                for entry in await codec.decode_entries(list(answer.settled)):
                    self._add(copy.copy(entry))
            except MillraceError as error:
                self._fail(error)
            del answer.settled[:]

    def _fail(self, error: MillraceError) -> None:
        self.refusal = of_error(codec_failure(error), self._held.wire.retries, self._held.backoff)

    async def _write_parts(self, request: pb.WriteJournalRequest) -> None:
        """Only the last part parks. Its answer has all that has settled beyond `known`."""
        first = size = 0
        for at, entry in enumerate(request.entries):
            size += entry.ByteSize()
            if size > _PART_MAX and at > first:
                part = pb.WriteJournalRequest(
                    job_key=request.job_key, known=request.known, entries=request.entries[first:at]
                )
                if await self._repeat(part) is None:
                    return
                first, size = at, entry.ByteSize()
        del request.entries[:first]
        if (answer := await self._repeat(request)) is not None:
            await self._decode(answer)
            self._accept(answer, request.lease_token)

    async def _repeat(self, request: pb.WriteJournalRequest) -> pb.WriteJournalResponse | None:
        """Return None if the request is refused, or the job is lost."""
        held, runner, backoff = self._held, self._held.runner, Backoff()
        while held.phase is Phase.WORKING and held.lost in {None, "closing"}:
            left = held.deadline - runner.now()
            if left <= 0:
                runner.lose(held, "ended")
                break
            request.lease_token = held.wire.jobLeaseToken
            try:
                return await self._send(request, min(_WRITE_MAX, left))
            except MillraceError as error:
                if is_refusal(error):
                    self._refuse(error)
                    break
                if error.code != "NOT_FOUND":
                    await asyncio.sleep(min(backoff.next(), held.deadline - runner.now()))
                elif request.lease_token == held.wire.jobLeaseToken:
                    runner.lose(held, "gone")
        return None

    async def _send(self, request: pb.WriteJournalRequest, limit: float) -> pb.WriteJournalResponse:
        connection = self._held.runner._connection
        return await connection.call(_WRITE, request, deadline=limit, is_repeated=False)

    def _accept(self, answer: pb.WriteJournalResponse, token: str) -> None:
        for entry in answer.settled:
            self._add(entry)
        due_in = answer.next_due_in_ms / 1_000 if answer.HasField("next_due_in_ms") else math.inf
        self.next_due_at = self._held.runner.now() + due_in
        # The job may have woken and come again before this answer.
        if answer.parked and token == self._held.wire.jobLeaseToken:
            self._parked_with = token

    def _refuse(self, error: MillraceError) -> None:
        reason = f"The broker refused to write the journal: {error.reason}"
        if error.code == "UNIMPLEMENTED":
            runner, reason = self._held.runner, _NO_JOURNAL
            _unsupported_until[runner] = runner.now() + _UNSUPPORTED_FOR
        self.refusal = Failed(reason)
