"""Chooses the step machine of an attempt: that of the edition, or the one in `legacy`."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any, Protocol

from millrace._steps.groups import Branch
from millrace._steps.journal import Journal, journal_of
from millrace._steps.legacy.run import LegacyRules
from millrace._steps.limits import forget_limits, watch_limits
from millrace._steps.operations import Operations
from millrace._worker.outcome import GivenBack

if TYPE_CHECKING:
    from millrace._steps.uses import Uses
    from millrace._worker.held import HeldJob
    from millrace.job import Job


class Machine(Protocol):
    """The durable steps of one attempt. They are made with its first use."""

    @property
    def uses(self) -> Uses:
        """What the calls of the handler go to."""

    @property
    def is_past_journal(self) -> bool:
        """Whether the handler does what no earlier run has done."""

    def admits_checkpoint(self, variables: object) -> bool:
        """Return whether it is to be saved. Any thread may call this."""

    def abort(self) -> None:
        """Cancel all uses and running steps."""

    async def end(self, error: BaseException | None, limit: float | None, stop: float) -> None:
        """Wind the run down, and raise what takes the place of the handler's result or `error`.

        Running steps have `limit` seconds to end, and `stop` seconds once they are cancelled.
        """


class EditionRules:
    """The handler's task runs within it."""

    __slots__ = ("_root", "_task")

    def __init__(self) -> None:
        self._task: asyncio.Task[Any] | None = None
        self._root: Branch | None = None

    def __enter__(self) -> None:
        watch_limits()
        self._task = asyncio.current_task()
        if self._root is not None:  # Its thread has made a use, and returned a coroutine.
            self._root.task = self._task

    def __exit__(self, *_: object) -> None:
        forget_limits()

    def machine(self, held: HeldJob, job: Job[Any], journal: Journal) -> Machine:
        """Make the step machine."""
        self._root = Branch(task=self._task)
        return Operations(held, job, journal, self._root)


def rules_of(held: HeldJob) -> EditionRules | LegacyRules:
    """Return the rules of a job's journal, or those with which this worker begins one."""
    journal = journal_of(held)
    edition = held.job_type.steps.journal_edition if journal is None else journal.edition
    return LegacyRules(held.runner.loop) if edition is None else EditionRules()


def machine_of(rules: EditionRules | LegacyRules, held: HeldJob, job: Job[Any]) -> Machine:
    """Make the step machine of an attempt. Any thread may call this."""
    journal = held.journal = held.journal or Journal(held)
    journal.is_unread = False
    if isinstance(rules, EditionRules) != (journal.edition is not None):
        journal.refusal = GivenBack()  # Another worker has begun it meanwhile, by other rules.
    return rules.machine(held, job, journal)
