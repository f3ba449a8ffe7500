"""Undoes the steps of a run that was cancelled or has failed for good."""

import asyncio
import functools
from typing import TYPE_CHECKING, Any, NamedTuple

from millrace._contract.millrace.v1 import journal_pb2 as pb
from millrace._steps.callers import LoopCaller, inside_step
from millrace._steps.entries import asked_pause_ms, ends_tries, failed_step, retry_mark_of
from millrace._steps.names import UNDONE, id_of, is_of_handler, sequel_of
from millrace._steps.refusal import stopped
from millrace._steps.tries import Try, argument_count, as_by
from millrace._worker.outcome import Failed, GivenBack, Postponed, of_error, text_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from millrace._steps.journal import Journal
    from millrace._steps.names import EntryId
    from millrace._steps.tries import Tries
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Outcome

_SKIPPED_SHOWN_MAX = 10
"""Undos that the message of a failed one names."""


class Undoable(NamedTuple):
    """A step as the handler has asked for it."""

    owner: object
    """The uses of that handler."""
    key: str
    """The idempotency key of the step."""
    tries: Tries
    code: Callable[..., object]
    result_of: Callable[[pb.JournalEntry], Any]


class Undoing:
    """A replay of the handler supplies the undos. Then they run, the last first."""

    def __init__(self, held: HeldJob, journal: Journal) -> None:
        self._held, self._journal = held, journal
        self._missing = {
            id_of(entry): position
            for position, entry in enumerate(journal.settled)
            if entry.has_undo
            and is_of_handler(id_of(entry))
            and sequel_of(entry.name, "undo", position) not in journal.positions
        }
        self._supplied: dict[int, Undoable] = {}

    @property
    def has_all(self) -> bool:
        """Whether the handler has shown each undo that is needed."""
        return not self._missing

    def note(self, step: EntryId, undoable: Undoable) -> None:
        """Keep the undo of a step that has succeeded."""
        if step in self._missing:
            self._supplied[self._missing.pop(step)] = undoable

    def refusal(self) -> Failed:
        """Return the outcome for a handler that does not get to an undo."""
        problem = (
            f"The journal has {next(iter(self._missing))} with an undo, but the handler has not "
            "made it with one. Restore it. If the run has an incident, retry it, or cancel it "
            "again to end it"
        )
        return stopped("to undo the run", problem)

    async def run(self, is_dropped: Callable[[], bool]) -> Outcome:
        """Run the undos. After the last write, the job counts as parked."""
        held, journal = self._held, self._journal
        due = sorted(self._supplied.items(), reverse=True)
        for position, step in due:
            if held.runner.now() >= held.deadline:
                held.runner.lose(held, "ended")
            if held.runner.is_draining or held.lost is not None:
                return GivenBack()
            done = journal.settled[position]
            mark = sequel_of(done.name, "undo", position)
            one = Try(f"{step.key}:undo", step.tries.timeout, is_dropped)
            inside_step.set(step.owner)
            given = (step.result_of(done), one.step)[: argument_count(step.code)]
            code = functools.partial(step.code, *given)
            _, error = await one.run(LoopCaller(held.runner.loop), code)
            if is_dropped():
                return GivenBack()
            if error is not None:
                left = [journal.settled[at].name for at, _ in due if at <= position]
                return await self._after_failure(left, step.tries, one, error)
            await self._write(one.entry(mark, pb.StepEntry()))
            if mark not in journal.positions:
                return journal.refusal or GivenBack()
        finished = pb.UndoEntry(finished=True)
        await self._write(pb.NewEntry(name=UNDONE.name, occurrence=1, undo=finished))
        return journal.refusal or GivenBack()

    async def _after_failure(
        self, names: list[str], tries: Tries, one: Try, error: BaseException
    ) -> Outcome:
        """Count the tries of a step with its own attempts. Any other undo uses those of the job."""
        held, settled = self._held, self._journal.settled
        skipped, more = list(map(repr, names[:_SKIPPED_SHOWN_MAX])), names[_SKIPPED_SHOWN_MAX:]
        message = (
            f"The undo of {names[0]!r} failed: {text_of(error).removesuffix('.')}. Fix the cause "
            "and retry the run. Canceling it now ends it without the undo of "
        ) + ", ".join([*skipped, f"{len(more)} more"] if more else skipped)
        earlier = (at for at, entry in enumerate(reversed(settled)) if not retry_mark_of(entry))
        count = 1 + next(earlier)
        is_retried = tries.attempts is not None and count < tries.attempts
        ended = failed_step(error, lambda _: None, is_last=not is_retried)
        # In an old journal, the attempts of the job follow those of the step.
        is_counted = is_retried or (tries.attempts is not None and not self._journal.is_old)
        if not is_counted or ends_tries(ended.failure):
            failure = as_by(error, message)
            failure.__cause__ = error
            return of_error(failure, held.wire.retries, held.backoff)
        await self._write(one.entry(sequel_of(names[0], "undo failed", len(settled)), ended))
        if self._journal.refusal is not None or not is_retried:
            return self._journal.refusal or Failed(message, cause=error)
        return Postponed(held.wire.retries, max(tries.pause_ms(count), asked_pause_ms(error)))

    async def _write(self, entry: pb.NewEntry) -> None:
        await asyncio.wait((self._journal.write([entry], park=False),))
