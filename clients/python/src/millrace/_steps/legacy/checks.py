"""Stops, or warns of, a run that cannot be known to follow its journal."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from millrace._steps.legacy.checkpoint_watch import CheckpointWatch
from millrace._steps.names import CALL, SLEEP, STEP
from millrace._steps.refusal import stopped
from millrace._steps.uses import IN_TRANSACTION

if TYPE_CHECKING:
    from millrace._steps.legacy.driver import Use
    from millrace._steps.legacy.past import Past
    from millrace._steps.names import EntryId
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed
    from millrace.job import Job

_REPEATED = (
    "Its name repeats without a key, so a replay in another order would mix up the results. Pass "
    "the item's id as key"
)
_KEY_ADDED = (
    "The journal has it without a key, so it would run twice. Pass "
    "key=item.id if await job.patched('keys') else None"
)
_LOST_CALL = "Its task was cancelled, but its job goes on. The timeout of job.call cancels the job"
_BY_CAUSE = (
    "The handler has read __cause__ of a failed step, which a replay lacks, and goes another way "
    "than before. Decide by the error's type and code"
)


class Checks:
    """Its methods return the outcome that stops the run, if any."""

    def __init__(self, held: HeldJob, job: Job[Any], past: Past) -> None:
        self._rules, self._job, self._past = held.job_type.steps, job, past
        self.checkpoints = CheckpointWatch(held, job, past)
        self.lost_call: EntryId | None = None
        """An open call for which the handler waits no more."""

    def of_use(self, use: Use) -> Failed | None:
        """Check a use when it is made."""
        past, entry = self._past, use.id
        # A sleep has no result that could be mixed up, and messages have an order of their own.
        is_counted = not (use.has_key or use.is_receive or entry.kind == SLEEP)
        if is_counted:
            self.checkpoints.note_use(entry)
        if past.has(entry) or past.is_open(entry):
            return None
        self.checkpoints.warn_of_shift()
        if use.has_key and past.lacks_key_of(entry):
            return stopped(entry, _KEY_ADDED)
        if self.lost_call is not None:
            message = f"check {self.lost_call}. {_LOST_CALL}"
            self._rules.warn_once(self._job, "worker-call-left-open", message)
        if (patch := past.ignored_patch()) is not None:
            message = f"check {entry}. The run has the patch {patch!r}, which the handler lacks"
            self._rules.warn_once(self._job, "worker-patch-ignored", message)
        stop = None
        if is_counted and entry.occurrence > 1:
            stop = self._doubt("worker-step-repeated", entry, _REPEATED)
        if entry.kind == STEP and use.caller.is_in_transaction:
            stop = self._doubt("worker-step-in-transaction", entry, IN_TRANSACTION)
        return stop

    def departure(self, use: Use, place: int) -> EntryId | None:
        """Return the entry with which an earlier run went on from the place of a new use."""
        with_open = use.id.kind == CALL or self._rules.only_checks
        return self._past.departure_of(use.id, place, with_open=with_open)

    def of_departure(self, use: Use, other: EntryId) -> Failed | None:
        """Judge a use that departs."""
        if self._past.was_cause_read:
            return stopped(use.id, f"{_BY_CAUSE}, or guard a change with job.patched")
        problem = (
            f"It is new, but this run has passed its place, and went on with {other}. Guard a "
            "change of the code with job.patched, and put into steps whatever the handler awaits "
            "or may find changed"
        )
        return self._doubt("worker-replay-departed", use.id, problem)

    def of_rest(self, *, is_whole: bool) -> Failed | None:
        """Check what a replay has left out. `is_whole`: no new use has held it up."""
        entry = self._past.without_undo or (self._past.left_out() if is_whole else None)
        if entry is None:
            return None
        how = ", which is still open" if self._past.is_open(entry) else " with its undo"
        return stopped(
            "the handler", f"It no longer makes {entry}{how}. Guard that with job.patched"
        )

    def _doubt(self, code: str, what: object, problem: str) -> Failed | None:
        if self._rules.is_strict:
            return stopped(what, problem)
        self._rules.warn_once(self._job, code, f"check {what}. {problem}")
        return None
