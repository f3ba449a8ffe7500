"""The durable steps of one attempt. They are made with its first use."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any

from millrace._steps.journal import Journal
from millrace._steps.replay import Replay
from millrace._steps.uses import Uses
from millrace._worker.failures import members
from millrace._worker.log import event

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._worker.held import HeldJob
    from millrace.job import Job


class StepRun:
    """Connects the uses of a handler with the journal of its job."""

    def __init__(
        self, held: HeldJob, job: Job[Any], main_task: Callable[[], asyncio.Task[Any] | None]
    ) -> None:
        self._held = held
        self._journal = held.journal = held.journal or Journal(held)
        self.replay = Replay(held, self._journal, main_task)
        self.uses = Uses(self.replay, job, held.job_type.read_number, held.codec)

    async def end(self, error: BaseException | None, limit: float | None, stop: float) -> None:
        """Wind the run down, and raise what takes the place of the handler's result or `error`.

        Running steps have `limit` seconds to end, and `stop` seconds once they are cancelled.
        """
        decided: BaseException | None
        if error is None:
            decided = self.uses.forgotten()
        else:
            decided = self.uses.uncaught(error, self.replay.is_unwritten)
        is_cancelled = error is not None and any(
            isinstance(one, asyncio.CancelledError) for one in members(error)
        )
        if self._journal.is_parked and not is_cancelled:
            wire = self._held.wire
            message = "handler has not passed on the cancellation that parks it: outcome dropped"
            event(logging.WARNING, "worker-park-caught", message, type=wire.type, job_key=wire.key)
        if is_cancelled:
            self.replay.abort()
        await self.replay.close(has_result=error is None, limit=limit, stop_limit=stop)
        if self._journal.outcome is not None:
            raise asyncio.CancelledError
        if decided is not None and decided is not error:
            raise decided from error
