"""Runs the code of a step, and of its undo."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from typing import TYPE_CHECKING

from millrace._steps.callers import LoopCaller
from millrace._time import Duration, backoff_ms, checked_ms, seconds
from millrace._worker.abandoned import give_up
from millrace.steps import RunningStep

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._steps.callers import Caller, Ended
    from millrace._steps.legacy.undo import Undo

_DOUBLINGS_MAX = 64
"""More doublings of a pause change nothing."""


@dataclass(frozen=True)
class Tries:
    """What a handler has passed to `step`. Bad arguments raise."""

    code: Callable[..., object]
    attempts: int = 1
    backoff: tuple[Duration, Duration] = (0, 0)
    timeout: Duration | None = None
    undo: Undo | None = None

    def __post_init__(self) -> None:
        if not callable(self.code):
            raise TypeError(f"Expected a function, such as lambda: send(mail), not {self.code!r}")
        if not isinstance(self.attempts, int) or self.attempts < 1:
            raise ValueError(f"Expected attempts to be at least 1, but got {self.attempts!r}")
        backoff_ms(self.backoff)
        if self.timeout is not None and checked_ms("timeout", self.timeout) < 1:
            raise ValueError(f"Expected a timeout of at least 1 ms, but got {self.timeout!r}")
        if self.undo is not None:
            self.undo.argument_count()

    def pause_ms(self, failures: int) -> int:
        """Return the sleep after so many failures."""
        first_ms, last_ms = backoff_ms(self.backoff)
        return min(last_ms, first_ms << min(failures - 1, _DOUBLINGS_MAX))


class Try:
    """One run of code. `is_dropped` says whether its result is unwanted for another reason."""

    def __init__(self, key: str, timeout: Duration | None, is_dropped: Callable[[], bool]) -> None:
        self._timeout, self._is_late = timeout, False
        self.step = RunningStep(key, lambda: self._is_late or is_dropped())

    async def run(self, caller: Caller, code: Callable[..., object]) -> Ended:
        """Fail with `TimeoutError` after the time-out, whatever the code still returns."""
        if self._timeout is None:
            return await caller.run(code, self.step)
        if not isinstance(caller, LoopCaller):  # Its thread must be free to go on.
            caller = LoopCaller(asyncio.get_running_loop())
        work, limit = asyncio.ensure_future(caller.run(code, self.step)), seconds(self._timeout)
        try:
            await asyncio.wait((work,), timeout=limit)
        except asyncio.CancelledError:
            work.cancel()
            await asyncio.wait((work,), timeout=limit)
            raise
        if work.done():
            return work.result()
        self._is_late = True
        work.cancel()
        give_up(work)
        return None, TimeoutError(f"The step has not ended within its timeout of {limit} s")
