"""Runs a worker's interceptors. One that calls `call_next` again begins a new attempt."""

import copy
from typing import TYPE_CHECKING, Any

from millrace._json import load_variables
from millrace._unopened import without_envelopes

if TYPE_CHECKING:
    from collections.abc import Awaitable

    from millrace._worker.held import HeldJob
    from millrace.job import Job
    from millrace.worker import CallNext, Interceptor, Result

_MISSING = object()


def intercept(interceptor: Interceptor, call_next: CallNext, job: Job[Any]) -> Awaitable[Result]:
    """Run an interceptor for one job."""
    return interceptor(job, _Calls(call_next, job._lease).call)  # type: ignore[arg-type]


class _Calls:
    """The calls of `call_next` that one interceptor makes for one job.

    The first gets the job itself. Later ones get its variables as they were before the first, with
    what the interceptor has set since then, and with the checkpoints.
    """

    __slots__ = ("_before", "_call_next", "_headers", "_held", "_left", "_variables")

    def __init__(self, call_next: CallNext, held: HeldJob) -> None:
        self._call_next = call_next
        self._held = held
        self._variables: object = _MISSING
        self._before: Any = None
        self._headers: Any = None
        self._left: dict[str, Any] | None = None
        """The variables as the first call has left them."""

    async def call(self, job: Job[Any]) -> Result:
        if job._lease is not self._held:
            job = copy.copy(job)  # The interceptor has made a job of its own.
            job._lease = self._held
        if self._variables is not _MISSING:
            return await self._call_next(self._restored(job))
        self._before, self._headers = _copied(job.variables), _copied(job.headers)
        self._variables = job.variables
        try:
            return await self._call_next(job)
        finally:
            self._variables = job.variables
            self._left = dict(job.variables) if type(job.variables) is dict else None

    def _restored(self, job: Job[Any]) -> Job[Any]:
        again = copy.copy(job)
        again.headers = _copied(self._headers)
        is_same = job.variables is self._variables
        again.variables = variables = _copied(self._before if is_same else job.variables)
        if type(variables) is not dict:
            return again
        if is_same and self._left is not None:
            for name, value in list(job.variables.items()):
                if self._left.get(name, _MISSING) is not value:
                    variables[name] = _copied(value)
        held = self._held
        if held.checkpoints is not None:
            saved = load_variables(held.checkpoints.saved(), held.job_type.read_number)
            saved = without_envelopes(saved) if held.codec is None else held.codec.unpack(saved)
            variables.update(saved)
        return again


def _copied(value: Any) -> Any:
    """Copy dicts and lists. Other objects that an interceptor has put there stay the same."""
    top = [value]
    copies: dict[int, Any] = {}
    waiting: list[Any] = [top]
    while waiting:
        holder = waiting.pop()
        for place, item in holder.items() if type(holder) is dict else enumerate(holder):
            if type(item) is dict or type(item) is list:
                if id(item) not in copies:
                    copies[id(item)] = item.copy()
                    waiting.append(copies[id(item)])
                holder[place] = copies[id(item)]
    return top[0]
