"""Finds the error that counts in an exception group, such as that of `asyncio.TaskGroup`."""

from millrace.errors import BpmnError, RetryableError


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


def _rank(error: BaseException) -> int:
    if isinstance(error, RetryableError):
        return 0 if error.retries == 0 else 1
    return 3 if isinstance(error, BpmnError) else 2
