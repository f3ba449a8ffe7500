"""The errors that a handler has got for its entries, and what becomes of one that it raises."""

from __future__ import annotations

from typing import TYPE_CHECKING

from millrace._steps.tries import as_by
from millrace._worker.failures import _rank, members
from millrace.errors import NonRetryableError, StepFailedError

if TYPE_CHECKING:
    from collections.abc import Container

    from millrace._steps.names import EntryId


class Failures:
    """Those of one run of a handler."""

    def __init__(self, *, is_strict: bool) -> None:
        self._is_strict = is_strict
        self._entries: dict[BaseException, EntryId] = {}
        self.originals: dict[EntryId, BaseException] = {}
        """What the code of failed steps has raised."""
        self.single_tries: set[EntryId] = set()
        """Failures of steps without tries of their own, which the attempts of the job repeat."""

    def note(self, error: BaseException, entry: EntryId) -> BaseException | None:
        """Note the error for an entry. Return its cause, which a replay would lack."""
        self._entries[error] = entry
        return None if self._is_strict else self.originals.get(entry)

    def repeatable(self, error: BaseException) -> set[EntryId]:
        """Return the failed steps in an error that the next attempt should run again."""
        ours = [one for one in members(error) if isinstance(one, StepFailedError)]
        return self.single_tries.intersection(map(self._entries.get, ours))

    def uncaught(self, error: BaseException, unwritten: Container[EntryId]) -> BaseException:
        """Return what decides the outcome of a handler that has raised this error."""

        def decided(one: BaseException) -> BaseException:
            if not isinstance(one, StepFailedError):
                return one
            entry = self._entries.get(one)
            is_rerun = entry in self.single_tries
            # Other handlers may undo their earlier steps and raise again, and rely on the incident.
            if entry is not None and (entry in unwritten or (is_rerun and self._is_strict)):
                original = self.originals.get(entry)
                if original is not None:  # For the traceback. The handler has ended.
                    one.__cause__ = original
                return as_by(original, f"Step {one.step!r} failed: {one}")
            cure = (
                "because the handler went on after it. A retry of the run repeats the step"
                if is_rerun
                else "so each attempt gets it again. Catch it, or retry the run from that step"
            )
            final = NonRetryableError(
                f"The step or call {one.step!r} failed: {one}. "
                f"The failure is in the journal, {cure}"
            )
            final._is_of_step = one.type != "NonRetryable"
            return final

        if not any(isinstance(one, StepFailedError) for one in members(error)):
            return error
        return min(map(decided, members(error)), key=_rank)
