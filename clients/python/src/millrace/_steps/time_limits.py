"""Finds out whether an operation is inside `asyncio.timeout`.

During a durable sleep, wait or call, the job is "parked": its handler is cancelled, and later
replayed from the top. That would drop the limit and begin it anew, so the worker refuses such an
operation there. asyncio has no way to ask, so this wraps the event loop's `call_at`, with which a
limit sets its timer. The operands of `job.all` and `job.race` inherit the limits around them.
"""

import asyncio
import contextlib
import contextvars
import functools
import weakref
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable

_Limits = tuple[tuple[Any, asyncio.Handle], ...]
_limits: contextvars.ContextVar[_Limits | None] = contextvars.ContextVar("limits", default=None)
"""Each `asyncio.Timeout` of a handler, with its timer. None outside of a handler."""
_observed: weakref.WeakSet[asyncio.AbstractEventLoop] = weakref.WeakSet()


def watch_limits() -> None:
    """Note the time limits that this task sets from now on. Those of interceptors do not count."""
    _limits.set(())
    if (loop := asyncio.get_running_loop()) not in _observed:
        _observed.add(loop)
        with contextlib.suppress(TypeError):  # A loop of a built-in type takes no attributes.
            vars(loop)["call_at"] = functools.partial(_set_timer, loop.call_at)


def forget_limits() -> None:
    """Stop tracking the time limits of this task."""
    _limits.set(None)


def is_within_limit() -> bool:
    """Return whether a limit of the handler can still expire."""
    return bool(_pending())


def _pending() -> _Limits:
    limits = _limits.get() or ()
    return tuple((one, timer) for one, timer in limits if not (timer.cancelled() or one.expired()))


def _set_timer(
    call_at: Callable[..., asyncio.Handle],
    /,
    when: float,
    callback: object,
    *arguments: object,
    **options: object,
) -> asyncio.Handle:
    timer = call_at(when, callback, *arguments, **options)
    limit = getattr(callback, "__self__", None)
    if isinstance(limit, asyncio.Timeout) and _limits.get() is not None:
        _limits.set((*_pending(), (limit, timer)))
    return timer
