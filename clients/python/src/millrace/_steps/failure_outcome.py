"""Decides what the broker is sent when a job with a journal has failed.

The journal is the broker's record of the handler's durable steps. The fault may lie with this
worker rather than with the run: its code may not match the journal, or it may lack the codec for an
encrypted value. Such a failure must neither end the run nor start its undos (compensations). So the
run is "handed back" for another worker, which uses no attempt, or else gets an incident.
"""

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
"""How long a job waits if the broker will not take it back for another worker, in ms."""


async def outcome_of_failure(held: HeldJob, failure: Failed) -> Outcome:
    """Return the outcome to send for a failure, after trying to hand the run back if that fits."""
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
    require_incident(held, failure)
    return failure


def require_incident(held: HeldJob, failure: Failed) -> None:
    """Change a failure into a request for an incident if it must not end or undo the run.

    That is so if a result could not be stored. After the last attempt, it is also so if this worker
    cannot read a value, or if an ordinary error, which may be a bug, came before the end of the
    replay or would undo steps.
    """
    if isinstance(failure.cause, NotStoredError):
        failure.retries = INCIDENT
    if failure.retries != 0 or (journal := journal_of(held)) is None:
        return
    # Without a current attempt, an interceptor or the codec has failed before the handler began.
    is_unread = journal.is_unread or (held.current is None and journal.has_entries)
    can_undo = not journal.is_old and journal.has_work_to_undo
    if is_unfit(failure.cause) or ((is_unread or can_undo) and not is_final(failure.cause)):
        failure.retries = INCIDENT
