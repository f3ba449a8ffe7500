"""Writes the checkpoints of one job, in their order and before its outcome."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any

from millrace._contract.gateway.gateway_pb2 import SetVariablesRequest
from millrace._json import dump_variables, load_variables
from millrace._worker.log import event
from millrace.client import SET_VARIABLES
from millrace.errors import MillraceError

if TYPE_CHECKING:
    from millrace._connection import Connection
    from millrace._worker.held import HeldJob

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
        self._waiting: dict[str, Any] = {}
        self._writing: asyncio.Task[None] | None = None

    def add(self, text: str) -> None:
        """Write these variables, a JSON object, after the earlier ones."""
        self._waiting.update(load_variables(text))
        if self._writing is None or self._writing.done():
            self._writing = asyncio.create_task(self._write())

    async def written(self) -> None:
        """Wait until all are written or have failed. A cancellation gives the rest up."""
        if self._writing is not None:
            await self._writing

    async def _write(self) -> None:
        # After the lease, another worker may have the job and newer checkpoints.
        while self._waiting and self._held.lost in {None, "closing"}:
            variables, self._waiting = self._waiting, {}
            request = SetVariablesRequest(
                elementInstanceKey=self._held.wire.elementInstanceKey,
                variables=dump_variables(variables),
                local=True,
            )
            try:
                await self._connection.call(
                    SET_VARIABLES, request, deadline=_CALL_MAX, is_repeated=False
                )
            except MillraceError as error:
                log_failure(self._held, error)
