"""The durable steps of one attempt. They are made with its first use."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any

from millrace._loops import running_loop
from millrace._steps.legacy.replay import Replay
from millrace._steps.legacy.tasks import Branches
from millrace._steps.legacy.uses import LegacyUses
from millrace._steps.names import id_of
from millrace._steps.refusal import stopped
from millrace._worker.failures import deciding, members
from millrace._worker.log import event
from millrace._worker.outcome import text_of
from millrace.errors import BpmnError, NonRetryableError, RetryableError, StepFailedError

if TYPE_CHECKING:
    from millrace._steps.journal import Journal
    from millrace._worker.held import HeldJob
    from millrace.job import Job

_CAUSES_MAX = 10
"""Errors that are searched for the time-out that has led to one."""


class LegacyRules(Branches):
    """The only way into this folder. The handler's task runs within it."""

    __slots__ = ()

    def machine(self, held: HeldJob, job: Job[Any], journal: Journal) -> StepRun:
        """Make the step machine."""
        return StepRun(held, job, journal, self)


class StepRun:
    """Connects the uses of a handler with the journal of its job."""

    def __init__(self, held: HeldJob, job: Job[Any], journal: Journal, branches: Branches) -> None:
        self._held, self._job, self._journal = held, job, journal
        self.replay = Replay(held, job, self._journal, branches)
        self.uses = LegacyUses(self.replay, job, held.job_type.read_number, held.codec)

    @property
    def is_past_journal(self) -> bool:
        """Whether the handler does what no earlier run has done."""
        return self.replay.is_past_journal

    def abort(self) -> None:
        """Cancel all uses and running steps."""
        self.replay.abort()

    def admits_checkpoint(self, variables: object) -> bool:
        """Return whether it is to be saved. Any thread may call this."""
        replay = self.replay
        if replay.running:  # It is that step's own position.
            return True
        if replay.rules.is_strict:
            replay.rules.warn_of_checkpoint(self._job)
            return False
        if (stop := replay.checks.checkpoints.note_checkpoint(variables)) is None:
            return True
        if running_loop() is replay.loop:
            replay.end(stop)
        else:
            replay.loop.call_soon_threadsafe(replay.end, stop)
        return False

    async def end(self, error: BaseException | None, limit: float | None, stop: float) -> None:
        """Wind the run down, and raise what takes the place of the handler's result or `error`.

        Running steps have `limit` seconds to end, and `stop` seconds once they are cancelled.
        """
        if error is not None:
            decided: BaseException | None = self._decide(error)
        else:
            decided = NonRetryableError(problem) if (problem := self.uses.forgotten()) else None
        if self.replay.rules.only_checks:
            self.replay.end_check()
        is_cancelled = error is not None and any(
            isinstance(one, asyncio.CancelledError) for one in members(error)
        )
        if self._journal.is_parked and not is_cancelled:
            wire = self._held.wire
            message = "handler has not passed on the cancellation that parks it: outcome dropped"
            event(logging.WARNING, "worker-park-caught", message, type=wire.type, job_key=wire.key)
        if is_cancelled:
            self.replay.abort()
        else:
            self.replay.checks.checkpoints.warn_of_shift()
        may_pass = decided is not None and _may_pass(deciding(decided))
        await self.replay.close(
            has_result=error is None, may_pass=may_pass, limit=limit, stop_limit=stop
        )
        if self._journal.outcome is not None:
            raise asyncio.CancelledError
        if decided is not None and decided is not error:
            raise decided from error

    def _decide(self, error: BaseException) -> BaseException:
        replay, failures = self.replay, self.uses.failures
        if replay.rules.only_checks:
            if (missed := next(replay.past.ahead(replay.past.place, with_open=True), None)) is None:
                return error
            problem = f"It has raised an error before it got to {missed}: {text_of(error)}"
            replay.end(stopped("the handler", problem))
        elif not self._journal.is_undoing:
            is_of_step = any(isinstance(one, StepFailedError) for one in members(error))
            self._journal.is_unread = not is_of_step and replay.past.was_passed()
            replay.unsent.reruns.update(failures.repeatable(error))
            if any(map(_is_of_time_out, members(error))):
                replay.unsent.reruns.update(replay.time_limits.latest)
        return failures.uncaught(error, set(map(id_of, replay.unsent.caught)))


def _may_pass(error: BaseException) -> bool:
    is_final = isinstance(error, RetryableError) and error.retries == 0
    return not is_final and not isinstance(error, BpmnError)


def _is_of_time_out(error: BaseException | None) -> bool:
    for _ in range(_CAUSES_MAX):
        if error is None or isinstance(error, TimeoutError | asyncio.TimeoutError):
            return error is not None
        error = error.__cause__
    return False
