"""Writes the checkpoints of one job to the broker, in their order and before its outcome.

A checkpoint is a set of variables that a handler saves with `job.progress` for its next attempt.
"Output" is what the handler emits with `job.emit`, and must keep its order with the checkpoints.
"""

import asyncio
import logging
from typing import TYPE_CHECKING, Any

from millrace._connection import Method
from millrace._contract.gateway.gateway_pb2 import SetVariablesRequest
from millrace._contract.millrace.v1 import attempts_pb2 as pb
from millrace._json import dump_variables, load_variables
from millrace._worker.log import event
from millrace.client import SET_VARIABLES
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from millrace._connection import Connection
    from millrace._worker.held import HeldJob

_SAVE = Method(
    pb, "Attempts", "SaveCheckpoint", pb.SaveCheckpointRequest, pb.SaveCheckpointResponse
)

_CALL_MAX = 10.0
"""Longest time to write one checkpoint, in seconds."""


def log_failure(held: HeldJob, error: MillraceError) -> None:
    """Log a checkpoint that was not written. It does not fail the job."""
    fields = {"type": held.wire.type, "job_key": held.wire.key, "problem": error.reason}
    event(logging.WARNING, "worker-progress-failed", "checkpoint not written", error=None, **fields)


class Checkpoints:
    """One call at a time. Checkpoints that wait are merged, so memory stays bounded."""

    def __init__(self, connection: Connection, held: HeldJob) -> None:
        self._connection = connection
        self._held = held
        self._saved: dict[str, Any] = {}
        self._waiting: dict[bool, dict[str, Any]] = {}
        """The unwritten variables, by whether they were saved inside a durable step."""
        self._writing: asyncio.Task[None] | None = None
        self._outputs = 0
        """How many outputs precede the latest checkpoint."""
        self.pending: tuple[int, asyncio.Event] | None = None
        """For the checkpoint being written: how many outputs precede it, and its end.

        Later output waits for that end, because a checkpoint covers all output that the broker has
        when it arrives.
        """

    def add(self, text: str, *, in_step: bool = False) -> None:
        """Write these variables, a JSON object, after the earlier ones."""
        variables = load_variables(text)
        self._saved.update(variables)
        if variables:
            self._waiting.setdefault(in_step, {}).update(variables)
            self._outputs = self._held.output.added if self._held.output else 0
        if self._writing is None or self._writing.done():
            self._take_turn(self._outputs)
            self._writing = self._held.runner.spawn(self._write())
            self._writing.add_done_callback(self._end_turn)

    def saved(self) -> str:
        """Return the latest value of each name, written or not, as a JSON object."""
        return dump_variables(self._saved)

    def cancel(self) -> None:
        """Write nothing more."""
        self._waiting.clear()
        if self._writing is not None:
            self._writing.cancel()

    async def written(self) -> None:
        """Wait until all are written, have failed, or are given up."""
        if self._writing is not None and not self._writing.done():
            await asyncio.wait((self._writing,))

    def _take_turn(self, outputs: int | None) -> None:
        if self.pending is not None:
            self.pending[1].set()
        self.pending = None if outputs is None else (outputs, asyncio.Event())

    def _end_turn(self, writing: asyncio.Task[None]) -> None:
        if writing is self._writing:
            self._take_turn(None)

    async def _write(self) -> None:
        held = self._held
        # After the lease, another worker may have the job and newer checkpoints.
        while self._waiting and held.runner.now() < held.deadline:
            variables = self._waiting.pop(in_step := next(iter(self._waiting)))
            self._take_turn(self._outputs)
            if held.output is not None:
                await held.output.stored(self._outputs)
            wire = held.wire
            is_fenced = bool(wire.jobLeaseToken)
            try:
                codec = held.codec
                written = variables if codec is None else await codec.encode_packed(variables)
                await self._send(dump_variables(written), is_fenced=is_fenced, in_step=in_step)
            except MillraceError as error:
                if not is_fenced or error.code != "NOT_FOUND":
                    log_failure(held, error)
                elif wire is held.wire:
                    held.runner.lose(held, "gone")
                else:
                    # Write them again, with the token that has come meanwhile.
                    self._waiting[in_step] = variables | self._waiting.get(in_step, {})

    async def _send(self, variables: str, *, is_fenced: bool, in_step: bool) -> None:
        wire, call = self._held.wire, self._connection.call
        if is_fenced:
            checkpoint = pb.SaveCheckpointRequest(
                job_key=wire.key, lease_token=wire.jobLeaseToken, variables=variables
            )
            if in_step:
                checkpoint.in_step = True
            await call(_SAVE, checkpoint, deadline=_CALL_MAX, is_repeated=False)
        else:
            request = SetVariablesRequest(
                elementInstanceKey=wire.elementInstanceKey, variables=variables, local=True
            )
            await call(SET_VARIABLES, request, deadline=_CALL_MAX, is_repeated=False)
