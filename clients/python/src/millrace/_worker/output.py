"""Sends the output that a handler emits with `job.emit` to the broker, in order and in batches.

A retried attempt or durable step emits its output again. Each output therefore carries the name of
its step and a "repetition" number. See "Output" in docs/reference/worker-protocol.md.
"""

import asyncio
import contextlib
import contextvars
import logging
from collections import deque
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from millrace._bounds import (
    OUTPUT_BYTES_MAX,
    OUTPUT_NAME_LENGTH_MAX,
    OUTPUT_REPETITION_MAX,
    OUTPUTS_PER_CALL_MAX,
)
from millrace._connection import Method
from millrace._contract.millrace.v1 import journal_pb2
from millrace._contract.millrace.v1 import progress_pb2 as pb
from millrace._json import dump_variables, load_variables
from millrace._standard_form import for_run
from millrace._steps.refusal import INCIDENT
from millrace._time import Backoff
from millrace._worker.log import event
from millrace._worker.outcome import Failed, is_refusal
from millrace.errors import MillraceError, NonRetryableError

if TYPE_CHECKING:
    from millrace._worker.held import HeldJob
    from millrace.steps import RunningStep

_EMIT = Method(pb, "Progress", "EmitOutput", pb.EmitOutputRequest, pb.EmitOutputResponse)

_BATCH_BYTES_MAX = 256 * 1024
"""Limits one call. With a full call queued, `emit` waits."""
_CALL_MAX = 10.0
"""Longest time of a call, in seconds."""
_NO_OUTPUT = "Expected a Millrace broker for job.emit, but this one keeps no output"

current_try: contextvars.ContextVar[RunningStep | None] = contextvars.ContextVar(
    "current_try", default=None
)
"""The try of a durable step in which the current code runs, if any."""


def checked_output(name: str, data: object, held: HeldJob) -> pb.EmittedOutput:
    """Copy the data. Raise NonRetryableError for what the broker would refuse."""
    if not isinstance(name, str) or not 0 < len(name) <= OUTPUT_NAME_LENGTH_MAX:
        raise NonRetryableError(
            f"Expected a name of 1 to {OUTPUT_NAME_LENGTH_MAX} characters for job.emit"
        )
    try:
        plain = for_run({} if data is None else data, held)
        text = dump_variables(plain if held.codec is None else held.codec.pack(plain))
    except MillraceError as error:
        raise NonRetryableError(f"The output {name!r} cannot be stored: {error.reason}") from error
    if (size := len(text.encode())) > OUTPUT_BYTES_MAX:
        raise NonRetryableError(
            f"Expected at most {OUTPUT_BYTES_MAX} bytes in the output {name!r}, but it has {size}: "
            "emit it in parts"
        )
    return pb.EmittedOutput(name=name, data=text or "{}")


