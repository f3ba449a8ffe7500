"""Lets an interceptor get a variable that a task's `fetch` leaves out."""

lazy from collections.abc import Iterable

_ATTRIBUTE = "_millrace_fetch"


def fetching[T](name: str, interceptor: T) -> T:
    """Mark an interceptor as one that reads this variable."""
    setattr(interceptor, _ATTRIBUTE, name)
    return interceptor


def with_needs_of(interceptors: Iterable[object], declared: tuple[str, ...]) -> tuple[str, ...]:
    """Return the variables that a task and its interceptors read. Empty means all."""
    added = [getattr(one, _ATTRIBUTE) for one in interceptors if hasattr(one, _ATTRIBUTE)]
    return tuple(dict.fromkeys((*declared, *added))) if declared else ()
