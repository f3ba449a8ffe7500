"""Makes the step machine for one attempt of a job.

The step machine implements the handler's durable operations, such as `job.step`. It records their
results in the job's journal at the broker, and replays them when the handler runs again. A journal
that an earlier SDK release has begun (`is_old`) gets a machine with that release's rules.
"""

import asyncio
from typing import TYPE_CHECKING, Any

from millrace._steps.execution import Execution
from millrace._steps.groups import Branch
from millrace._steps.journal import Journal
from millrace._steps.old_journal import OldOperations
from millrace._steps.operations import Operations
from millrace._steps.time_limits import forget_limits, watch_limits

if TYPE_CHECKING:
    from millrace._worker.held import HeldJob
    from millrace.job import Job


class HandlerScope:
    """The context manager around a handler.

    It remembers the handler's task, and tracks its uses of `asyncio.timeout`, inside which a
    durable wait is refused.
    """

    __slots__ = ("_root", "_task")

    def __init__(self) -> None:
        self._task: asyncio.Task[Any] | None = None
        self._root: Branch | None = None

    def __enter__(self) -> None:
        watch_limits()
        self._task = asyncio.current_task()
        if self._root is not None:  # Its thread has made an operation before it returned.
            self._root.task = self._task

    def __exit__(self, *_: object) -> None:
        forget_limits()

    def machine(self, held: HeldJob, job: Job[Any]) -> Operations:
        """Make the step machine. Any thread may call this."""
        journal = held.journal = held.journal or Journal(held)
        journal.is_unread = False
        self._root = Branch(task=self._task)
        if journal.is_old:
            return OldOperations(held, job, journal, self._root)
        return Operations(held, job, journal, Execution(held, job, journal, self._root))
