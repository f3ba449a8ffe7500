"""Reads a handler's exception: which error of a group decides, and its retries and backoff."""

import logging
import math
from datetime import timedelta

from millrace._time import _SECONDS_MAX, seconds
from millrace._worker.log import event
from millrace.errors import BpmnError, RetryableError

_RETRIES_MAX = 2**31 - 1


def members(error: BaseException) -> list[BaseException]:
    """Return the errors in a group and in its inner groups; for any other error, itself."""
    if not isinstance(error, BaseExceptionGroup):
        return [error]
    return [one for inner in error.exceptions for one in members(inner)]


def deciding(error: BaseException) -> BaseException:
    """Return the error that decides the outcome. Among equals it is the first.

    A BPMN error counts only without a failure beside it, which it would hide.
    """
    return min(members(error), key=_rank)


def asked_retries(error: RetryableError) -> int | None:
    """Return the retries that an error leaves, as the wire takes them; None: it names none."""
    retries = error.retries
    return min(max(0, retries), _RETRIES_MAX) if isinstance(retries, int) else None


def asked_backoff(error: BaseException) -> float | None:
    """Return the seconds that an error asks to wait; None: the default applies."""
    if not isinstance(error, RetryableError) or error.backoff is None:
        return None
    return usable_backoff(error.backoff)


def usable_backoff(given: object) -> float | None:
    """Return a wait in seconds, as the wire takes it. Warn of one that is no duration."""
    if isinstance(given, int | float | timedelta) and 0 <= seconds(given) < math.inf:
        return min(seconds(given), _SECONDS_MAX)
    message = "backoff ignored: it must be seconds or a timedelta, and not negative"
    shown = given if isinstance(given, float | timedelta) else type(given).__name__
    event(logging.WARNING, "worker-backoff-ignored", message, backoff=shown)
    return None


def _rank(error: BaseException) -> int:
    if isinstance(error, RetryableError):
        return 0 if error.retries == 0 else 1
    return 3 if isinstance(error, BpmnError) else 2
