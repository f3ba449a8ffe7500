"""Keeps a failure that is the fault of a worker or its code from ending a run with a journal."""

from typing import TYPE_CHECKING

from millrace._steps.journal import Journal, journal_of
from millrace._steps.refusal import INCIDENT, is_final, is_unfit
from millrace._worker.outcome import GivenBack, Postponed
from millrace._worker.stores import NotStoredError
from millrace.errors import RetryableError

if TYPE_CHECKING:
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed, Outcome

_POSTPONED_MS = 5_000
"""The wait of a job that its broker would not take back for a worker that fits."""


async def last_word(held: HeldJob, failure: Failed) -> Outcome:
    """Return what is sent for a failure. A run may be left to a worker that fits."""
    journal = journal_of(held)
    if isinstance(failure.cause, RetryableError) and failure.cause._lacks_code:
        held.journal = journal or Journal(held)
        is_taken = await held.journal.hand_back(failure.message)
        return GivenBack() if is_taken else Postponed(held.wire.retries, _POSTPONED_MS)
    if journal is not None and journal.has_entries:
        is_refused = failure is journal.outcome and journal.is_unfit
        is_unreadable = is_unfit(failure.cause) and is_final(failure.cause)
        if (is_refused or is_unreadable) and await journal.hand_back(failure.message):
            return GivenBack()  # It is sent only if the job has come again before the answer.
    spare(held, failure)
    return failure


def spare(held: HeldJob, failure: Failed) -> None:
    """Ask for an incident where the last failure must neither end the run nor undo it."""
    if isinstance(failure.cause, NotStoredError):
        failure.retries = INCIDENT
    if failure.retries != 0 or (journal := journal_of(held)) is None:
        return
    # An interceptor or the codec has kept the handler from its journal.
    is_unread = journal.is_unread or (held.current is None and journal.has_entries)
    can_undo = not journal.is_old and any(one.has_undo for one in journal.settled)
    if is_unfit(failure.cause) or ((is_unread or can_undo) and not is_final(failure.cause)):
        failure.retries = INCIDENT
