"""Keeps parking from cutting off, without a word, what a handler awaits beside its uses."""

from __future__ import annotations

import math
import threading
from typing import TYPE_CHECKING, Any

from millrace._steps.legacy.tasks import Survey
from millrace._steps.names import SLEEP, WAIT
from millrace._steps.refusal import stopped
from millrace._worker.threads import THREAD_NAME

if TYPE_CHECKING:
    from millrace._steps.journal import Journal
    from millrace._steps.legacy.driver import Use
    from millrace._steps.legacy.tasks import Branches
    from millrace._worker.held import HeldJob
    from millrace._worker.outcome import Failed
    from millrace.job import Job

OTHER_WORK_MAX = 60.0
"""Longest time for which something that is no use delays the parking, in seconds."""
_UNKNOWN_WORK_MAX = 5.0
"""The same in a full worker, for a task that may only wait for another, in seconds."""
_WAKE_AFTER_MAX = 1_800.0
"""Longest time limit of asyncio for which a parked job is woken, in seconds."""
_PLANNED_WAKES_MAX = 1_000
"""Parked jobs of one task whose time limits the worker keeps."""

TIME_LIMIT = (
    "A time limit of asyncio is not durable: parking ends it, and each replay begins it anew. Pass "
    "timeout to job.step, job.call, job.wait_for or job.receive"
)


class Parking:
    """Times are those of the event loop."""

    def __init__(self, held: HeldJob, job: Job[Any], journal: Journal, branches: Branches) -> None:
        self._held, self._job, self._journal, self._branches = held, job, journal, branches
        self._rules = held.job_type.steps
        self._found = Survey()
        self._kinds: set[int] = set()

    def is_main(self, caller: object) -> bool:
        """Return whether this is the task or the thread of the handler itself."""
        if isinstance(caller, threading.Thread):
            return caller.name == THREAD_NAME
        return caller is self._branches.main

    def busy_until(self, uses: list[Use], active_at: float) -> float:
        """Return until when a handler that waits in these uses may go on by itself."""
        held, callers = self._held, {use.caller.identity for use in uses}
        self._found = found = self._branches.survey(callers, held.runner.now())
        self._kinds = {use.id.kind for use in uses}
        if self._branches.main is None:  # Nothing shows what a thread waits for.
            found.is_queued = WAIT in self._kinds and not any(map(self.is_main, callers))
        latest, has_room = active_at + OTHER_WORK_MAX, held.job_type.credits.has_free_slot
        if found.is_working or not uses:
            return latest
        until = -math.inf
        if found.is_unknown:
            until = latest if has_room else active_at + _UNKNOWN_WORK_MAX
        if found.limit is not None and found.limit.due < latest:
            if self._rules.is_strict:
                return latest
            # A limit around a whole handler is not meant for the days that it sleeps.
            if has_room and self._kinds != {SLEEP}:
                until = latest
        return min(until, held.arrived + self._rules.timeout / 2)

    def refusal(self) -> Failed | None:
        """Return why the job must not be parked now."""
        is_refused = self._rules.is_strict and self._found.limit is not None
        return stopped("to park the job", TIME_LIMIT) if is_refused else None

    def warn(self) -> None:
        """Say what parking is about to cut off. A parked job takes no log lines."""
        found = self._found
        if found.limit is not None:
            self._rules.warn_once(self._job, "worker-time-limit", TIME_LIMIT)
        if found.is_working or found.is_unknown or found.is_queued:
            message = (
                "parking stops a task or thread that is in no step. Unless it only waits for "
                "another one, without a time limit, put what it waits for into a step"
            )
            self._rules.warn_once(self._job, "worker-parked-early", message)

    def plan_wake(self, active_at: float) -> None:
        """Give what parking has cut off more time, unless the job wakes by itself before."""
        found, self._found = self._found, Survey()
        runner = self._held.runner
        if found.limit is not None and self._kinds != {SLEEP}:
            at, idle = found.limit.due, found.limit.length
        elif found.is_unknown and runner.now() < active_at + OTHER_WORK_MAX:
            at, idle = active_at + OTHER_WORK_MAX, OTHER_WORK_MAX / 2
        else:
            return
        is_useful = self._journal.park_delay < idle <= _WAKE_AFTER_MAX
        if is_useful and self._rules.planned_wakes < _PLANNED_WAKES_MAX:
            self._rules.planned_wakes += 1
            # The timer must not keep the job and its journal in memory.
            rules, resume = self._rules, self._journal.resumer(idle)

            def wake() -> None:
                rules.planned_wakes -= 1
                if not runner.is_draining:
                    runner.spawn(resume())

            runner.loop.call_at(at, wake)
