"""Ends an execution whose handler must not go on, and keeps such an end from undoing the run."""

import contextlib
from typing import TYPE_CHECKING

from millrace._worker.failures import deciding
from millrace._worker.outcome import Failed
from millrace.errors import MillraceError, RetryableError

if TYPE_CHECKING:
    from collections.abc import Iterator

INCIDENT = -1
"""As the retries of a failure, it asks for an incident, also for a run that would else end."""


class MisuseError(Exception):
    """A use that cannot be. It ends in an incident, which undoes nothing."""


class DepartureError(MisuseError):
    """A use that does not fit the journal. Another worker's may."""


@contextlib.contextmanager
def checked(kind: type[MisuseError] = MisuseError) -> Iterator[None]:
    """Turn the error of a bad argument or value into a refusal."""
    try:
        yield
    except (MillraceError, TypeError, ValueError) as error:
        raise kind(getattr(error, "reason", error)) from error


def stopped(what: object, problem: object) -> Failed:
    """Return the outcome of a refusal. The handler would take an error for one of its step."""
    return Failed(f"The worker refused {what}. {problem}", retries=INCIDENT)


def is_final(error: BaseException | None) -> bool:
    """Return whether an error says that no further attempt can help."""
    chosen = None if error is None else deciding(error)
    return isinstance(chosen, RetryableError) and chosen.retries == 0


def is_unfit(error: BaseException | None) -> bool:
    """Return whether an error only says that this worker cannot read a value of the job."""
    chosen = None if error is None else deciding(error)
    return isinstance(chosen, RetryableError) and chosen._is_unfit