class Output:
    """One call at a time. It is used only in the loop of the worker."""

    def __init__(self, held: HeldJob) -> None:
        self._held = held
        self._queue: deque[pb.EmittedOutput] = deque()
        self._queued_bytes = self.added = self._offset = 0
        self._sending: asyncio.Task[None] | None = None
        self._has_advanced = asyncio.Event()
        self._failure = None if held.wire.jobLeaseToken else _NO_OUTPUT
        self._attempt: object = None
        self._of_attempt = self._highest = -1
        self._of_step: dict[str, int] = {}
        self._of_try: WeakKeyDictionary[RunningStep, int] = WeakKeyDictionary()

    async def add(self, output: pb.EmittedOutput, attempt: object) -> None:
        """Queue an output of an attempt. Raise NonRetryableError after a refusal."""
        if self._failure is None:
            if (step := current_try.get()) is not None:
                # The id of a step is "<job id>:<name>:<count>".
                output.step = step.id.removesuffix(":undo").partition(":")[2].rpartition(":")[0]
            output.repetition = min(OUTPUT_REPETITION_MAX, self._repetition_of(attempt, step))
            self._queue.append(output)
            self._queued_bytes += output.ByteSize()
            self.added += 1
            self._sending = self._sending or self._held.runner.spawn(self._send_all())
            is_full = (
                len(self._queue) >= OUTPUTS_PER_CALL_MAX or self._queued_bytes >= _BATCH_BYTES_MAX
            )
            # The sender needs a turn of the loop, also beside a handler that awaits nothing else.
            await (self.stored() if is_full or self._offset == 0 else asyncio.sleep(0))
        if self._failure is not None:
            raise NonRetryableError(self._failure)

    async def stored(self, count: int | None = None) -> None:
        """Wait until so many outputs are stored or dropped. Default: all so far."""
        count = self.added if count is None else count
        while self._offset < count and self._sending is not None:
            await self._has_advanced.wait()

    def _repetition_of(self, attempt: object, step: RunningStep | None) -> int:
        if attempt is not self._attempt:
            self._attempt = attempt
            self._of_attempt = self._highest = self._highest + 1
        if step is None:
            return self._of_attempt
        if step not in self._of_try:
            repetition = max(self._of_attempt, self._of_step.get(step.id, -1) + 1)
            self._of_try[step] = self._of_step[step.id] = repetition
            self._highest = max(self._highest, repetition)
        return self._of_try[step]

    async def _send_all(self) -> None:
        try:
            while self._queue:
                room = await self._room()
                batch, size = list[pb.EmittedOutput](), 0
                while self._queue and len(batch) < room and size < _BATCH_BYTES_MAX:
                    batch.append(self._queue.popleft())
                    size += batch[-1].ByteSize()
                self._queued_bytes -= size
                if self._failure is None:
                    await self._store(batch)
                self._offset += len(batch)
                self._wake()
        finally:
            self._sending = None
            self._wake()

    async def _room(self) -> int:
        """Return how many outputs the next call may have without overtaking a checkpoint."""
        while (checkpoints := self._held.checkpoints) is not None and checkpoints.pending:
            outputs, written = checkpoints.pending
            if outputs > self._offset:
                return min(OUTPUTS_PER_CALL_MAX, outputs - self._offset)
            await written.wait()
        return OUTPUTS_PER_CALL_MAX

    def _wake(self) -> None:
        self._has_advanced.set()
        self._has_advanced = asyncio.Event()

    async def _store(self, batch: list[pb.EmittedOutput]) -> None:
        held = self._held
        try:
            if (codec := held.codec) is not None:
                for one in batch:
                    one.data = dump_variables(await codec.encode_packed(load_variables(one.data)))
                    one.name = codec.secrets.redact(one.name)
                    if one.step:  # It has the name that its entry will have.
                        entry = journal_pb2.NewEntry(name=one.step, step=journal_pb2.StepEntry())
                        one.step = (await codec.encode_entries([entry]))[-1].name
            await self._repeat(pb.EmitOutputRequest(job_key=held.wire.key, outputs=batch))
        except MillraceError as error:
            self._failure = _NO_OUTPUT if error.code == "UNIMPLEMENTED" else error.reason
            fields = {"job_key": held.wire.key, "problem": self._failure}
            event(
                logging.WARNING, "worker-output-refused", "output not stored", error=None, **fields
            )
            if self._offset > 0:
                await self._stop_job()

    async def _stop_job(self) -> None:
        """Raise an incident: `emit` has already returned for the lost output."""
        held = self._held
        failed = Failed(f"Output of the handler was not stored: {self._failure}", retries=INCIDENT)
        method, request = failed.call(held.wire)
        request.jobLeaseToken = held.wire.jobLeaseToken
        with contextlib.suppress(MillraceError):  # Then the job runs again after its lease.
            await held.runner._connection.call(method, request, deadline=_CALL_MAX)
        held.runner.lose(held, "gone")

    async def _repeat(self, request: pb.EmitOutputRequest) -> None:
        held, runner, backoff = self._held, self._held.runner, Backoff()
        while held.lost in {None, "closing"} and not runner.is_aborted:
            if (left := held.deadline - runner.now()) <= 0:
                return
            request.lease_token, request.offset = held.wire.jobLeaseToken, self._offset
            try:
                limit = min(_CALL_MAX, left)
                await runner._connection.call(_EMIT, request, deadline=limit, is_repeated=False)
            except MillraceError as error:
                if is_refusal(error):
                    raise
                if error.code != "NOT_FOUND":
                    await asyncio.sleep(min(backoff.next(), held.deadline - runner.now()))
                elif request.lease_token == held.wire.jobLeaseToken:
                    runner.lose(held, "gone")
                    return
            else:
                return
